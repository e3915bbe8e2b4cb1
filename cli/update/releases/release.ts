import type { Command } from "../../base/command_line/command.ts";
import { addSubcommands } from "../../base/command_line/subcommands.ts";
import { defineInit, defineRefresh, defineRekey } from "../signing/mod.ts";
import { RELEASES } from "./kind.ts";
import { defineList } from "./list.ts";
import { definePublish, defineWithdraw } from "./publish.ts";

export function define(command: Command): void {
  command.details(`
A release is the archive that ./lux9 task bundle makes. It is signed once, and reaches the nodes by a shared volume.
lux9 update installs it.

Examples:
  lux9 release init
  lux9 release publish lux9-0.7.0-linux-x86_64.tar.gz
  lux9 release list`);
  addSubcommands(command, [
    ["init", "make the keys and an empty repository", (one) => defineInit(one, RELEASES)],
    ["publish", "sign releases, and add them to the repository", definePublish],
    ["list", "list the verified releases, and their channels", defineList],
    ["withdraw", "keep nodes from installing a release", defineWithdraw],
    ["refresh", "renew the signatures before they expire", (one) => defineRefresh(one, RELEASES)],
    ["rekey", "replace the signing key, with the root key", (one) => defineRekey(one, RELEASES)],
  ]);
}
