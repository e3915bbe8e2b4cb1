import {
  checkCopiedLink,
  Errno,
  errnoOf,
  moveTree,
  NineError,
  O,
  pieces,
  reasonOf,
  remoteSide,
  splitPath,
  type Tree,
  writeAll,
} from "../../../9p/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { copyAttributes, timestampOf } from "./attributes.ts";
import { checkCondition, type Condition, inTurn } from "./condition.ts";
import { syncFile, syncName, syncTree } from "../../../9p/client/copy/mod.ts";
import { childPath, type FileInfo, find, stat } from "./info.ts";
import { keepRestriction } from "./keep_restriction.ts";
import { checkRegular } from "./open_file.ts";
import { isPartName, Part, type PartJournal } from "./part.ts";
import { eachChild, removeAll } from "./remove.ts";
import type { Written } from "./write.ts";

/** The condition is about the source. */
export interface TransferOptions extends Condition {
  /** Replaces what is at the target, also a whole directory. Without it that is EEXIST. */
  readonly overwrite?: boolean;
  /** Copies a directory without what is in it. */
  readonly shallow?: boolean;
}

/** Renames. Between two mounts it copies under a hidden name, and removes the source when the target is whole. */
export function move(
  tree: Tree,
  journal: PartJournal | undefined,
  from: string,
  to: string,
  options: TransferOptions,
): Promise<Written> {
  return inTurn(to, async () => {
    const source = await stat(tree, from, false);
    const old = await checkTransfer(tree, source, to, options);
    const rename = () => options.overwrite ? tree.rename(from, to) : tree.renameToFreeName(from, to);
    const renamed = replacing(tree, source, old, from, rename).then(() => true);
    if (!await ignoreErrno(["EXDEV"], renamed)) await moveAcross(tree, journal, source, to, options);
    const info = await stat(tree, to, false);
    // Many clients upload under a temporary name, and then move the file.
    if (!isAgreed(to)) await syncName(tree, to);
    return { info, created: !old };
  });
}

async function moveAcross(
  tree: Tree,
  journal: PartJournal | undefined,
  source: FileInfo,
  to: string,
  { overwrite }: TransferOptions,
): Promise<void> {
  const from = source.path;
  if (await isReadOnly(tree, source)) {
    throw new NineError("EROFS", `${from} cannot be removed, so it cannot be moved: copy it instead`);
  }
  const side = remoteSide(tree);
  await using part = await Part.beside(tree, journal, to);
  let lost = "";
  const isMoved = await moveTree(
    { side, path: from },
    { side, path: part.path },
    {
      onLost: (path, what, reason) => lost ||= `${path} would lose ${what}: ${reason}`,
      async onArrived() {
        const old = await checkTransfer(tree, source, to, { overwrite });
        await replacing(tree, source, old, part.path, () => part.commit(to));
      },
    },
  ).catch(async (thrown) => {
    if (!part.isCommitted) throw thrown;
    if (source.type === "directory") throw await setRestAside(tree, from, to, thrown);
    throw new NineError(errnoOf(thrown), `${from} was copied to ${to}, but not removed: ${reasonOf(thrown)}`);
  });
  if (!isMoved) throw new NineError("EBUSY", `Nothing was moved, since ${lost}. Copy it instead`);
}

/** Renames the remains of a directory that was moved in part. A client that tries again would replace the whole copy with them. */
async function setRestAside(tree: Tree, from: string, to: string, cause: unknown): Promise<NineError> {
  const aside = `${from}.not-moved-${crypto.randomUUID().slice(0, 8)}`;
  const rest = await tree.rename(from, aside).then(() => aside, () => from);
  return new NineError(
    errnoOf(cause),
    `${from} was copied to ${to}, but not removed completely (${reasonOf(cause)}). ` +
      `Do not repeat the move: compare the files that remain in ${rest} with their copies`,
  );
}

/** Copies under a hidden name, so that the target appears whole or not at all. */
export async function copy(
  tree: Tree,
  journal: PartJournal | undefined,
  from: string,
  to: string,
  options: TransferOptions,
): Promise<Written> {
  const source = await stat(tree, from, true);
  await checkTransfer(tree, source, to, options);
  await using part = await Part.beside(tree, journal, to);
  await copyEntry(tree, source, part.path, options.shallow);
  return await inTurn(to, async () => {
    const old = await checkTransfer(tree, source, to, options);
    await replacing(tree, source, old, part.path, () => part.commit(to));
    const info = await stat(tree, to, false);
    if (!isAgreed(to)) await (info.type === "directory" ? syncTree : syncFile)(tree, to);
    return { info, created: !old };
  });
}

/** There, fsync would wait for the voters. */
function isAgreed(path: string): boolean {
  return path.startsWith("/agreed/");
}

