import { gauge, type Samples } from "../../lib/text/prometheus.ts";
import type { Health } from "../advice/mod.ts";
import type { FolderRow } from "../folders/settings.ts";
import type { VaultRow } from "../vaults/mod.ts";
import type { Facts } from "./facts.ts";
import { failuresOf, type NodeVerdict } from "./fleet/node_verdict.ts";
import { type Line, type Overview, vaultLineName } from "./line.ts";
import { type Problem, problemsOf } from "./problems.ts";

/** A node that is in no mesh loads nothing of one. */
const loadMesh = (): Promise<typeof import("../../mesh/control/mod.ts")> =>
  import(import.meta.resolve("../../mesh/control/mod.ts"));

/** The contents of `/metrics`: the judgements of the overview, and figures from its facts. */
export async function nodeMetrics(
  facts: Facts,
  { lines }: Overview,
  nodes: readonly NodeVerdict[] = [],
): Promise<string> {
  const { folders = [], vaults = [], health, mesh } = facts;
  return [
    ...problemMetrics(problemsOf(lines, facts).present),
    ...folderMetrics(folders, lines),
    ...vaultMetrics(vaults, lines),
    ...health ? [...storageMetrics(health), ...memberMetrics(health)] : [],
    ...nodes.length > 0 ? fleetMetrics(nodes) : [],
    mesh ? (await loadMesh()).metricsText(mesh) : "",
  ].join("");
}

function problemMetrics(all: readonly Problem[]): string[] {
  // One sample for each folder or vault, with its worst problem.
  const problems = Array.from(
    Map.groupBy(all, ({ id, subject }) => subject ?? id).values(),
    (same) => same.find(({ isWarning }) => !isWarning) ?? same[0],
  );
  const severityOf = ({ isWarning }: Problem) => isWarning ? "warning" : "critical";
  return [
    gauge(
      "lux9_problems",
      "The number of problems. Critical ones fail lux9 status --check.",
      ["critical", "warning"].map((
        severity,
      ) => [{ severity }, problems.filter((one) => severityOf(one) === severity).length]),
    ),
    gauge(
      "lux9_problem",
      "1 for each problem that lux9 status shows.",
      problems.map((one) => [{ id: one.subject ?? one.id, severity: severityOf(one) }, 1]),
    ),
  ];
}

function fleetMetrics(nodes: readonly NodeVerdict[]): string[] {
  return [
    gauge(
      "lux9_mesh_peer_problem",
      "1 for each problem of another member that fails lux9 mesh status --check.",
      nodes.flatMap((node) => failuresOf(node).map(({ id }) => [{ peer: node.name, id }, 1] as const)),
    ),
    gauge(
      "lux9_mesh_peer_verdict",
      "1 for the level of each other member.",
      nodes.map(({ name, level }) => [{ peer: name, level }, 1]),
    ),
    gauge(
      "lux9_mesh_peer_report_age_seconds",
      "The age of the member's report.",
      nodes.flatMap(({ name, ageMs }) =>
        ageMs === undefined ? [] : [[{ peer: name }, ageMs / 1000] as const]
      ),
    ),
  ];
}

function folderMetrics(rows: readonly FolderRow[], lines: readonly Line[]): string[] {
  const each = (value: (row: FolderRow) => number): Samples =>
    rows.map((row) => [{ folder: row.folder }, value(row)]);
  return [
    gauge(
      "lux9_folder_synced",
      "1 if the folder and its path in the tree are in sync.",
      each((row) => isBehind(lines, "folder", row.folder) ? 0 : 1),
    ),
    gauge("lux9_folder_files", "Files that are in sync.", each(({ files }) => files)),
    gauge("lux9_folder_bytes", "The size of the files that are in sync.", each(({ bytes }) => bytes)),
    gauge("lux9_folder_failed_files", "Files that could not be synced.", each(({ failures }) => failures)),
  ];
}

function vaultMetrics(rows: readonly VaultRow[], lines: readonly Line[]): string[] {
  const each = (value: (row: VaultRow) => number | boolean): Samples =>
    rows.map((row) => [{ volume: row.volume, vault: row.vault }, Number(value(row))]);
  return [
    gauge(
      "lux9_vault_up",
      "0 if the vault is away, or its last update failed.",
      each(({ state }) => state !== "away" && state !== "failed"),
    ),
    gauge(
      "lux9_vault_behind",
      "1 if the vault lacks changes.",
      each((row) => isBehind(lines, "vault", vaultLineName(row))),
    ),
    gauge(
      "lux9_vault_last_backup_timestamp_seconds",
      "The time of the vault's state; 0 before its first backup is complete.",
      each(({ time }) => time ? Date.parse(time) / 1000 : 0),
    ),
  ];
}

function isBehind(lines: readonly Line[], kind: Line["kind"], name: string): boolean {
  return lines.some((line) => line.kind === kind && line.name === name && line.isBehind);
}

function storageMetrics({ disk, volumes, metadata = [] }: Health): string[] {
  const each = (field: "contentBytes" | "otherCopies" | "conflicts"): Samples =>
    volumes.map((one) => [{ volume: one.name }, one[field]]);
  return [
    gauge("lux9_disk_size_bytes", "The size of the data directory's disk.", [[{}, disk.bytes]]),
    gauge("lux9_disk_free_bytes", "Its free space, without the reserve of volumes.", [[{}, disk.freeBytes]]),
    gauge("lux9_volume_bytes", "The contents of the volume on this node.", each("contentBytes")),
    gauge("lux9_volume_other_copies", "Vaults and other nodes that count as a copy.", each("otherCopies")),
    gauge("lux9_volume_conflicts", "Conflict files.", each("conflicts")),
    gauge(
      "lux9_metadata_expiry_timestamp_seconds",
      "When the signed metadata of releases or a registry expires.",
      metadata.map(({ kind, expiresMs }) => [{ kind }, expiresMs / 1000]),
    ),
  ];
}

function memberMetrics({ mesh }: Health): string[] {
  const { away = [], quorum, voters = [] } = mesh ?? {};
  const lastSeen = gauge(
    "lux9_mesh_peer_last_seen_timestamp_seconds",
    "Since when a member that is away has not been seen.",
    away.map(({ name, sinceMs }) => [{ peer: name }, sinceMs / 1000]),
  );
  if (!quorum) return [lastSeen];
  return [
    lastSeen,
    gauge("lux9_quorum_up", "1 if this node reaches enough voters.", [[{}, quorum.isLost ? 0 : 1]]),
    gauge("lux9_quorum_voters", "The number of voters.", [[{}, voters.length]]),
    gauge("lux9_quorum_voters_needed", "The voters that a decision takes.", [[{}, quorum.needed]]),
    gauge("lux9_quorum_voters_reached", "The voters in reach.", [[
      {},
      voters.length - quorum.missing.length,
    ]]),
  ];
}
