/**
 * The kernel behind 9pfuse keeps names and attributes for a second, and cannot be told that a file has changed elsewhere.
 * `mv` would copy only the old length, and `>>` would write at the old end. So there is one rule: **an open succeeds only
 * once the kernel has no outdated attributes of the file that has the path now.** From then on, the inode describes that file.
 *
 * A reader waits for the rest of the second. That would not help a writer, since the kernel appends without asking. A writer
 * gets ESTALE, upon which the kernel looks the name up again and repeats the open. It does so only once, which would not be
 * enough for the readers of a file that keeps changing.
 */
import { recover } from "../../../../lib/async/maybe_promise.ts";
import { pause } from "../../../../lib/async/pause.ts";
import { evictOldest } from "../../../../lib/evict_oldest.ts";
import { Errno, errnoOf, NineError } from "../../../../os/mod.ts";
import { looksStored } from "../../../looks_computed.ts";
import { canWrite, O, Qt, type U64 } from "../../../qid.ts";
import { type Fid, isDirectory } from "../../fid.ts";
import { type Attr, type MaybePromise, then } from "../../file_server.ts";
import type { Session, SessionRequest } from "../../session.ts";
import { watchAppends } from "./appends.ts";
import { measuredLength } from "./generated_files.ts";
import { inodes, KernelInode } from "./kernel_inode.ts";

/** The new file may be replaced too. */
const ATTEMPTS_MAX = 5;
const FILES_MAX = 1024;
/** The time that the kernel may take to look a path up again, also over a slow link. */
const RETRY_MS = 3000;

/** By qid.path. After a Tcreate, 9pfuse walks to the new name, and uses that fid for the same inode without a Tstat. */
const created = new WeakMap<Session, Map<U64, KernelInode>>();
/** By folder and name: when an open was last refused. Several programs may be about to repeat theirs. */
const refused = new WeakMap<Session, Map<string, number>>();

function isCached(session: Session, fid: Fid): boolean {
  return !isDirectory(session.server.qid(fid.node));
}

function keyOf({ server }: Session, dir: unknown, name: string): string {
  return `${server.qid(dir).path}/${name}`;
}

/** An error upon which the kernel looks the name up again and repeats its open. */
function retry(session: Session, dir: unknown, name: string, reason: string): NineError {
  const table = refused.getOrInsertComputed(session, () => new Map());
  evictOldest(table.set(keyOf(session, dir, name), performance.now()), FILES_MAX);
  return new NineError("ESTALE", reason);
}

function inodeOf(session: Session, { node }: Fid): KernelInode {
  const { server } = session;
  const file = server.qid(node).path;
  const inode = created.get(session)?.get(file) ?? new KernelInode();
  created.get(session)?.delete(file);
  const refusedMs = refused.get(session)?.get(keyOf(session, server.parent(node), server.name(node)));
  inode.followsRefusal = refusedMs !== undefined && performance.now() - refusedMs < RETRY_MS;
  return inode;
}

/**
 * 9pfuse makes a new inode for each lookup of a folder, so the kernel lets two programs create one name at once. 9pfuse also
 * drops O_EXCL. So the loser gets ESTALE: the kernel then finds the file, and opens it or reports EEXIST, as the program asked.
 */
export function createOrRetry<T>(
  session: Session,
  dir: unknown,
  name: string,
  create: () => MaybePromise<T>,
): MaybePromise<T> {
  if (!looksStored(session.server.qid(dir))) return create();
  return recover(create, (thrown) => {
    throw errnoOf(thrown) === Errno.EEXIST
      ? retry(session, dir, name, "Another program has just created the file: open it again")
      : thrown;
  });
}

/** Gives a walk's new fid its inode. `original` is the fid that it is a clone of. */
export function noteWalked(session: Session, fid: Fid, original: Fid | undefined): void {
  if (!isCached(session, fid)) return;
  const inode = (original && inodes.get(original)) ?? inodeOf(session, fid);
  inodes.set(fid, inode);
  inode.name ??= session.server.name(fid.node);
}

export function noteCreated(session: Session, number: number): void {
  const fid = session.fids.get(number);
  if (!fid || !isCached(session, fid)) return;
  const inode = new KernelInode();
  noteOpened(session, number, inode);
  const table = created.getOrInsertComputed(session, () => new Map());
  evictOldest(table.set(session.server.qid(fid.node).path, inode), FILES_MAX);
}

