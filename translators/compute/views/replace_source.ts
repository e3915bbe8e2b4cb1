import {
  type Attr,
  type FileServer,
  NineError,
  O,
  Qt,
  type RequestContext,
  S,
  then,
} from "../../../9p/mod.ts";
import { withoutSetid } from "../../../lib/without_setid.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { piecesOf, type Readable } from "../inputs/input.ts";
import { identityOf } from "../inputs/stored_input.ts";

type Server = FileServer<object, unknown>;

const ACCESS_LIST = "system.posix_acl_access";

/** A stored file by its name: a save gives the name another file. */
export interface Source {
  readonly dir: object;
  readonly name: string;
  readonly path: string;
}

/** The file that had the source's name at one time. */
export interface Found {
  readonly attr: Attr;
  /** The directory that has its name: the source's `dir` or, if that is a union, one of its members. */
  readonly holder: object;
}

/** Throws unless the caller may write the file, and a rename can replace it. Returns its attributes. */
export async function checkWritable(
  files: Server,
  node: object,
  path: string,
  call: RequestContext,
): Promise<Attr> {
  const handle = await files.open?.(node, O.WRONLY, call);
  await files.close?.(node, handle, call);
  const attr = await files.getattr(node, undefined, call);
  if (attr.nlink > 1) {
    throw new NineError(
      "EMLINK",
      `${path} has ${attr.nlink} hard links, which a save would part: edit it directly`,
    );
  }
  if (attr.qid.type & (Qt.APPEND | Qt.EXCL)) {
    throw new NineError(
      "EPERM",
      `${path} is append-only or for exclusive use, and a save would replace it: edit it directly`,
    );
  }
  return attr;
}

export function changedMeanwhile({ path }: Source): NineError {
  return new NineError("ESTALE", `${path} has changed since the view was opened: read the view again`);
}

/**
 * Replaces a file by a rename, unless it is no longer as it was found. It keeps its owner, mode and extended attributes.
 *
 * The caller has passed `checkWritable`. The steps here have the node's rights under the caller's name: the right to write
 * a file includes neither the right to create a name beside it, nor to give the new file the old one's owner.
 */
export async function replaceSource(
  files: Server,
  source: Source,
  { attr: before, holder }: Found,
  contents: Readable,
  { user: { name: user, groups, standing, isOfWebdav }, session, tag, signal }: RequestContext,
): Promise<void> {
  const { dir, name } = source;
  const call: RequestContext = {
    user: { name: user, groups, standing: "owner", isOfWebdav },
    session,
    tag,
    signal,
  };
  const uninterrupted = { ...call, signal: new AbortController().signal };
  // A volume keeps no history of an abandoned file with such a name.
  const temporary = `.lux9-part-${crypto.getRandomValues(new Uint8Array(12)).toHex()}`;
  const what = { mode: S.IFREG | 0o600, uid: before.uid, gid: before.gid };
  const { node, handle } = await files.create!(holder, temporary, what, O.WRONLY, call);
  files.hold?.(node);
  try {
    try {
      await fill(files, node, handle, contents, call);
      const mode = (standing === "owner" ? before.mode : withoutSetid(before.mode)) & 0o7777;
      await copyAttributes(files, await files.walk(dir, name, call), { ...before, mode }, node, call);
      await files.fsync?.(node, handle, false, call);
    } finally {
      await files.close?.(node, handle, uninterrupted);
    }
    // On a volume or a host folder, nothing else runs between this look and the rename.
    await then(
      then(files.walk(dir, name, call), (now) => files.getattr(now, undefined, call)),
      (attr) => {
        if (identityOf(attr) !== identityOf(before)) throw changedMeanwhile(source);
        return files.rename!(node, holder, name, false, uninterrupted);
      },
    );
  } catch (thrown) {
    await Promise.allSettled([(async () => await files.remove!(node, uninterrupted))()]);
    throw thrown;
  } finally {
    files.drop?.(node);
  }
  await syncDirectory(files, holder, uninterrupted);
}

async function fill(
  files: Server,
  node: object,
  handle: unknown,
  contents: Readable,
  call: RequestContext,
): Promise<void> {
  let offset = 0;
  for await (const piece of piecesOf(contents)) {
    for (let done = 0; done < piece.byteLength;) {
      call.signal.throwIfAborted();
      const count = await files.write!(node, handle, offset, piece.subarray(done), call);
      if (count === 0) {
        throw new NineError("EIO", `The file server took only ${offset} of ${contents.size} bytes`);
      }
      done += count;
      offset += count;
    }
  }
}

async function copyAttributes(
  files: Server,
  from: object,
  attr: Attr,
  to: object,
  call: RequestContext,
): Promise<void> {
  const { uid, gid, mode } = attr;
  const made = await files.getattr(to, undefined, call);
  if (made.uid !== uid || made.gid !== gid) await files.setattr!(to, { uid, gid }, undefined, call);
  const list = async (node: object) => {
    const names = await ignoreErrno(["EOPNOTSUPP"], (async () => await files.listxattr!(node, call))());
    return names?.filter((name) => !name.startsWith("security.")) ?? [];
  };
  // A new file inherits its directory's default access list, which may let in more users than the source did.
  if ((await list(to)).includes(ACCESS_LIST)) await files.setxattr!(to, ACCESS_LIST, null, 0, call);
  const copy = async (name: string) =>
    await files.setxattr!(to, name, await files.getxattr!(from, name, call), 0, call);
  for (const name of await list(from)) await ignoreErrno(["EOPNOTSUPP", "EPERM", "ENODATA"], copy(name));
  await files.setattr!(to, { mode }, undefined, call);
}

/** The source is replaced by now, so a server that cannot sync a directory must not make the save look refused. */
async function syncDirectory(files: Server, dir: object, call: RequestContext): Promise<void> {
  try {
    const handle = await files.open?.(dir, O.RDONLY, call);
    try {
      await files.fsync?.(dir, handle, false, call);
    } finally {
      await files.close?.(dir, handle, call);
    }
  } catch { /* The new contents were synced before the rename. */ }
}
