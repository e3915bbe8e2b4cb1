import type { Command } from "../../base/command_line/command.ts";
import { meshStatusOf } from "../../../services/jobs/mesh/order_mesh.ts";
import { transferRows } from "../transfer_rows.ts";
import { volumeRow } from "../volume_row.ts";
import { awaitVerdicts, readVerdicts, verdictRow } from "../verdict_rows.ts";
import { Exit } from "../../base/exit.ts";
import type { Tree } from "../../../9p/mod.ts";
import type { NodeVerdict } from "../../../services/overview/mod.ts";
import { withMesh } from "../with_mesh.ts";
import { print, printJson, table, visible } from "../../base/output.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../../base/connect.ts";
import { unattestedText } from "../attestation_lines.ts";
import { peerRow } from "../peer_row.ts";
import type { MeshStatus } from "../../../services/mesh/mod.ts";

export function defineStatus(command: Command): void {
  withConnectOptions(command)
    .option("--check", "only show the verdicts; exit with 1 if a node needs attention")
    .option("--json", "as JSON")
    .details(`
--check fails if a node reports a problem, or if a voter or a deployed host
has been away for 30 s. Any other node may be off.

Examples:
  lux9 mesh status
  lux9 mesh status --check
  lux9 mesh status --json | jq .members`)
    .action(status);
}

async function status(
  { json, check, ...options }: ConnectAndJsonOptions & { check?: boolean },
): Promise<void> {
  if (check) {
    // A node that runs only for this command would hide that the real one is down.
    await using tree = await connectToNode(options);
    return await checkMesh(tree, json);
  }
  await withMesh(options, async (tree) => {
    const [found, verdicts] = await Promise.all([meshStatusOf(tree), readVerdicts(tree)]);
    if (json) return printJson({ ...found, verdicts });
    for (const line of statusLines(found, verdicts)) print(line);
  });
}

async function checkMesh(tree: Tree, json?: boolean): Promise<void> {
  const [found, verdicts] = await Promise.all([meshStatusOf(tree), awaitVerdicts(tree)]);
  if (json) printJson({ ...found, verdicts });
  else for (const line of table(verdicts.map(verdictRow))) print(line);
  const failing = verdicts.filter(({ level }) => level === "attention").map(({ name }) => name);
  if (failing.length > 0) {
    throw new Exit(
      "failed",
      visible(`${failing.join(", ")} ${failing.length === 1 ? "needs" : "need"} attention`),
    );
  }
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
  verdicts: readonly NodeVerdict[],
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
    ...verdicts.length > 1 ? ["", ...table(verdicts.map(verdictRow))] : [],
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
