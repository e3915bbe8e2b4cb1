import type { Command } from "../base/command_line/command.ts";
import { addSubcommands } from "../base/command_line/subcommands.ts";
import { defineInit, defineRefresh, defineRekey } from "../update/signing/mod.ts";
import { defineInstall, defineUpdate } from "./install.ts";
import { defineAdd, defineForget, defineList, defineRemove, defineSearch } from "./manage.ts";
import { definePublish, defineWithdraw } from "./publish.ts";
import { REGISTRY } from "./registries.ts";

export function define(command: Command): void {
  command.details(`
A registry holds signed translators, servers and drivers. It is the mesh's volume registry, a folder, or a static web
server.

Examples:
  lux9 registry add lab https://example.org/lux9
  lux9 registry search weather
  lux9 registry install weather
  lux9 registry update`);
  addSubcommands(command, [
    ["search", "find packages by name or description", defineSearch],
    ["install", "show a package's publisher and rights, and install it", defineInstall],
    ["update", "install newer versions, and ask if they want more rights", defineUpdate],
    ["ls", "list the registries and the installed packages", defineList],
    ["rm", "remove an installed package", defineRemove],
    ["add", "trust a registry in a folder, a volume or on a web server", defineAdd],
    ["forget", "stop trusting a registry", defineForget],
    ["init", "make the keys and an empty registry", (one) => defineInit(one, REGISTRY)],
    ["publish", "sign a translator, server or driver, and add it", definePublish],
    ["withdraw", "keep a version from being installed", defineWithdraw],
    ["refresh", "renew the signatures before they expire", (one) => defineRefresh(one, REGISTRY)],
    ["rekey", "replace the signing key, with the root key", (one) => defineRekey(one, REGISTRY)],
  ]);
}
