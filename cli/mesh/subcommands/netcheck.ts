import type { Command } from "../../base/command_line/command.ts";
import { meshStatusOf, readMesh } from "../../../services/jobs/mesh/order_mesh.ts";
import { whyUnconnected } from "../why_unconnected.ts";
import { withMesh } from "../with_mesh.ts";
import { print, printBytes, visible } from "../../base/output.ts";
import { type ConnectAndJsonOptions, withConnectOptions } from "../../base/connect.ts";

interface NetCheck {
  readonly reachable: readonly string[];
  readonly unreachable: readonly string[];
  readonly untried?: true;
  readonly forward?: number;
  readonly relays: readonly string[];
  readonly relayed?: readonly { readonly key: string; readonly reason: string }[];
  readonly upnp?: { readonly address?: string; readonly router?: string; readonly trouble?: string };
}

export function defineNetcheck(command: Command): void {
  withConnectOptions(command)
    .option("--json", "as JSON")
    .details(`
Other nodes try all addresses of this one. Where none works, it names the port
to forward on the router. With mesh: {upnp: true} in lux9.yaml, the node asks
the router for that itself, and this shows the answer.

Examples:
  lux9 mesh netcheck`)
    .action(netcheck);
}

async function netcheck({ json, ...options }: ConnectAndJsonOptions): Promise<void> {
  await withMesh(options, async (tree) => {
    const text = await readMesh(tree, "netcheck.json");
    if (json) return printBytes(new TextEncoder().encode(text));
    const { reachable, unreachable, untried, forward, relays, relayed = [], upnp }: NetCheck = JSON.parse(
      text,
    );
    const { yggdrasil, members, state } = await meshStatusOf(tree);
    const unconnected = whyUnconnected({ state });
    if (unconnected) return print(unconnected);
    const kindOf = (address: string) =>
      address === upnp?.address
        ? ` (mapped by the router ${upnp.router})`
        : address === yggdrasil
        ? " (Yggdrasil)"
        : "";
    for (const address of reachable) print(visible(`${address}  other nodes reach it${kindOf(address)}`));
    for (const address of unreachable) {
      print(visible(`${address}  ${untried ? "not tried" : "no other node reaches it"}${kindOf(address)}`));
    }
    const nameOf = (member: string) => members.find(({ key }) => key === member)?.name ?? member;
    for (const relay of relays) print(visible(`${nameOf(relay)} relays for this node`));
    for (const { key, reason } of relayed) {
      print(visible(`${nameOf(key)} is not reached directly: ${reason}`));
    }
    if (untried || reachable.length === 0 && unreachable.length === 0) {
      print("No other node is connected that could try");
    }
    if (upnp?.trouble !== undefined) print(visible(upnp.trouble));
    if (forward !== undefined && upnp?.address === undefined) {
      print(`For nodes in other networks, ${forwardAdvice(forward)}`);
    }
  });
}

/** The steps after which a node in another network can join. A node does not know its router's address, so forwarding is not enough. */
function forwardAdvice(port: number): string {
  return `forward TCP port ${port} to this machine on your router, add mesh: {announce: ["tcp!HOST!${port}"]} to lux9.yaml ` +
    "with the router's public address or name as HOST, run lux9 apply, and then lux9 invite for a new invitation";
}
