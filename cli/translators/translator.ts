import type { Command } from "../base/command_line/command.ts";
import { addSubcommands, type SubcommandRow } from "../base/command_line/subcommands.ts";
import { defineAllow } from "./allow.ts";
import { defineBuild } from "./build.ts";
import { defineDev } from "./dev.ts";
import { defineFetch } from "./fetch.ts";
import { defineInspect } from "./inspect.ts";
import { defineInstall } from "./install.ts";
import { defineList } from "./list.ts";
import { defineNew } from "./new.ts";
import { defineRemove } from "./remove.ts";
import { defineRevoke } from "./revoke.ts";
import { defineSchema } from "./schema.ts";
import { defineTest } from "./test.ts";
import { defineTrust, defineUntrust } from "./trust.ts";

/** In the order in which a translator's author needs them. */
const COMMANDS: readonly SubcommandRow[] = [
  ["new", "make a folder with the source of a new translator", defineNew],
  ["build", "build the module of a folder", defineBuild],
  ["test", "run a module's golden cases", defineTest],
  ["install", "install modules on a node", defineInstall],
  ["dev", "build, test and install at each save", defineDev],
  ["fetch", "install a module that another node has", defineFetch],
  ["inspect", "show a module, its requests and its permissions", defineInspect],
  ["ls", "list modules, built-in and installed", defineList],
  ["rm", "remove installed modules", defineRemove],
  ["allow", "grant a module the permissions that it requests", defineAllow],
  ["revoke", "revoke a module's permissions", defineRevoke],
  ["trust", "take the translators that a member publishes", defineTrust],
  ["untrust", "end that trust, and remove the member's translators", defineUntrust],
  ["schema", "print the JSON Schema of manifest.yaml", defineSchema],
];

export function define(command: Command): void {
  command.details(`
A translator is a function in TypeScript or Python, or a WASI program in any language, that turns its input into its
output. Once it is installed as NAME, use it by path (/x/NAME/data/file) or in recipes.

Examples:
  lux9 translator install shout.ts && lux9 cat /x/shout/data/notes.md
  lux9 translator new tidy --lang rust && cd tidy
  lux9 translator build && lux9 translator test
  lux9 help translator install`);
  addSubcommands(command, COMMANDS);
}