function noteOpened(session: Session, number: number, inode: KernelInode): Fid | undefined {
  const fid = session.fids.get(number);
  if (fid) {
    inodes.set(fid, inode);
    watchAppends(fid);
  }
  inode.opens = [...inode.opens.filter((one) => one !== number && isOpenOn(session, one, inode)), number]
    .slice(-FILES_MAX);
  return fid;
}

function isOpenOn(session: Session, number: number, inode: KernelInode): boolean {
  const fid = session.fids.get(number);
  return fid !== undefined && inodes.get(fid) === inode && fid.isOpen;
}

/** Opens the file that has the fid's path now: by `open` if that is still the fid's file, and otherwise by `openOther`. */
export function openToRead<T>(
  number: number,
  fid: Fid,
  request: SessionRequest,
  open: () => MaybePromise<T>,
  openOther: (node: unknown) => MaybePromise<T>,
): MaybePromise<T> {
  const inode = inodes.get(fid);
  if (!inode) return open();
  request.needsSameFile = true;
  const openIfCurrent = () => then(checkNotReplaced(fid, request), open);
  const opening = then(
    checkNotMovedAway(inode, fid, request),
    () => orReplacement(fid, request, openIfCurrent, openOther),
  );
  return then(opening, (reply) => {
    const opened = noteOpened(request.session, number, inode);
    return then(opened && waitIfOutdated(inode, opened, request), () => reply);
  });
}

function waitIfOutdated(
  inode: KernelInode,
  { node, handle }: Fid,
  request: SessionRequest,
): MaybePromise<void> {
  const { server } = request.session;
  const qid = server.qid(node);
  const isStored = looksStored(qid);
  // Programs read a file without a length to its end.
  if (inode.leftMs <= 0 || !isStored && (inode.size === 0 || inode.lacksLength)) return;
  request.needsLength = true;
  // The file is open already, so its first read reports any error.
  return then(
    recover<Attr | undefined>(() => server.getattr(node, handle, request), () => undefined),
    (attr) => {
      const isCurrent = attr === undefined || (isStored ? inode.matches(attr) : inode.size === attr.size);
      if (!isCurrent && inode.leftMs > 0) return pause(inode.leftMs);
    },
  );
}

export function openToWrite<T>(
  number: number,
  fid: Fid,
  flags: number,
  request: SessionRequest,
  open: () => MaybePromise<T>,
): MaybePromise<T> {
  const inode = inodes.get(fid);
  if (!inode) return open();
  const openIfCurrent = () => {
    const checked = then(
      checkNotReplaced(fid, request),
      () => flags & O.TRUNC ? undefined : checkLength(inode, fid, request),
    );
    return then(checked, open);
  };
  // Below /n, a cache may answer the checks, so that only the open finds out.
  const openOrLookUp = () =>
    recover(openIfCurrent, (thrown) => {
      // After a new lookup, `>` and `>>` create the file.
      throw errnoOf(thrown) === Errno.ENOENT && looksStored(request.session.server.qid(fid.node))
        ? new NineError("ESTALE", "Another client has just removed the file")
        : thrown;
    });
  return then(then(checkNotMovedAway(inode, fid, request), openOrLookUp), (reply) => {
    noteOpened(request.session, number, inode);
    return reply;
  });
}

function checkLength(inode: KernelInode, { node }: Fid, request: SessionRequest): MaybePromise<void> {
  const { session } = request;
  const qid = session.server.qid(node);
  if (inode.size === undefined || !looksStored(qid) || qid.type & Qt.APPEND) return;
  // The repeated open has a new inode, whose length is no older than the system call.
  if (inode.followsRefusal && inode.opens.length === 0) return;
  return then(session.server.getattr(node, undefined, request), ({ size }) => {
    if (size === inode.size) return;
    const reason = "Another client has just changed the file's length: try again in a second";
    throw retry(session, session.server.parent(node), session.server.name(node), reason);
  });
}

/** The attributes of the file that is open on the fid's inode, or else of the file that an open would give. */
export function statInode(
  fid: Fid,
  request: SessionRequest,
  stat: () => MaybePromise<Attr>,
): MaybePromise<Attr> {
  const inode = inodes.get(fid);
  if (!inode) return stat();
  return then(fid.isOpen ? stat() : statByName(inode, fid, request, stat), (attr) => {
    inode.lacksLength = attr.size === 0 && attr.qid.version === 0;
    if (inode.lacksLength) attr.size = measuredLength(request.session, inode);
    inode.sent(attr);
    return attr;
  });
}

