import type { Command } from "../base/command_line/command.ts";
import { usageOf, volumesOf } from "../../faces/client/control/mod.ts";
import type { Usage, UsageReport } from "../../state/volume/mod.ts";
import { locate } from "../base/paths/locate.ts";
import { note, printJson, printTable, visible } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { type ConnectAndJsonOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { inVolume } from "../../services/jobs/volume_path.ts";

type Shown = UsageReport & { readonly path: string; readonly volume: string };

export function define(command: Command): void {
  withConnectOptions(command)
    .argument("[paths...]", "folders or files in volumes, also removed ones; all volumes if none is given")
    .option("--json", "as JSON")
    .details(`
It shows the bytes that contents take on this node's disk. Equal contents count once: as current if a file has them
now, or else for snapshots, or else as history. The large files of a thin folder take no space in the volume, and
are in the column "in folder".

Examples:
  lux9 du
  lux9 du /data/photos
  lux9 volume purge /data/old.iso     frees the history of a file`)
    .action(du);
}

async function du(given: string[], { json, ...options }: ConnectAndJsonOptions): Promise<void> {
  const { paths, connectOptions } = await locate(given, options, { prefersHere: true, needsVolume: true });
  await using tree = await connectToNode(connectOptions);
  const volumes = await volumesOf(tree);
  const asked = paths.length > 0
    ? paths.map((path) => inVolume(volumes, path))
    : volumes.map((volume) => ({ volume, path: volume.at[0] ?? `${volume.name}:`, inside: "/" }));
  const shown: Shown[] = [];
  for (const { volume, path, inside } of asked) {
    shown.push({ path, volume: volume.name, ...await usageOf(tree, volume.name, inside) });
  }
  if (json) return printJson(shown);
  const hasThin = shown.some(({ inFolders }) => inFolders !== undefined);
  const heads = ["current", "history", "snapshots", ...hasThin ? ["in folder"] : []];
  printTable([[...heads, "path"], ...shown.flatMap((one) => rowsOf(one, heads.length))], [...heads.keys()]);
  for (const { volume, forCopies = 0 } of shown) {
    if (forCopies > 0) {
      note(`${volume} also keeps ${bytesText(forCopies)} to merge the changes of other replicas`);
    }
  }
}

function rowsOf({ path, entries, more, absent, ...total }: Shown, columns: number): string[][] {
  const row = ({ current, history, snapshots, inFolders = 0 }: Usage, text: string) => [
    ...[current, history, snapshots, inFolders].slice(0, columns).map(bytesText),
    text,
  ];
  const folder = visible(path.replace(/\/$/, ""));
  return [
    ...entries.map((one) =>
      row(one, `${folder}/${visible(one.name)}${one.isFolder ? "/" : ""}${one.isRemoved ? " (removed)" : ""}`)
    ),
    ...more > 0 ? [[...Array(columns).fill(""), `and ${counted(more, "smaller name")}`]] : [],
    row(total, visible(path)),
    ...absent ? [row(absent, `${visible(path)} (not on this node)`)] : [],
  ];
}
