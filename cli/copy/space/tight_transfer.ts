import type { CopyLocation, Tree } from "../../../9p/mod.ts";
import { volumesOf } from "../../../faces/client/control/mod.ts";
import { ignoreErrno, ignoreErrnoSync } from "../../../os/mod.ts";
import { localHomeOf, shortageFor } from "../../../services/space/copy_space.ts";
import { diskAt } from "../../../services/space/disk_space.ts";
import { needOn } from "../../../services/space/shortage.ts";
import { inVolume } from "../../../services/jobs/volume_path.ts";
import { checkNeeds, reportShortage, tellReading } from "../../../services/jobs/report_shortage.ts";
import type { ListedFile } from "./transfer_space.ts";
import { TERMINAL } from "../../base/terminal_front_end.ts";

interface TightTransfer {
  readonly source: CopyLocation;
  readonly target: CopyLocation;
  /** Only for a source in the tree. */
  readonly files: readonly ListedFile[] | undefined;
  readonly bytes: number;
  readonly freeBytes: number;
}

/** Takes a closer look at a copy whose files are larger than the free space. */
export async function checkTightTransfer(tree: Tree, transfer: TightTransfer): Promise<void> {
  const { source, target, files, bytes, freeBytes } = transfer;
  if ("bulk" in target.side) return await checkOnMachine(transfer);
  const volumes = await ignoreErrno(["ENOENT", "EACCES"], volumesOf(tree)) ?? [];
  const placeOf = ({ path }: CopyLocation) => ignoreErrnoSync(["EINVAL"], () => inVolume(volumes, path));
  const place = placeOf(target);
  if (place && files === undefined && await localHomeOf(tree) !== undefined) {
    const plan = {
      volume: place.volume.name,
      inside: place.inside,
      folder: source.path,
      direction: "once",
    } as const;
    const way = "To see the space that the volumes and their history take: lux9 du";
    return reportShortage(
      TERMINAL,
      await shortageFor(tree, plan, { onProgress: (bytes) => tellReading(TERMINAL, bytes) }),
      [way],
    );
  }
  // Within a volume, a copy shares all its contents.
  if (place && files && placeOf(source)?.volume === place.volume) return;
  checkNeeds(TERMINAL, [needOn({ device: "", mount: target.path, kind: "unknown", freeBytes }, bytes, 0)]);
}

/** A file that the target has is skipped or replaced, so only its growth counts, and not for certain. */
async function checkOnMachine({ source, target, files = [] }: TightTransfer): Promise<void> {
  let bytes = 0;
  let bytesMin = 0;
  for (const { path, size, nlink, isSparse } of files) {
    const old = await ignoreErrno(
      ["ENOTDIR", "EACCES"],
      target.side.stat(target.path + path.slice(source.path.length), false),
    );
    bytes += size - (old?.size ?? 0);
    if (old) bytesMin += Math.min(0, size - old.size);
    else if (!isSparse) bytesMin += (await source.side.firstHole?.(path) ?? size) / (nlink || 1);
  }
  checkNeeds(TERMINAL, [needOn(diskAt(target.path, { usesReserve: true }), bytes, bytesMin)]);
}
