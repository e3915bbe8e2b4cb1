/**
 * 9P2000 renames only within a folder, so `mv` to another folder copies a file and then removes it. That would silently turn a
 * symbolic link into a copy of its target, and lose all that a program later writes to a file that it has open. So the first
 * removal of such a file fails if it has been copied, and a second one works.
 *
 * A file counts as copied if its session creates another right after opening it, while it is still open.
 */
import { evictOldest } from "../../../lib/evict_oldest.ts";
import { NineError } from "../../../os/mod.ts";
import { canWrite } from "../../qid.ts";
import type { Fid } from "../fid.ts";
import type { Session } from "../session.ts";
import { isLink } from "./links.ts";

const COPIED_MAX = 4096;

interface Copies {
  /** The session's last opened file, if a copy cannot take its place. */
  opened?: { readonly number: number; readonly fid: Fid };
  readonly copied: Map<string, true>;
}

const sessions = new WeakMap<Session, Copies>();

export function noteOpening(session: Session, number: number, fid: Fid, flags: number): void {
  const isAtRisk = fid.link !== undefined || !canWrite(flags) && isBeingWritten(session, fid);
  const copies = isAtRisk
    ? sessions.getOrInsertComputed(session, () => ({ copied: new Map() }))
    : sessions.get(session);
  if (copies) copies.opened = isAtRisk ? { number, fid } : undefined;
}

export function noteNewFile(session: Session): void {
  const copies = sessions.get(session);
  if (!copies?.opened) return;
  const { number, fid } = copies.opened;
  copies.opened = undefined;
  if (session.fids.get(number) === fid) evictOldest(copies.copied.set(keyOf(session, fid), true), COPIED_MAX);
}

/** Throws EBUSY, once, if the fid stands for a copied link, or for a copied file that is still open for writing. */
export function checkNotCopied(session: Session, fid: Fid): void {
  if (!sessions.get(session)?.copied.delete(keyOf(session, fid))) return;
  // `mv` of a folder may have removed the target already, so that the fid is that of the link itself.
  if (isLink(session, fid.named)) {
    throw new NineError(
      "EBUSY",
      "This is a symbolic link, and its copy is a regular file. Use lux9 mv to move it as a link, or remove it again",
    );
  }
  if (isBeingWritten(session, fid)) {
    throw new NineError(
      "EBUSY",
      "A program has this file open for writing, and its copy would miss the later writes. Use lux9 mv to move it, " +
        "or remove it again",
    );
  }
}

function isBeingWritten({ ninePFuse }: Session, fid: Fid): boolean {
  return ninePFuse?.isBeingWritten(fid) ?? false;
}

function keyOf({ server }: Session, { named }: Fid): string {
  return `${server.qid(server.parent(named)).path}/${server.name(named)}`;
}
