import {
  checkNewName,
  Errno,
  errnoOf,
  namesOf,
  NineError,
  O,
  pathOf,
  reasonOf,
  type RemoteFile,
  splitPath,
  type Tree,
  VIEW_CTIME_NSEC,
  writeAll,
} from "../../../9p/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { copyAttributes, dropInheritedAccess, timestampOf } from "./attributes.ts";
import { concatenate } from "../../../lib/concatenate.ts";
import { checkCondition, type Condition, ConditionFailed, inTurn } from "./condition.ts";
import { syncFile } from "../../../9p/client/copy/mod.ts";
import { type FileInfo, find, stat } from "./info.ts";
import { checkRegular } from "./open_file.ts";
import { partBeside, type PartJournal, removePart } from "./part.ts";
import { GUARD_XATTR } from "../../../state/store/file_use.ts";

/** A piece has to stay as it is only until the next one is asked for. */
export type Contents = Uint8Array | AsyncIterable<Uint8Array>;

export interface WriteOptions extends Condition {
  readonly modified?: Date;
  /** If false, a symlink at the path is itself replaced, and the condition is about the link. */
  readonly follow?: boolean;
  /** Permission bits of a new file; 0644 by default. */
  readonly mode?: number;
}

export interface Written {
  readonly info: FileInfo;
  /** Nothing was at the path before. */
  readonly created: boolean;
}

/** A view has refused a text. 9P says EIO for that, as for every translator that fails. */
export class SaveRefused extends NineError {
  constructor(override readonly cause: unknown) {
    super("EIO", reasonOf(cause));
  }
}

const FILE_MODE = 0o644;
const LINKS_MAX = 40;
/** Of a file that cannot be replaced by a rename. It is gathered in memory first. */
const IN_PLACE_BYTES_MAX = 16 * 1024 * 1024;
const WRITES_AT_ONCE = 4;
/** A younger file may not be in its volume's index yet. */
const UNINDEXED_MS = 5000;
const REFUSALS = ["EACCES", "EPERM", "EROFS", "EINVAL", "EOPNOTSUPP", "EXDEV", "EBUSY"] as const;
/** These servers judge a file by its name, and take it whole when it is closed. */
const WHOLE_AT_CLOSE = /^\/(agreed|policies|quota)\//;

/** Gives a file new contents, all of them or none. They are on disk when it resolves. */
export async function write(
  tree: Tree,
  journal: PartJournal | undefined,
  path: string,
  contents: Contents,
  options: WriteOptions,
): Promise<Written> {
  const { draft, old } = await Draft.plan(tree, path, options);
  using _noted = journal?.note(draft.part);
  const isStored = !WHOLE_AT_CLOSE.test(draft.path) && (!old || old.etag !== undefined);
  const file = isStored && await ignoreErrno(REFUSALS, draft.create(old, options.mode));
  if (!file) {
    const bytes = await gather(tree, contents, path);
    return await inTurn(draft.path, () => writeInPlace(tree, draft.path, bytes, options)).catch(
      async (thrown) => {
        throw errnoOf(thrown) === Errno.EIO && await isView(tree, draft.path)
          ? new SaveRefused(thrown)
          : thrown;
      },
    );
  }
  const dir = await tree.walk(splitPath(draft.part).dir, { follow: true }).catch(() => undefined);
  try {
    await pour(file, 0, contents);
    return await draft.commit(options);
  } catch (thrown) {
    await draft.discard(dir).catch(() => {});
    throw thrown;
  } finally {
    dir?.letGo();
  }
}

/** New contents for `path`. They grow in the hidden file `part` beside it, which counts for the writer's quota. */
export class Draft {
  constructor(readonly tree: Tree, readonly path: string, readonly part: string) {}

  /** Follows links by default, and fails early where the commit would fail. `old` is the file that is there now. */
  static async plan(
    tree: Tree,
    wanted: string,
    { follow = true, ...condition }: WriteOptions,
  ): Promise<{ draft: Draft; old?: FileInfo }> {
    let path = wanted;
    let old = await find(tree, path, false);
    for (let links = 0; follow && old?.target !== undefined; links++) {
      if (links === LINKS_MAX) throw new NineError("ELOOP", `${wanted} is a loop of symbolic links`);
      path = pathOf(namesOf(old.target.startsWith("/") ? old.target : `${path}/../${old.target}`));
      old = await find(tree, path, false);
    }
    const file = replacedFile(old, follow);
    if (file) await checkWritable(tree, file);
    if (!old) checkNewName(splitPath(path).name);
    checkCondition(condition, path, old);
    return { draft: new Draft(tree, path, partBeside(path)), old: file };
  }

