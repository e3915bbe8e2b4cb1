import { visible } from "../../base/output.ts";
import { counted } from "../../../lib/text/counted.ts";
import { styled, widthOf } from "../../base/terminal/mod.ts";
import { bytesText } from "../../../lib/text/bytes_text.ts";
import { type Pane, panesOf } from "./panes.ts";
import type { Readings } from "./watch.ts";

/** Which part the user looks at. */
export interface View {
  /** The index of the pane that has the whole screen; absent for the overview. */
  readonly pane?: number;
  /** The first line of that pane that is shown. */
  readonly top: number;
}

export interface Size {
  readonly columns: number;
  /** Infinity for all lines, without the line of keys. */
  readonly rows: number;
}

const INDENT = "  ";

/** The lines of the screen, and the view with its `top` within the pane. No meaning depends on colour. */
export function screenOf(readings: Readings, view: View, size: Size): { lines: string[]; view: View } {
  const { columns, rows } = size;
  const panes = panesOf(readings, columns - INDENT.length);
  const room = Math.max(0, rows - 2);
  const { body, top } = view.pane === undefined
    ? { body: overview(panes, room, columns), top: 0 }
    : whole(panes[view.pane], view, room, columns);
  const head = clipped(headOf(readings), columns);
  if (rows === Infinity) return { lines: [head, ...body], view };
  const keys = view.pane === undefined
    ? "q quit   1-6 or Tab: show one part"
    : "q quit   Esc overview   1-6 or Tab: another part   arrows scroll";
  const filled = Array.from({ length: room }, (_, i) => body[i] ?? "");
  return {
    lines: [head, ...filled, styled("dim", clipped(keys, columns))].slice(0, rows),
    view: { ...view, top },
  };
}

function headOf({ status, mesh, health, troubles }: Readings): string {
  if (status === undefined) return visible(troubles.node ?? troubles.status ?? "lux9");
  return visible(
    [
      mesh ? `${mesh.node} in ${mesh.mesh}${mesh.state === "running" ? "" : ` (${mesh.state})`}` : "lux9",
      status.version,
      counted(status.connections ?? 0, "client"),
      status.rssBytes && `memory ${bytesText(status.rssBytes)}`,
      health && `disk ${bytesText(health.disk.freeBytes)} free`,
    ].filter(Boolean).join("   "),
  );
}

/** The panes share the rows evenly, and those with few lines leave theirs to the others. */
function overview(panes: readonly Pane[], room: number, columns: number): string[] {
  const counts = panes.map(() => 0);
  const wanted = panes.reduce((sum, { lines }) => sum + lines.length, 0);
  let left = Math.min(wanted, room - panes.length);
  for (let i = 0; left > 0; i = (i + 1) % panes.length) {
    if (counts[i] === panes[i].lines.length) continue;
    counts[i]++;
    left--;
  }
  return panes.flatMap((pane, i) => {
    const hidden = pane.lines.length - counts[i];
    return [
      titleOf(pane, i, hidden > 0 ? `${hidden} more` : "", columns),
      ...pane.lines.slice(0, counts[i]).map((line) => clipped(INDENT + line, columns)),
    ];
  });
}

/** Long lines are folded here, so that all of a path or a command can be read. */
function whole(pane: Pane, view: View, room: number, columns: number): { body: string[]; top: number } {
  const lines = (pane.details ?? pane.lines).flatMap((line) => folded(INDENT + line, columns));
  const height = Math.max(0, room - 1);
  const top = Math.max(0, Math.min(view.top, lines.length - height));
  const shown = lines.slice(top, top + height);
  const place = shown.length < lines.length ? `${top + 1}-${top + shown.length} of ${lines.length}` : "";
  return { body: [titleOf(pane, view.pane!, place, columns), ...shown], top };
}

function titleOf({ title, note }: Pane, index: number, right: string, columns: number): string {
  const end = right && ` ${right}`;
  const left = clipped(`${index + 1} ${title}: ${note} `, columns - end.length);
  return styled("bold", left) + "-".repeat(Math.max(0, columns - end.length - widthOf(left))) + end;
}

/** A line that is too long ends in `>`. */
function clipped(line: string, columns: number): string {
  return widthOf(line) <= columns ? line : `${folded(line, columns - 1)[0]}>`;
}

const graphemes = new Intl.Segmenter();

function folded(line: string, columns: number): string[] {
  if (widthOf(line) <= columns) return [line];
  const parts = [""];
  let used = 0;
  for (const { segment } of graphemes.segment(line)) {
    const width = widthOf(segment);
    if (used + width > columns && used > 0) {
      parts.push("");
      used = 0;
    }
    parts[parts.length - 1] += segment;
    used += width;
  }
  return parts;
}
