import { crc32 } from "node:zlib";
import { S } from "../../../9p/qid.ts";
import { type CallCounter, countedCall } from "../../../lib/async/blocking_calls.ts";
import { isPrivileged, modeAfterChange, withoutPrivileges } from "../../../lib/rights/mod.ts";
import { isWithin, NineError } from "../../../os/mod.ts";
import { sameBytes } from "../../../state/store/mod.ts";
import type { BackedUpFolder } from "../../folders/mod.ts";
import { Disk, type LocalRights, readRights } from "../../folders/sync/rights/mod.ts";
import { type Entry, isFolder, type RecordedRights, unpackEntry } from "./entry.ts";
import type { ReplicaTree } from "./replica_tree.ts";
import type { ArchiveTable } from "./table.ts";

interface Source {
  readonly folder: BackedUpFolder;
  /** Undefined while the folder is paused or missing. */
  readonly disk: Disk | undefined;
  readonly changedLocally: ReadonlySet<string>;
}

/**
 * Finds the rights for the entries of new points. They come from this node's own folders, or from the previous point, and never
 * from the volume, which other nodes can write. docs/design/vaults.md#owners-and-acls has the reasons.
 */
export class FolderRights implements Disposable {
  readonly #sources: Source[];
  readonly #recorder: number;
  readonly #user = { uid: Deno.uid(), gid: Deno.gid() };
  /** Set while the last point is untrusted: the number of the last one that is not. */
  #trustedPoint: number | undefined;
  #untilMs = Infinity;

  /** `diskCalls` counts the calls on the folders' disks, any of which may block. */
  constructor(
    folders: readonly BackedUpFolder[],
    readonly tree: ReplicaTree,
    readonly table: ArchiveTable,
    readonly diskCalls?: CallCounter,
  ) {
    this.#recorder = crc32(tree.incarnation);
    this.#sources = folders.toSorted((a, b) => b.top.length - a.top.length).map((folder) => ({
      folder,
      disk: this.#onDisk(() => openDisk(folder)),
      changedLocally: new Set(folder.rights?.changedLocally),
    }));
  }

  /** The folders that can be read now. */
  get folders(): BackedUpFolder[] {
    return this.#sources.filter(({ disk }) => disk).map(({ folder }) => folder);
  }

  /** Call before each point. `untilMs` is the time of a state from the past. */
  begin(untilMs: number): void {
    this.#untilMs = untilMs;
    this.#trustedPoint = this.table.lastPoint?.isForeign
      ? this.table.points().findLast(({ isForeign }) => !isForeign)?.number ?? 0
      : undefined;
  }

  rightsOf(path: string, entry: Entry, stored: Uint8Array | null, isWrittenHere: boolean): Entry["rights"] {
    const trusted = this.#trustedPoint === undefined ? stored : this.table.entryAt(path, this.#trustedPoint);
    const before = trusted && unpackEntry(trusted);
    const kept = before ? keptRights(before, entry) : undefined;
    const source = this.#sources.find(({ folder }) => isWithin(path, folder.top));
    if (source === undefined) {
      // Once this node has removed its folder, a chown in the volume counts.
      const wasOwn = typeof kept === "object" && kept.recorder === this.#recorder;
      return wasOwn && (before!.uid !== entry.uid || before!.gid !== entry.gid) ? undefined : kept;
    }
    const { disk, folder: { top, only }, changedLocally } = source;
    const inFolder = only === undefined ? path.slice(top.length + 1) : only + path.slice(top.length);
    const local = disk && unlessUnreadable(() => this.#onDisk(() => readRights(disk, inFolder)));
    if (!local || !isSameType(local, entry)) return kept ?? "unknown";
    const rights = this.#recorded(local, inFolder === "" ? disk.modeToSend(local.entry) : entry.mode);
    if (typeof kept === "object") {
      if (local.ctimeMs > this.#untilMs) return kept;
      const isOwn = kept.recorder === this.#recorder || changedLocally.has(path);
      if (!isOwn && !replacesOthers(rights, kept, isWrittenHere)) return kept;
    }
    if (!isPrivileged(rights)) return rights;
    // Another node may have put its own program into the volume, with the same size and time.
    const isSameProgram = local.entry.size === entry.size && unlessUnreadable(() => {
      const file = this.#onDisk(() => disk.open(inFolder));
      try {
        const read = (start: number, size: number) =>
          this.#onDisk(() => file.readAt(start, new Uint8Array(size)));
        return this.tree.equals(entry.content, read) &&
          this.#onDisk(() => file.stat()).stamp === local.entry.stamp;
      } finally {
        this.#onDisk(() => file[Symbol.dispose]());
      }
    });
    if (isSameProgram) return rights;
    return typeof kept === "object" && isPrivileged(kept) ? kept : withoutPrivileges(rights);
  }

  #onDisk<T>(call: () => T): T {
    return countedCall(this.diskCalls, call);
  }

  /** While a chmod has reached only the folder or the volume, the point gets the bits that both have. */
  #recorded(local: LocalRights, allowedMode: number): RecordedRights {
    const { mode, uid, gid, xattrs, mtime } = local;
    return {
      mode: mode & (~0o777 | modeAfterChange(local, allowedMode)),
      uid,
      gid,
      xattrs,
      mtime: isFolder(local) ? mtime : undefined,
      recorder: this.#recorder,
      isPlain: uid === this.#user.uid && gid === this.#user.gid && xattrs.size === 0 && (mode & 0o6000) === 0,
    };
  }

  [Symbol.dispose](): void {
    for (const { disk } of this.#sources) this.#onDisk(() => disk?.[Symbol.dispose]());
  }
}

/** The rights of a path's previous entry, as far as they still apply. Like a write on a disk, any change ends setuid. */
function keptRights(before: Entry, entry: Entry): Entry["rights"] {
  let { rights } = before;
  if (!isSameType(before, entry)) return undefined;
  if (typeof rights !== "object") return rights;
  if (before.mtime.sec !== entry.mtime.sec) rights = { ...rights, mtime: undefined };
  if (before.mode !== entry.mode) {
    return withoutPrivileges({
      ...rights,
      mode: rights.mode & ~0o1777 | modeAfterChange(rights, entry.mode) & 0o1777,
    });
  }
  return sameBytes(before.content, entry.content) ? rights : withoutPrivileges(rights);
}

/**
 * Whether this machine's rights replace those that another machine has recorded. A synced copy has plain rights, which must not
 * replace those of the original. Between equals, the machine that wrote the file decides, but takes no file away from root.
 */
function replacesOthers(own: RecordedRights, other: RecordedRights, isWrittenHere: boolean): boolean {
  if (own.isPlain !== other.isPlain) return other.isPlain;
  return isWrittenHere && !(other.isPlain && other.uid === 0);
}

function isSameType(one: { mode: number }, other: { mode: number }): boolean {
  return (one.mode & S.IFMT) === (other.mode & S.IFMT);
}

function openDisk({ root, rights }: BackedUpFolder): Disk | undefined {
  const disk = rights && unlessUnreadable(() => new Disk(root));
  if (disk?.identity === rights?.identity) return disk;
  disk?.[Symbol.dispose]();
}

/** The folder reports its own failures, and the backup goes on with the rights that it has. */
function unlessUnreadable<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (thrown) {
    if (!(thrown instanceof NineError)) throw thrown;
  }
}
