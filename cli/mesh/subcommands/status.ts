import type { Command } from "../../base/command_line/command.ts";
import { meshStatusOf } from "../../../services/jobs/mesh/order_mesh.ts";
import { transferRows } from "../transfer_rows.ts";
import { volumeRow } from "../volume_row.ts";
import { withMesh } from "../with_mesh.ts";
import { print, printJson, table, visible } from "../../base/output.ts";
import { type ConnectAndJsonOptions, withConnectOptions } from "../../base/connect.ts";
import { unattestedText } from "../attestation_lines.ts";
import { peerRow } from "../peer_row.ts";
import type { MeshStatus } from "../../../services/mesh/mod.ts";

export function defineStatus(command: Command): void {
  withConnectOptions(command)
    .option("--json", "as JSON")
    .details("\nExamples:\n  lux9 mesh status\n  lux9 mesh status --json | jq .members")
    .action(status);
}

async function status({ json, ...options }: ConnectAndJsonOptions): Promise<void> {
  await withMesh(options, async (tree) => {
    const found = await meshStatusOf(tree);
    if (json) return printJson(found);
    for (const line of statusLines(found)) print(line);
  });
}

function statusLines(
  {
    mesh,
    node,
    role,
    state,
    members,
    volumes,
    waiting = [],
    waitingShares = [],
    overruledShares = [],
    unattested = [],
    agreed,
    upnp,
    removed = [],
  }: MeshStatus,
): string[] {
  const others = members.filter(({ way }) => way !== "self");
  const transfers = volumes.flatMap(transferRows);
  const note = state === "paused"
    ? " (paused: lux9 mesh resume connects again)"
    : state === "removed"
    ? " (removed: lux9 join with a new invitation brings it back)"
    : "";
  return [
    `Mesh ${visible(mesh)}: this node is ${visible(node)}, ${role}${note}`,
    ...members.flatMap(({ way, trouble }) =>
      way === "self" && trouble !== undefined ? [visible(trouble)] : []
    ),
    ...upnp?.trouble === undefined ? [] : [visible(upnp.trouble)],
    "",
    ...others.length === 0 ? ["No other nodes: lux9 invite lets one in"] : table(others.map(peerRow)),
    ...removed.filter(({ isReversible }) => isReversible).map(({ name }) =>
      `The revocation of ${name} is not final yet: lux9 mesh revoke ${name} --recovery confirms it`
    ),
    "",
    ...volumes.length === 0
      ? ["No shared volumes: lux9 share VOLUME shares one"]
      : table(volumes.map(volumeRow)),
    ...overruledShares.map(({ volume, reason }) =>
      visible(`The volume ${volume}: ${reason}. Edit the entry, or restore it with lux9 apply`)
    ),
    ...waitingShares.map(({ volume, reason }) => visible(`Waiting to share ${volume}: ${reason}`)),
    ...waiting.map(({ volume, reason }) => visible(`Waiting to subscribe to ${volume}: ${reason}`)),
    ...unattested.map(unattestedText),
    ...transfers.length > 0 ? ["", ...table(transfers)] : [],
    ...agreed ? ["", visible(`/agreed: ${agreedText(agreed)}`)] : [],
    ...agreed?.warning ? [visible(agreed.warning)] : [],
  ];
}

function agreedText({ trouble, height, voters }: NonNullable<MeshStatus["agreed"]>): string {
  const names = voters.map(({ name, isReached }) => isReached ? name : `${name} (missing)`);
  return trouble ?? `final up to height ${height}; voters: ${names.join(", ")}`;
}
