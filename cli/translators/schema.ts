import type { Command } from "../base/command_line/command.ts";
import { manifestJsonSchema } from "../../translators/manifest/mod.ts";
import { loneDeclarations } from "../../translators/sdk/mod.ts";
import { print, printJson } from "../base/output.ts";

const DECLARATIONS = "lux9.d.ts";
const REFERENCE = `/// <reference path=${JSON.stringify(`./${DECLARATIONS}`)} />`;

export function defineSchema(command: Command): void {
  command
    .option("--types", "print the TypeScript declarations of Lux9 for a single script instead")
    .details(`
For editors that check YAML. Put the schema beside the manifest, and write as the manifest's first line
  # yaml-language-server: $schema=PATH/manifest.schema.json

For a single script, put the declarations beside it, and write as its first line
  ${REFERENCE}

Examples:
  lux9 translator schema > manifest.schema.json
  lux9 translator schema --types > lux9.d.ts`)
    .action(async ({ types }: { types?: boolean }) => {
      if (types) print((await loneDeclarations()).trimEnd());
      else printJson(manifestJsonSchema());
    });
}
