import { fstatSync } from "node:fs";
import { Pace } from "../../services/jobs/pace.ts";
import type { Command } from "../base/command_line/command.ts";
import { order, volumesOf } from "../../faces/client/control/mod.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import { inputIdentity } from "../copy/standard_streams.ts";
import { Exit } from "../base/exit.ts";
import { machinePrincipals } from "../../node/users/mod.ts";
import { note, visible, warn } from "../base/output.ts";
import { counted } from "../../lib/text/counted.ts";
import { type ConnectOptions, connectToNode, withConnectOptions } from "../base/connect.ts";
import { decompressed, TarReader } from "../tar/mod.ts";
import { progress } from "../base/terminal/mod.ts";
import { bytesText } from "../../lib/text/bytes_text.ts";
import { importTree } from "./archive/volume_import.ts";
import { interruptible } from "../base/interrupt.ts";
import { DRY_RUN, refuse } from "../base/command_line/dry_run.ts";
import { previewImport } from "./archive/preview_import.ts";
import { VOLUME_NAME } from "../../node/home/mod.ts";
import { diskAt } from "../../services/space/disk_space.ts";
import { needOn } from "../../services/space/shortage.ts";
import { checkNeeds } from "../../services/jobs/report_shortage.ts";
import { localHomeOf } from "../../services/space/copy_space.ts";
import { TERMINAL } from "../base/terminal_front_end.ts";

interface Options extends ConnectOptions {
  over?: boolean;
  encoding?: string;
}

export function defineImport(command: Command): void {
  withConnectOptions(command)
    .argument("<name>", "the volume's name; a missing volume is created")
    .option("--over", "import into a volume that has files, and replace files of the same name")
    .option(
      "--encoding <name>",
      "convert names that are not UTF-8 from this encoding, as latin1 (default: keep their bytes)",
    )
    .option(...DRY_RUN)
    .details(`
Reads archives of tar, bsdtar and lux9 volume export, with times, modes, owners, extended attributes, hard links and
all types of files. Paths that are absolute or contain .. are skipped, and symbolic links are not followed. If the
import is stopped, the files imported so far are kept. To complete it, run it again with --over.
An archive may be compressed with gzip or zstd. Sparse files keep their holes.

Examples:
  lux9 volume import notes < notes.tar
  lux9 volume import old --encoding latin1 < 1998.tar.gz
  tar -c --xattrs -C ~/project . | lux9 volume import project

To move a data directory's folder data into a volume: stop the node, rename the folder to data.before, start the node, and run
  tar -c --xattrs -C ~/.local/share/lux9/data.before . | lux9 volume import data`)
    .action(run);
}

async function run(name: string, { over, encoding, ...options }: Options): Promise<void> {
  if (Deno.stdin.isTerminal()) {
    throw new Exit("usage", "The archive is read from the standard input: add < FILE");
  }
  const names = encoding === undefined ? undefined : decoderOf(encoding);
  await using tree = await connectToNode(options);
  // Progress counts the archive's bytes, since only their total is known.
  const pace = new Pace();
  const bytesAll = fstatSync(0).size;
  let bytesRead = 0;
  const input = {
    async read(into: Uint8Array) {
      const count = await Deno.stdin.read(into);
      bytesRead += count ?? 0;
      return count;
    },
  };
  const reader = new TarReader(await decompressed(input), names);
  await reader.peek();
  let found = (await volumesOf(tree)).find((one) => one.name === name);
  const home = bytesAll > 0 && !options.dryRun && !found?.cache?.bytesMax
    ? await localHomeOf(tree)
    : undefined;
  // Only unpacking the archive would tell how much of it is headers, zeros and duplicates.
  if (home !== undefined) checkNeeds(TERMINAL, [needOn(diskAt(`${home}/volumes/${name}`), bytesAll, 0)]);
  if (found === undefined) {
    if (options.dryRun) {
      if (!VOLUME_NAME.test(name)) {
        refuse(`${JSON.stringify(name)} is not a volume name: see lux9 help volume create`);
      }
      return await previewImport(name, reader);
    }
    await order(tree, ["volume", "create", name], "/ctl");
    found = (await volumesOf(tree)).find((one) => one.name === name);
  }
  const at = found?.at[0];
  if (at === undefined) throw new NineError("ENOENT", `The volume ${name} is not mounted`);
  if (!over) {
    for await (const entry of tree.list(at)) {
      throw new NineError(
        "ENOTEMPTY",
        `The volume ${name} has files, as ${JSON.stringify(entry.name)}: pass --over to import over them`,
      );
    }
  }
  await using root = await tree.walk(at);
  if (options.dryRun) return await previewImport(name, reader, root);
  await interruptible(() => "Stopped: everything imported so far is kept", async (signal) => {
    const { files, bytes, failed } = await importTree(root, reader, {
      principals: machinePrincipals(),
      signal,
      archive: await inputIdentity(),
      onProgress: (files, _bytes, path) =>
        progress.tell(`${files} files, ${pace.text(bytesRead, bytesAll)}, ${visible(path)}`),
      onError(path, thrown) {
        warn(`${visible(path.slice(0, 300))}: ${reasonOf(thrown)}`);
      },
    });
    await root.fsync();
    note(`${counted(files, "file")}, ${bytesText(bytes)}`);
    if (failed > 0) throw new Exit("failed", "");
  });
}

function decoderOf(encoding: string): TextDecoder {
  try {
    return new TextDecoder(encoding.replace(/^latin-/i, "latin"));
  } catch {
    throw new Exit(
      "usage",
      `--encoding ${visible(encoding)}: write a name like latin1, windows-1250 or shift_jis`,
    );
  }
}
