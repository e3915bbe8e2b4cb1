import type { Scripts } from "./script.ts";

/** The scripts that write generated files of the repository. */
export const GENERATORS: Scripts = {
  "commands": {
    description: "write docs/reference/commands.md from the help",
    command: "deno run -A tools/command_reference.ts",
  },
  "reference": {
    description: "write the generated tables of the manual from the source",
    command: "deno run -A tools/reference/blocks.ts",
  },
  "screenshots": {
    description: "make the pictures in docs/pictures from generated demo data",
    command: "deno run -A tests/page/screenshots.ts",
  },
  "manual-index": {
    description: "index the help and the manual for lux9 ask",
    command: "deno run -A tools/manual_index.ts",
  },
};
