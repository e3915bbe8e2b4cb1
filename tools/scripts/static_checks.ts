import type { Scripts } from "./script.ts";

/** The checks of the source that need no other program. */
export const STATIC_CHECKS: Scripts = {
  "fmt": {
    description: "formatting",
    command: "deno fmt --check",
  },
  "lint": {
    description: "lint, also of the tests",
    command: "deno lint",
  },
  "types": {
    description: "the types of the source, without tests and the page",
    command: "deno run -A tools/types.ts",
  },
  "imports": {
    description: "that imports point one way (tools/import_rules.ts)",
    command: "deno run -A tools/imports.ts",
  },
  "page": {
    description: "the same checks for the page, which has the types of a browser, and for its tests",
    command:
      "cd faces/page/app && deno fmt --check && deno lint && deno check . && cd ../../../tests/page/browser && deno fmt --check && deno lint",
  },
};
