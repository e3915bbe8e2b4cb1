import { findingLines } from "../finding_lines.ts";
import { peerRow } from "../../mesh/peer_row.ts";
import { transferRows } from "../../mesh/transfer_rows.ts";
import { volumeRow } from "../../mesh/volume_row.ts";
import { table, visible } from "../../base/output.ts";
import { counted } from "../../../lib/text/counted.ts";
import { bytesText } from "../../../lib/text/bytes_text.ts";
import { timeText } from "../../base/text/file_text.ts";
import type { Readings } from "./watch.ts";
import type { MemberStatus, VolumeStatus } from "../../../services/mesh/mod.ts";

/** One topic of the screen. Its lines have no control characters, and the most important come first. */
export interface Pane {
  readonly title: string;
  /** Beside the title: a count, or why there are no lines. */
  readonly note: string;
  readonly lines: readonly string[];
  /** Replaces `lines` when the pane has the whole screen. */
  readonly details?: readonly string[];
}

type Contents = Omit<Pane, "title">;

export function panesOf(readings: Readings, columns: number): Pane[] {
  const { mesh, processes, health, advice, events, troubles } = readings;
  const pane = (title: string, error: string | undefined, contents: Contents | undefined): Pane => (
    { title, ...contents ?? { note: visible(error ?? (troubles.node ? "unknown" : "reading")), lines: [] } }
  );
  const alone = (note: string) => mesh === null ? { note, lines: [] } : undefined;
  return [
    pane(
      "Nodes",
      troubles.mesh,
      mesh ? nodes(mesh.members) : alone("no mesh: lux9 init founds or joins one"),
    ),
    pane("Transfers", troubles.mesh, mesh ? transfers(mesh.volumes) : alone("none")),
    pane("Servers", troubles.processes, processes && servers(processes)),
    pane("Conflicts", troubles.health, health && conflicts(health.volumes)),
    pane("Events", troubles.events, troubles.events ? undefined : changes(events)),
    pane("Advice", troubles.advice, advice && findings(advice, columns)),
  ];
}

function nodes(members: readonly MemberStatus[]): Contents {
  const others = members.filter(({ way }) => way !== "self");
  const { away = [], there = [] } = Object.groupBy(others, ({ way }) => way === "away" ? "away" : "there");
  return {
    note: others.length === 0
      ? "no others: lux9 invite lets one in"
      : `${there.length} of ${counted(others.length, "other")} in reach`,
    lines: table([...away, ...there].map(peerRow)),
  };
}

function transfers(volumes: readonly VolumeStatus[]): Contents {
  const running = volumes.flatMap(transferRows);
  const states = volumes.filter(({ here }) => here).map((volume) => volumeRow(volume).slice(0, 2));
  return {
    note: running.length === 0 ? "none running" : `${running.length} running`,
    lines: [...table(running), ...table(states)],
  };
}

function servers(processes: NonNullable<Readings["processes"]>): Contents {
  const shown = processes.filter(({ kind }) => kind !== "node" && kind !== "service");
  const { troubled = [], well = [] } = Object.groupBy(shown, ({ trouble }) => trouble ? "troubled" : "well");
  const rows = [...troubled, ...well].map((row) => {
    const { name, kind, state, restarts, trouble, at, command } = row;
    const memory = row.rssBytes ?? row.heapBytes;
    const remark = trouble ?? (restarts > 0 ? counted(restarts, "restart") : at ?? command ?? "");
    return [name, kind, state, memory === undefined ? "-" : bytesText(memory), remark].map(visible);
  });
  const note = shown.length === 0 ? "none" : `${shown.length}`;
  return {
    note: troubled.length > 0 ? `${note}, ${troubled.length} in trouble` : note,
    lines: table(rows, [3]),
  };
}

function conflicts(volumes: NonNullable<Readings["health"]>["volumes"]): Contents {
  const count = volumes.reduce((sum, { conflicts }) => sum + conflicts, 0);
  const files = volumes.flatMap(({ oldestConflicts }) => oldestConflicts);
  return {
    note: count === 0 ? "none" : `${count}: see lux9 conflicts ls`,
    lines: files.map(({ path, writtenMs }) => `${timeText(Math.floor(writtenMs / 1000))}  ${visible(path)}`),
  };
}

function changes(events: Readings["events"]): Contents {
  const rows = events.map(({ time, event, path = "", from, user = "", via }) =>
    [
      new Date(time).toTimeString().slice(0, 8),
      event,
      via ?? user,
      from === undefined ? path : `${from} -> ${path}`,
    ].map((cell) => visible(String(cell)))
  );
  return { note: events.length === 0 ? "none yet" : "newest first", lines: table(rows) };
}

function findings(
  { findings, muted, unchecked }: NonNullable<Readings["advice"]>,
  columns: number,
): Contents {
  const notes = [
    findings.length === 0 ? "none" : counted(findings.length, "finding"),
    ...muted.length > 0 ? [`${muted.length} muted`] : [],
    ...unchecked.length > 0 ? [`${counted(unchecked.length, "check")} failed`] : [],
  ];
  return {
    note: notes.join(", "),
    lines: findings.map(({ severity, summary }) => visible(`${severity}: ${summary}`)),
    details: findings.flatMap((
      one,
    ) => [...findingLines(one, { level: "normal", columns, isPlain: true }), ""]),
  };
}
