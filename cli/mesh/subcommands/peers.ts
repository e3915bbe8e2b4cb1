import type { Command } from "../../base/command_line/command.ts";
import { meshStatusOf, readMesh } from "../../../services/jobs/mesh/order_mesh.ts";
import { peerRow } from "../peer_row.ts";
import { whyUnconnected } from "../why_unconnected.ts";
import { withMesh } from "../with_mesh.ts";
import { note, print, printJson, printTable } from "../../base/output.ts";
import { type ConnectAndJsonOptions, withConnectOptions } from "../../base/connect.ts";
import type { MemberStatus } from "../../../services/mesh/mod.ts";

export function definePeers(command: Command): void {
  withConnectOptions(command)
    .option("--json", "as JSON")
    .details("\nExamples:\n  lux9 mesh peers\n  lux9 mesh peers --json | jq -r '.[].name'")
    .action(peers);
}

async function peers({ json, ...options }: ConnectAndJsonOptions): Promise<void> {
  await withMesh(options, async (tree) => {
    const members: MemberStatus[] = JSON.parse(await readMesh(tree, "members.json"));
    const others = members.filter(({ way }) => way !== "self");
    if (json) return printJson(others);
    const unconnected = whyUnconnected(await meshStatusOf(tree));
    if (unconnected) note(unconnected);
    if (others.length === 0) return print("This node is alone in its mesh: lux9 invite lets another one in");
    printTable(others.map(peerRow));
  });
}
