import { existsSync, realpathSync } from "node:fs";
import { basename } from "node:path";
import type { Tree } from "../../9p/mod.ts";
import { volumesOf } from "../../faces/client/control/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";
import { cloningFolder } from "../../state/volume/copies/cloning_folder.ts";
import { IGNORE_FILE } from "../folders/sync/ignore/ignore_rules.ts";
import type { BackupSettings } from "../folders/sync/types.ts";
import { diskAt, type DiskSpace } from "./disk_space.ts";
import { distinctBytes } from "./distinct_bytes.ts";
import { allocatedAt, type LocalFile, localFiles } from "./local_files.ts";
import { type Need, needOn, type Shortage, shortageOf } from "./shortage.ts";
import { syncedFiles } from "./synced_files.ts";
import { askSize, fileKey, mayBeThin, NO_SIZE, type VolumeSize } from "./volume_size.ts";

/** Lists of chunks and the index take this part of the contents' size, and so many bytes for each file. */
const INDEX_PART = 0.01;
const FILE_BYTES = 2048;
/** A new volume's ballast, and the logs of its first copy. */
const VOLUME_BYTES = 8 * 1024 * 1024;

/** The copies that a command is about to start. All of them go into or out of one volume. */
export interface PlannedCopy {
  /** Its name on this node. It need not exist yet. */
  readonly volume: string;
  /** The directory in it that `folder` stands for. Default: the root. */
  readonly inside?: string;
  /** A path of this machine. `once` is a plain copy into the volume, which knows no ignore rules. */
  readonly folder?: string;
  readonly direction?: "both" | "receive-only" | "send-only" | "once";
  readonly thin?: boolean;
  readonly backup?: BackupSettings;
  /** The volume's name in the mesh, if contents will come from there. */
  readonly shared?: string;
  /** Only the contents that the folder needs will come. */
  readonly isOnDemand?: boolean;
  /** The folder of a vault that has nothing of the volume yet. */
  readonly vault?: string;
  /** False if the user has turned that vault's compression off. */
  readonly compresses?: boolean;
}

interface ShortageOptions {
  /** False for a caller that need not know whether a shortage is certain. */
  readonly readsFiles?: boolean;
  onProgress?(readBytes: number): void;
}

/** The node's home, if the node runs on this machine. Otherwise its disks cannot be looked at. */
export async function localHomeOf(tree: Tree): Promise<string | undefined> {
  const text = await ignoreErrno(["ENOENT", "EACCES"], tree.readText("/status.json"));
  // Any other 9P server may have a file of that name.
  const { home, pid } = await Promise.try(() => JSON.parse(text ?? "{}") ?? {}).catch(() => ({}));
  return typeof home === "string" && existsSync(home) && existsSync(`/proc/${pid}`)
    ? realpathSync(home)
    : undefined;
}

/**
 * The disk that a planned copy would fill, if any. With enough room it only adds up sizes. It walks the folder with
 * blocking calls, so a node must call it in a Worker.
 */
export async function shortageFor(
  tree: Tree,
  plan: PlannedCopy,
  { onProgress, readsFiles = true }: ShortageOptions = {},
): Promise<Shortage | undefined> {
  const home = await localHomeOf(tree);
  if (home === undefined) return undefined;
  const { folder, direction } = plan;
  let files: LocalFile[] = [];
  if (folder !== undefined) {
    files = [...direction === "once" ? localFiles(folder) : syncedFiles(folder, home, plan.backup)];
  }
  const quick = await sidesOf(tree, plan, home, false);
  if (shortageOf(needsOf(plan, quick, files)) === undefined) return undefined;

  const needs = needsOf(plan, await sidesOf(tree, plan, home, true), files);
  // A vault comes first, since the room that its compression saves is left for the volume.
  for (const need of readsFiles ? needs.toReversed() : []) {
    const { disk, unread } = need;
    if (shortageOf(needs)?.isCertain !== false) break;
    const onDisk = needs.filter((other) => other.disk.device === disk.device);
    if (unread === undefined || shortageOf(onDisk) === undefined) continue;
    // A vault on the volume's disk stores the same files again.
    const twins = onDisk.filter((other) => other.unread?.files === unread.files);
    const leftBytes = onDisk.reduce((left, { bytesMin }) => left - bytesMin, disk.freeBytes);
    const enoughBytes = leftBytes / twins.length + unread.knownBytes;
    const distinct = await distinctBytes(unread.files, { kind: disk.kind, enoughBytes, onProgress });
    for (const twin of twins.filter((twin) => twin.disk.kind === disk.kind)) {
      twin.bytesMin = Math.max(0, distinct - unread.knownBytes);
      twin.unread = undefined;
    }
  }
  return shortageOf(needs);
}

interface Sides {
  readonly disk: DiskSpace;
  /** The volume as it is here, and as it will be once its contents have come. */
  readonly own: VolumeSize;
  readonly whole: VolumeSize;
  /** A volume with a cache limit makes room by itself. */
  readonly isBounded: boolean;
  /** An interrupted first copy has stored so much. */
  readonly begunBytes: number;
  readonly isExact: boolean;
  readonly isNew: boolean;
}