function statByName(
  inode: KernelInode,
  fid: Fid,
  request: SessionRequest,
  stat: () => MaybePromise<Attr>,
): MaybePromise<Attr> {
  const { session } = request;
  const lastOpen = () =>
    session.fids.get(inode.opens.findLast((number) => isOpenOn(session, number, inode)) ?? -1);
  const open = lastOpen();
  if (!open) {
    return recover(
      () => orReplacement(fid, request, stat, (node) => session.server.getattr(node, undefined, request)),
      (thrown) => then(checkNotMovedAway(inode, fid, request), () => Promise.reject(thrown)),
    );
  }
  const statOpen = () => session.server.getattr(open.node, open.handle, request);
  // A reader of a generated file, such as a document, keeps the contents that it has opened.
  const hasOwnContents = session.server.qid(open.node).version === 0 && open.use.kind === "open" &&
    !canWrite(open.use.flags);
  // A served folder finds a file that has lost its name only by its handle.
  const ask = open.node !== fid.node || hasOwnContents
    ? statOpen
    : () => recover(stat, (thrown) => lastOpen() === open ? statOpen() : Promise.reject(thrown));
  // The file may be closed meanwhile.
  return recover(
    ask,
    (thrown) => lastOpen() === open ? Promise.reject(thrown) : statByName(inode, fid, request, stat),
  );
}

/** Runs `act`. If the fid's file has gone, runs `again` with the file that now has its path. Use it only for reading. */
function orReplacement<T>(
  fid: Fid,
  request: SessionRequest,
  act: () => MaybePromise<T>,
  again: (node: unknown) => MaybePromise<T>,
): MaybePromise<T> {
  const { session } = request;
  return recover(act, async (thrown) => {
    for (let attempts = 0; attempts < ATTEMPTS_MAX && errnoOf(thrown) === Errno.ESTALE; attempts++) {
      try {
        const node = await walkAgain(session, fid, fid.node, request);
        if (session.server.qid(node).type !== session.server.qid(fid.node).type) break;
        return await again(node);
      } catch (next) {
        thrown = next;
      }
    }
    throw thrown;
  });
}

/**
 * Throws if 9pfuse is about to open a stored file that has lost its name. Nobody would ever see the bytes written to it,
 * and `mv` would copy the old file and then remove the new one.
 */
function checkNotReplaced({ node, root }: Fid, request: SessionRequest): MaybePromise<void> {
  const { server } = request.session;
  if (node === root || !looksStored(server.qid(node))) return;
  // The walk may be answered from a cache, and an append would then go to the old file's length in the new file.
  request.needsSameFile = true;
  return then(server.walk(server.parent(node), server.name(node), request), (found) => {
    if (server.qid(found).path === server.qid(node).path) return;
    throw new NineError("ESTALE", "Another client has just replaced the file: try again in a second");
  });
}

/**
 * Throws, once, if the file was renamed and another has taken its name, as when vim saves. 9pfuse makes a new inode for each
 * lookup of a folder, and the kernel applies a rename to only one of them. In the others, the old name still leads to this file.
 */
function checkNotMovedAway(
  inode: KernelInode,
  { node, root }: Fid,
  request: SessionRequest,
): MaybePromise<void> {
  const { server } = request.session;
  const { name } = inode;
  if (name === undefined || node === root || name === server.name(node)) return;
  return then(
    recover<unknown>(() => server.walk(server.parent(node), name, request), () => undefined),
    (found) => {
      if (found === undefined || server.qid(found).path === server.qid(node).path) return;
      inode.name = server.name(node);
      throw new NineError(
        "ESTALE",
        "The file was just renamed, and another has its name: try again in a second",
      );
    },
  );
}

async function walkAgain(
  session: Session,
  fid: Fid,
  node: unknown,
  request: SessionRequest,
): Promise<unknown> {
  const { server } = session;
  const parent = server.parent(node);
  if (node === fid.root || parent === node) return node;
  return await server.walk(await walkAgain(session, fid, parent, request), server.name(node), request);
}