  /** Makes the empty part and opens it. One that replaces a file is private until it gets that file's mode. */
  create(old: FileInfo | undefined, mode: number = FILE_MODE): Promise<RemoteFile> {
    return this.tree.create(this.part, old ? 0o600 : mode & 0o777, O.WRONLY);
  }

  /** Writes at the part's end, which is `offset`. What arrived before a failure stays. */
  async append(offset: number, contents: Contents): Promise<void> {
    // Somebody may have put a link in its place, so none is followed.
    await using file = await this.tree.walk(this.part);
    await pour(await file.open(O.WRONLY), offset, contents, 1);
  }

  /** Puts the part in the file's place. It gets that file's mode, attributes and, if the user may do that, owner. */
  commit(options: WriteOptions): Promise<Written> {
    const { tree, path, part } = this;
    return inTurn(path, async () => {
      const old = await find(tree, path, false);
      checkCondition(options, path, old);
      const file = replacedFile(old, options.follow);
      if (file) await checkWritable(tree, file);
      try {
        await this.#move(file, options);
      } catch (thrown) {
        // The user may still be allowed to write the file, as in a sticky directory.
        const isRefusal = REFUSALS.some((code) => Errno[code] === errnoOf(thrown));
        if (!isRefusal || (await tree.stat(part)).size > IN_PLACE_BYTES_MAX) throw thrown;
        const written = await writeInPlace(
          tree,
          path,
          await tree.readFile(part, IN_PLACE_BYTES_MAX),
          options,
        );
        await this.discard();
        return written;
      }
      const info = await stat(tree, path, false);
      await syncFile(tree, path);
      return { info, created: !old };
    });
  }

  async #move(old: FileInfo | undefined, { modified, ...condition }: WriteOptions): Promise<void> {
    const { tree, path, part } = this;
    if (modified) await tree.setattr(part, { mtime: timestampOf(modified) });
    if (old?.size) {
      // After a loss of power, the new name could else be on disk without its contents.
      await using file = await tree.walk(part);
      await (await file.open(O.WRONLY)).fsync();
    }
    if (old) {
      await dropInheritedAccess(tree, part);
      // Without its access list, the mode would let in users who were shut out. The refusal leads to a write in place.
      await copyAttributes(tree, path, part, { needsAccessList: true });
      const { uid, gid } = await tree.stat(part);
      // Another group must not get this one's rights.
      const groupMatters = (old.mode >> 3 & 7) !== (old.mode & 7);
      if (gid !== old.group) {
        await ignoreErrno(groupMatters ? [] : REFUSALS, tree.setattr(part, { gid: old.group }));
      }
      await tree.setattr(part, { mode: old.mode & 0o777 });
      if (uid !== old.owner) await ignoreErrno(REFUSALS, tree.setattr(part, { uid: old.owner }));
    }
    if (old?.created && old.size > 0 && Date.now() - Date.parse(old.created) < UNINDEXED_MS) {
      await awaitHistory(tree, path);
    }
    const { ifMatch, ifNoneMatch, ifUnmodifiedSince } = condition;
    if ((ifMatch ?? ifNoneMatch ?? ifUnmodifiedSince) === undefined) await tree.rename(part, path);
    else await this.#renameIf(condition);
  }

  /** Checks again, as other clients may have written during the fsync. A volume also refuses a write that follows the check. */
  async #renameIf(condition: Condition): Promise<void> {
    const { tree, path, part } = this;
    await using guarded = await tree.walk(part);
    // Other servers have no guard, and say so with various errors.
    await guarded.getxattr(GUARD_XATTR + splitPath(path).name).catch(() => {});
    checkCondition(condition, path, await find(tree, path, false));
    await tree.rename(part, path).catch((thrown) => {
      throw errnoOf(thrown) === Errno.ESTALE
        ? new ConditionFailed(`${path} has changed: read it again`)
        : thrown;
    });
  }

  /** `dir` is a fid of the part's directory, which finds it also after somebody has moved that. */
  async discard(dir?: RemoteFile): Promise<void> {
    const removing = dir ? removePart(dir, splitPath(this.part).name) : this.tree.remove(this.part);
    // Where a policy forbids removing, the part is at least emptied.
    await ignoreErrno(["ENOENT"], removing).catch(() => this.tree.setattr(this.part, { size: 0 }));
  }
}

