import type { Command } from "../base/command_line/command.ts";
import { checkSnapshot, order, volumeOf } from "../../faces/client/control/mod.ts";
import { reasonOf } from "../../os/mod.ts";
import { Exit } from "../base/exit.ts";
import { machinePrincipals } from "../../node/users/mod.ts";
import { note, visible, warn, writeOutput } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { TarWriter } from "../tar/mod.ts";
import { progress } from "../base/terminal/mod.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { exportTree } from "./archive/volume_export.ts";
import { interruptible } from "../base/interrupt.ts";
import { TreeSize } from "../../services/jobs/tree_size.ts";
import { Pace } from "../../services/jobs/pace.ts";
import { remoteSide, type Tree } from "../../9p/mod.ts";
import { flushFolders } from "../folders/flush_folders.ts";
import { diskAt } from "../../services/space/disk_space.ts";
import { needOn } from "../../services/space/shortage.ts";
import { checkNeeds } from "../../services/jobs/report_shortage.ts";
import { askSize } from "../../services/space/volume_size.ts";
import { fstatSync } from "node:fs";
import { TERMINAL } from "../base/terminal_front_end.ts";

interface Options extends ConnectOptions {
  snapshot?: string;
}

export function defineExport(command: Command): void {
  withConnectOptions(command)
    .argument("<name>", "the volume's name")
    .option("-s, --snapshot <snapshot>", "export this snapshot (default: the volume as it is now)")
    .details(`
The archive shows the volume at one moment. Without --snapshot, the command makes a temporary snapshot. The archive is
in pax format, with exact times, extended attributes and hard links. tar --xattrs reads it.

Examples:
  lux9 volume export notes > notes.tar
  lux9 volume export data --snapshot monday | zstd > monday.tar.zst`)
    .action(run);
}

async function run(name: string, { snapshot, ...options }: Options): Promise<void> {
  if (Deno.stdout.isTerminal()) {
    throw new Exit("usage", "The archive is not written to a terminal: redirect it with > FILE");
  }
  await using tree = await connectToNode(options);
  const { snapshots } = await volumeOf(tree, name);
  if (snapshot !== undefined) checkSnapshot(name, snapshot, snapshots);
  const isFlushed = snapshot !== undefined || await flushFolders(tree, name);
  if (fstatSync(1).isFile()) await checkFits(tree, name, snapshot);
  const moment = snapshot ?? `export-${new Date().toISOString().slice(0, 23).replaceAll(":", ".")}`;
  if (snapshot === undefined) await order(tree, ["snapshot", "create", name, moment], "/ctl");
  let failed = 0;
  await interruptible(() => "Stopped: the archive is incomplete", async (signal) => {
    await using root = await tree.walk(`/snap/${name}/${moment}`);
    const pace = new Pace();
    using size = new TreeSize(() => ({ side: remoteSide(tree), path: `/snap/${name}/${moment}` }));
    const { files, bytes } = await exportTree(root, new TarWriter(writeOutput), {
      principals: machinePrincipals(),
      signal,
      onProgress: (files, bytes, path) =>
        progress.tell(`${files} files, ${pace.text(bytes, size.bytes)}, ${visible(path)}`),
      onLeftOut(path, reason) {
        failed++;
        warn(`${visible(path)}: ${reason}`);
      },
    });
    note(`${counted(files, "file")}, ${bytesText(bytes)}`);
  }).finally(async () => {
    if (snapshot === undefined) {
      await order(tree, ["snapshot", "rm", name, moment], "/ctl").catch((thrown) =>
        warn(`The temporary snapshot ${moment} could not be removed: ${reasonOf(thrown)}`)
      );
    }
  });
  if (failed > 0 || !isFlushed) throw new Exit("failed", "");
}

/** For an archive that goes straight into a file. A snapshot may be smaller than the present files. */
async function checkFits(tree: Tree, volume: string, snapshot: string | undefined): Promise<void> {
  const disk = diskAt(Deno.readLinkSync("/proc/self/fd/1"), { usesReserve: true });
  const question = { of: "own", volume, path: "/" } as const;
  const bytes = (await askSize(tree, question))?.bytes ?? 0;
  if (bytes <= disk.freeBytes) return;
  const exact = snapshot === undefined ? await askSize(tree, { ...question, isExact: true }) : undefined;
  checkNeeds(TERMINAL, [needOn(disk, bytes, exact?.denseBytes ?? 0)]);
}
