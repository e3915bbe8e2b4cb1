import type { Command } from "../command_line/command.ts";
import { manifestJsonSchema } from "../../translators/manifest/mod.ts";
import { printJson } from "../output.ts";

export function defineSchema(command: Command): void {
  command
    .details(`
For editors that check YAML. Put the schema beside the manifest, and write as the manifest's first line
  # yaml-language-server: $schema=PATH/manifest.schema.json

Examples:
  lux9 translator schema > manifest.schema.json`)
    .action(() => printJson(manifestJsonSchema()));
}