/** The file whose rights the new contents need and inherit. A replaced symlink has none: its mode is always 0777. */
function replacedFile(old: FileInfo | undefined, follow = true): FileInfo | undefined {
  return !follow && old?.type === "symlink" ? undefined : old;
}

/** A volume's history misses a file that is replaced before it was indexed. Asking for it waits for the index. */
async function awaitHistory(tree: Tree, path: string): Promise<void> {
  await using file = await tree.walk(path);
  await file.getxattr("lux9.history@0").catch(() => {});
}

/** A rename asks only for the directory's permission, so the file's own is tried here. */
async function checkWritable(tree: Tree, old: FileInfo): Promise<void> {
  checkRegular(old);
  if (old.etag !== undefined && !WHOLE_AT_CLOSE.test(old.path)) {
    await (await tree.open(old.path, O.WRONLY)).close();
  }
}

/** Writes the contents and closes the file. With several writes `atOnce`, a failure can leave a hole. */
async function pour(
  opened: RemoteFile,
  offset: number,
  contents: Contents,
  atOnce = WRITES_AT_ONCE,
): Promise<void> {
  const writes: Promise<Uint8Array>[] = [];
  let at = offset;
  try {
    for await (const piece of contents instanceof Uint8Array ? [contents] : contents) {
      // A new buffer for each piece would cost a page fault for each 4 KiB.
      const spare = writes.length === atOnce ? await writes.shift() : undefined;
      const copy = spare && spare.length >= piece.length ? spare : new Uint8Array(piece.length);
      copy.set(piece);
      const written = writeAll(opened, at, copy.subarray(0, piece.length)).then(() => copy);
      written.catch(() => {});
      writes.push(written);
      at += piece.length;
    }
    await Promise.all(writes);
  } finally {
    await Promise.allSettled(writes);
    await opened.close();
  }
}

/** Bytes that each connection is gathering. */
const gathering = new WeakMap<Tree, number>();

async function gather(tree: Tree, contents: Contents, path: string): Promise<Uint8Array> {
  if (contents instanceof Uint8Array) return contents;
  const pieces: Uint8Array[] = [];
  let bytes = 0;
  try {
    for await (const piece of contents) {
      bytes += piece.length;
      gathering.set(tree, (gathering.get(tree) ?? 0) + piece.length);
      if (gathering.get(tree)! > IN_PLACE_BYTES_MAX) {
        throw new NineError(
          "EACCES",
          `Writing more than ${IN_PLACE_BYTES_MAX} bytes at a time needs the right to make files beside ${path}`,
        );
      }
      pieces.push(piece.slice());
    }
    return concatenate(pieces);
  } finally {
    gathering.set(tree, (gathering.get(tree) ?? 0) - bytes);
  }
}

async function writeInPlace(
  tree: Tree,
  path: string,
  bytes: Uint8Array,
  { mode = FILE_MODE, modified, ...condition }: WriteOptions,
): Promise<Written> {
  const old = await find(tree, path, false);
  checkCondition(condition, path, old);
  if (old?.type === "symlink") {
    throw new NineError(
      "EACCES",
      `Replacing the symbolic link ${path} needs the right to make and rename files beside it`,
    );
  }
  if (old?.etag === undefined || WHOLE_AT_CLOSE.test(path)) await tree.writeFile(path, bytes, mode & 0o777);
  else {
    await using file = await tree.open(path, O.WRONLY);
    // The file grows first: a full disk or quota then fails before any old byte is gone.
    await writeAll(file, old.size, bytes.subarray(old.size)).catch(async (thrown) => {
      await file.setattr({ size: old.size });
      throw thrown;
    });
    await writeAll(file, 0, bytes.subarray(0, old.size));
    await file.setattr({ size: bytes.length });
  }
  // Only a file's owner may set its time.
  if (modified && !WHOLE_AT_CLOSE.test(path)) {
    await ignoreErrno(REFUSALS, tree.setattr(path, { mtime: timestampOf(modified) }));
  }
  // A control file may vanish with its command, as a transaction's ctl does at the commit.
  const info = old ? await find(tree, path, false) ?? old : await stat(tree, path, false);
  // In /agreed, fsync would wait for the voters.
  if (info.etag !== undefined && !WHOLE_AT_CLOSE.test(path)) await syncFile(tree, path);
  return { info, created: !old };
}

function isView(tree: Tree, path: string): Promise<boolean> {
  return tree.stat(path).then(({ ctimeNsec }) => ctimeNsec === VIEW_CTIME_NSEC, () => false);
}
