import { confirmed } from "../base/terminal/confirmed.ts";
import type { Command } from "../base/command_line/command.ts";
import { order } from "../../faces/client/control/mod.ts";
import { statusOf, TRANSLATORS_CTL } from "../../faces/client/modules/mod.ts";
import { requestText } from "./modules/requests.ts";
import { print, visible } from "../base/output.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";

export function defineAllow(command: Command): void {
  withConnectOptions(command)
    .argument("<name>", "an installed module")
    .option("-y, --yes", "grant without asking for confirmation")
    .details(`
Shows which permissions the module's manifest requests beyond its input, and grants them after you confirm. The grant
is valid on this node only, and for this exact module: a changed module has no permissions. The results of a module
that may read files are not cached.

Examples:
  lux9 translator allow template
  lux9 translator allow template --yes`)
    .action(allow);
}

async function allow(name: string, { yes, ...options }: ConnectOptions & { yes?: boolean }): Promise<void> {
  await using tree = await connectToNode(options);
  const { version, hash, requests, grants } = await statusOf(tree, name);
  if (requests.length === 0) {
    return print(`${name} requests no permissions: there is nothing to allow`);
  }
  print(`${name} ${visible(version)}, sha256 ${hash}, requests`);
  for (const request of requests) print(`  ${requestText(request)}`);
  if (grants.length === requests.length) return print("These permissions are already granted");
  confirmed("Grant these permissions?", yes, "Nothing was granted");
  // The hash ensures that the grant is for the module that was shown, not for one installed meanwhile.
  await order(tree, ["allow", name, hash], TRANSLATORS_CTL);
  print("Granted");
}