async function sidesOf(tree: Tree, plan: PlannedCopy, home: string, isExact: boolean): Promise<Sides> {
  const { volume, shared, inside: path = "/", direction } = plan;
  const folder = `${home}/volumes/${volume}`;
  const status = existsSync(folder) ? (await volumesOf(tree)).find(({ name }) => name === volume) : undefined;
  const isMeasured = status !== undefined && (isExact || direction !== "once");
  const isTotalEnough = plan.folder === undefined && shared === undefined && !plan.thin;
  const own = isMeasured && await askSize(tree, { of: "own", volume, path, isExact, isTotalEnough }) ||
    { ...NO_SIZE, storedBytes: (status?.contentBytes ?? 0) + (status?.folderBytes ?? 0) };
  const whole =
    shared !== undefined && await askSize(tree, { of: "shared", volume: shared, path, isExact }) || own;
  const isBounded = status?.cache?.bytesMax !== undefined;
  return {
    disk: diskAt(folder),
    own,
    whole,
    isBounded,
    begunBytes: allocatedAt(cloningFolder(folder)),
    isExact,
    isNew: status === undefined,
  };
}

/** A need whose certain part grows once files are read. The volume may have `knownBytes` of their contents already. */
interface OpenNeed extends Need {
  bytesMin: number;
  unread?: { readonly files: readonly LocalFile[]; readonly knownBytes: number };
}

function needsOf(plan: PlannedCopy, sides: Sides, files: readonly LocalFile[]): OpenNeed[] {
  const { folder, direction = "both", thin, vault } = plan;
  const { disk, whole, isBounded } = sides;
  const keys = new Set(whole.keys);
  const isNew = ({ below, size }: LocalFile) => keys.size === 0 || !keys.has(fileKey(below, size));
  const newBytes = sum(files.filter(isNew), "size");
  // Files without a key may be on both sides too.
  const commonBytes = sides.isExact
    ? sum(files, "size") - newBytes + Math.min(newBytes, whole.bytes - whole.keyedBytes)
    : 0;
  const sent = direction === "receive-only" ? [] : files;
  const storing = (disk: DiskSpace, stored: readonly LocalFile[]): OpenNeed => {
    const fresh = sent.filter(isNew);
    const indexBytes = sum(fresh, "allocatedBytes") * INDEX_PART + fresh.length * FILE_BYTES;
    const bytes = sum(stored.filter(isNew), "allocatedBytes") + indexBytes;
    return { disk, bytes, bytesMin: 0, unread: { files: stored, knownBytes: whole.storedBytes } };
  };

  const needs: OpenNeed[] = [];
  if (sides.isNew) needs.push(needOn(disk, VOLUME_BYTES, 0));
  if (!isBounded) {
    needs.push(fetchingNeed(plan, sides));
    needs.push(storing(disk, thin ? sent.filter(({ below, size }) => !mayBeThin(below, size)) : sent));
  }
  if (folder !== undefined && (direction === "both" || direction === "receive-only")) {
    // The folder's own rules may ignore any of the volume's files.
    const hasRules = files.some(({ below }) => basename(below) === IGNORE_FILE) ||
      existsSync(`${folder}/${IGNORE_FILE}`);
    const bytesMin = hasRules ? 0 : Math.max(0, whole.denseBytes - commonBytes);
    needs.push(needOn(diskAt(folder), Math.max(0, whole.bytes - commonBytes), bytesMin));
  }
  if (vault !== undefined) {
    const found = diskAt(vault);
    // A disk cannot compress encrypted contents, so only the vault's own compression counts.
    const kind = plan.compresses === false ? "plain" : "compressing";
    const vaultDisk: DiskSpace = found.kind === "unknown" ? found : { ...found, kind };
    const shrinkingBytes = kind === "plain" ? 0 : whole.bytes - whole.compressedBytes;
    const bytesMin = found.kind === "unknown" ? 0 : Math.max(0, whole.distinctBytes - shrinkingBytes);
    needs.push({ disk: vaultDisk, bytes: completeBytes(whole), bytesMin }, storing(vaultDisk, sent));
  }
  return needs;
}

/** The contents that come from other nodes, less those that a thin folder takes over from the volume. */
function fetchingNeed({ shared, folder, direction, thin, isOnDemand }: PlannedCopy, sides: Sides): Need {
  const { disk, own, whole, begunBytes } = sides;
  const isSynced = folder !== undefined && direction !== "once";
  const indexBytes = whole.storedBytes * INDEX_PART + Math.max(0, whole.files - own.files) * FILE_BYTES;
  const growth = (bytes: number, bytesMin: number, hereBytes: number) =>
    needOn(disk, bytes + indexBytes - hereBytes - begunBytes, bytesMin - hereBytes - begunBytes);
  if (thin) {
    return growth(
      whole.bytes - whole.thinBytes,
      Math.max(0, whole.distinctBytes - whole.thinBytes),
      own.distinctBytes,
    );
  }
  if (shared === undefined || isOnDemand && (!isSynced || direction === "send-only")) {
    return needOn(disk, 0, 0);
  }
  if (isOnDemand) return growth(whole.bytes, whole.distinctBytes, own.distinctBytes);
  // Only a first copy without a folder needs the history before it can be used.
  const needsHistory = !isSynced && !own.isDirectory;
  return growth(
    completeBytes(whole),
    needsHistory ? whole.storedBytes : whole.distinctBytes,
    own.storedBytes,
  );
}

function completeBytes({ storedBytes, bytes, isPartial }: VolumeSize): number {
  return isPartial ? Math.max(storedBytes, bytes) : storedBytes;
}

function sum(files: readonly LocalFile[], of: "size" | "allocatedBytes"): number {
  return files.reduce((bytes, file) => bytes + file[of], 0);
}
