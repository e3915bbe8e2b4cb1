import { bytesText } from "../../lib/text/bytes_text.ts";
import { reasonOf } from "../../os/mod.ts";
import type { Command } from "../base/command_line/command.ts";
import { Exit } from "../base/exit.ts";
import { note, printJson, printTable, visible, warn } from "../base/output.ts";
import { withConnectOptions } from "../base/connect.ts";
import { momentText } from "../base/text/field_text.ts";
import { withBucket } from "./bucket_options.ts";
import { KEY_HELP } from "./client.ts";
import type { PointsOptions } from "./open_points.ts";
import { marksOf, type PointRow, pointRow, retentionText } from "./point_text.ts";
import { pointGapText } from "../../lib/stages/mod.ts";

export function defineHistory(command: Command): void {
  withBucket(withConnectOptions(command))
    .usage("[options] [volume] <vault>")
    .argument("<volume>", "the volume's name in the vault (default: all that the key opens)")
    .argument("[vault]", "a folder, s3://BUCKET/PREFIX, or a node with the role vault")
    .option("--key <file>", KEY_HELP)
    .option("--json", "as JSON")
    .details(`
Lists the states and snapshots that the vault keeps, oldest first. It needs only the vault and the paper key, and no node.
lux9 vault restore --at takes an id from this list, a snapshot's name, or a time.

Examples:
  lux9 vault history /media/usb/backup
  lux9 vault history photos /media/usb/backup --key paper-key`)
    .action(history);
}

async function history(first: string, second: string | undefined, options: PointsOptions): Promise<void> {
  const vault = second ?? first;
  const { withPoints }: typeof import("./open_points.ts") = await import(
    import.meta.resolve("./open_points.ts")
  );
  await withPoints(second && first, vault, options, async (volumes, signal) => {
    const rows: (PointRow & { volume: string })[] = [];
    for (const { folder, points } of volumes) {
      const { name } = points.head;
      const isAmbiguous = volumes.some((other) => other.folder !== folder && other.points.head.name === name);
      try {
        for (const point of (await points.list()).sort((a, b) => a.timeMs - b.timeMs)) {
          rows.push({ volume: isAmbiguous ? folder : name, ...pointRow(point) });
        }
      } catch (thrown) {
        signal.throwIfAborted();
        points.problems.add(reasonOf(thrown));
      }
    }
    if (options.json) printJson(rows);
    else printRows(rows);
    for (const { points: { head, problems } } of volumes) {
      if (head.archive && !options.json) {
        note(visible(`${head.name} keeps ${retentionText(head.retention!)}`));
      }
      for (const problem of problems) warn(visible(`${head.name} in ${vault}: ${problem}`));
    }
    if (volumes.some(({ points }) => points.problems.size > 0)) throw new Exit("failed", "");
  });
}

function printRows(rows: readonly (PointRow & { volume: string })[]): void {
  printTable(
    [
      ["TIME", "NODE", "FILES", "SIZE", "VOLUME", "ID", ""],
      ...rows.map((row) =>
        [
          momentText(row.time),
          row.node || "-",
          String(row.files),
          bytesText(row.bytes),
          row.volume,
          row.id,
          marksOf(row),
        ].map(visible)
      ),
    ],
    [2, 3],
  );
  const latest = new Map(rows.map((row) => [row.volume, row]));
  for (const { id, gaps = [] } of latest.values()) {
    for (const gap of gaps) note(visible(`Point ${id}: ${pointGapText(gap)}`));
  }
  if (rows.some((row) => row.gaps && row !== latest.get(row.volume))) {
    note("--json names the files that earlier points lack");
  }
  if (rows.some(({ isUntrusted }) => isUntrusted)) {
    note(
      "An untrusted point was not merged into the volume: a takeover displaced it, or it came from a revoked node or an outsider. lux9 vault restore --at ID --to DIR gets it",
    );
  }
}