/** 9P has no access(2), so this tries what changes nothing. Permissions were checked by the rename that gave EXDEV. */
async function isReadOnly(tree: Tree, { path, type, etag }: FileInfo): Promise<boolean> {
  // A control file or an output.
  if (type === "file" && etag === undefined) return true;
  await using file = await tree.walk(path);
  const isRefused = (attempt: Promise<unknown>) =>
    attempt.then(() => false, (thrown) => errnoOf(thrown) === Errno.EROFS);
  // A snapshot refuses the first, whose name is taken, and a read-only disk the second.
  return await isRefused(tree.mkdir(path)) || await isRefused(file.setxattr("user.lux9.absent", null));
}

/** Returns what is at the target. */
async function checkTransfer(
  tree: Tree,
  source: FileInfo,
  to: string,
  options: TransferOptions,
): Promise<FileInfo | undefined> {
  const from = source.path;
  checkCondition(options, from, source);
  const old = await find(tree, to, false);
  if (old && !options.overwrite) throw new NineError("EEXIST", `${to} exists already`);
  // A link that replaced its own target would destroy it.
  const linked = old &&
    await ignoreErrno(["ENOENT", "ENOTDIR", "ELOOP", "EACCES"], tree.stat(from, { follow: true }));
  const isSame = from === to || linked && linked.qid.path === (await tree.stat(to)).qid.path;
  if (isSame || await holds(tree, source, to) || old && await holds(tree, old, from)) {
    throw new NineError("EINVAL", `${from} and ${to} are the same, or one is inside the other`);
  }
  return old;
}

/** Whether `path` is `dir` or inside it. It goes by qids, since links give a directory many paths. */
async function holds(tree: Tree, dir: FileInfo, path: string): Promise<boolean> {
  if (dir.type !== "directory") return false;
  const wanted = (await tree.stat(dir.path, { follow: true })).qid.path;
  if ((await ignoreErrno(["ENOENT"], tree.stat(path)))?.qid.path === wanted) return true;
  await using fids = new AsyncDisposableStack();
  let at = fids.use(await tree.walk(splitPath(path).dir, { follow: true }));
  while (at.qid.path !== wanted && at.qid.path !== tree.root.qid.path) at = fids.use(await at.walk([".."]));
  return at.qid.path === wanted;
}

/** A rename replaces only a file by a file. Anything else is set aside, and comes back if `put` fails. */
async function replacing(
  tree: Tree,
  source: FileInfo,
  old: FileInfo | undefined,
  arriving: string,
  put: () => Promise<void>,
): Promise<void> {
  if (!old) return await put();
  if (old.type !== "directory" && source.type !== "directory") {
    return await keepRestriction(tree, arriving, old, put);
  }
  // Not a hidden name: after a crash its user has to find it.
  const aside = childPath(splitPath(old.path).dir, `replaced-${crypto.randomUUID()}`);
  await tree.rename(old.path, aside);
  try {
    await put();
  } catch (thrown) {
    await tree.rename(aside, old.path).catch(() => {});
    throw thrown;
  }
  await removeAll(tree, aside);
}

/** Unlike `copyTree`, this leaves out unfinished uploads, can skip a directory's contents, and refuses the endless log. */
async function copyEntry(
  tree: Tree,
  source: FileInfo,
  to: string,
  shallow = false,
  top = source.path,
): Promise<void> {
  if (source.target !== undefined) {
    const side = remoteSide(tree);
    await checkCopiedLink({ side, path: source.path }, { side, path: to }, source.target, top);
    return await tree.symlink(source.target, to);
  }
  if (source.path === "/log/events") {
    throw new NineError("EINVAL", "/log/events has no end, so it cannot be copied");
  }
  const mode = source.mode & 0o777;
  if (source.type === "directory") {
    await tree.mkdir(to, mode | 0o700);
    if (!shallow) await copyChildren(tree, source.path, to, top);
  } else {
    await using from = await tree.open(checkRegular(source).path);
    await using file = await tree.create(to, mode | 0o200, O.WRONLY);
    let at = 0;
    for await (const piece of pieces(from, { size: source.size })) {
      await writeAll(file, at, piece);
      at += piece.length;
    }
  }
  await copyAttributes(tree, source.path, to);
  await ignoreErrno(
    ["EACCES", "EOPNOTSUPP"],
    tree.setattr(to, { mtime: timestampOf(new Date(source.modified)) }),
  );
}

function copyChildren(tree: Tree, from: string, to: string, top: string): Promise<void> {
  return eachChild(tree, from, async (name, names) => {
    // The copy of a recipe makes its output again.
    if (isPartName(name) || names.has(`${name}.fn`) && await isOutput(tree, childPath(from, name))) return;
    await copyEntry(tree, await stat(tree, childPath(from, name), false), childPath(to, name), false, top);
  });
}

/** Whether a recipe makes the file. */
export function isOutput(tree: Tree, path: string): Promise<boolean> {
  return remoteSide(tree).isComputed!(path);
}
