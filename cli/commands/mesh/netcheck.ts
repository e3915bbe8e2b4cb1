import type { Command } from "commander";
import { readMesh } from "../../mesh/order_mesh.ts";
import { withMesh } from "../../mesh/with_mesh.ts";
import { print, printBytes, visible } from "../../output.ts";
import { type WhereAndJson, withWhere } from "../../reach.ts";

interface NetCheck {
  readonly reachable: readonly string[];
  readonly unreachable: readonly string[];
  readonly forward?: number;
  readonly relays: readonly string[];
}

export function defineNetcheck(command: Command): void {
  withWhere(command)
    .option("--json", "as JSON")
    .addHelpText(
      "after",
      `
Other nodes try all addresses of this one. Where none works, it names the port
to forward on the router.

Examples:
  lux9 mesh netcheck`,
    )
    .action(netcheck);
}

async function netcheck({ json, ...where }: WhereAndJson): Promise<void> {
  await withMesh(where, async (tree) => {
    const text = await readMesh(tree, "netcheck.json");
    if (json) return printBytes(new TextEncoder().encode(text));
    const { reachable, unreachable, forward, relays }: NetCheck = JSON.parse(text);
    for (const address of reachable) print(`${visible(address)}  other nodes reach it`);
    for (const address of unreachable) print(`${visible(address)}  no other node reaches it`);
    for (const relay of relays) print(`${visible(relay)} relays for this node`);
    if (reachable.length === 0 && unreachable.length === 0) {
      print("No other node is connected that could try");
    }
    if (forward !== undefined) {
      print(`For nodes in other networks, forward TCP port ${forward} to this machine on your router`);
    }
  });
}
