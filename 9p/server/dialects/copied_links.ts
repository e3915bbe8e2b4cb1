/**
 * 9P2000 renames only within a folder, so `mv` to another folder copies a file and then removes it. That would silently turn a
 * symbolic link into a copy of its target. So the first removal of a link that has been copied fails, and a second one works.
 * A link counts as copied if its session creates a file right after opening the link, while the link is still open.
 */
import { evictOldest } from "../../../lib/evict_oldest.ts";
import { NineError } from "../../../os/mod.ts";
import type { Fid } from "../fid.ts";
import type { Session } from "../session.ts";
import { isLink } from "./links.ts";

const COPIED_MAX = 4096;

interface Links {
  /** The session's last opened file, if that is a link. */
  opened?: { readonly number: number; readonly fid: Fid };
  readonly copied: Map<string, true>;
}

const sessions = new WeakMap<Session, Links>();

export function noteOpening(session: Session, number: number, fid: Fid): void {
  const links = fid.link === undefined
    ? sessions.get(session)
    : sessions.getOrInsertComputed(session, () => ({ copied: new Map() }));
  if (links) links.opened = fid.link === undefined ? undefined : { number, fid };
}

export function noteNewFile(session: Session): void {
  const links = sessions.get(session);
  if (!links?.opened) return;
  const { number, fid } = links.opened;
  links.opened = undefined;
  if (session.fids.get(number) === fid) evictOldest(links.copied.set(keyOf(session, fid), true), COPIED_MAX);
}

/** Throws EBUSY, once, if the fid stands for a link that has been copied. */
export function checkNotCopied(session: Session, fid: Fid): void {
  // `mv` of a folder may have removed the target already, so that the fid is that of the link itself.
  if (!isLink(session, fid.named) || !sessions.get(session)?.copied.delete(keyOf(session, fid))) return;
  throw new NineError(
    "EBUSY",
    "This is a symbolic link, and its copy is a regular file. Use lux9 mv to move it as a link, or remove it again",
  );
}

function keyOf({ server }: Session, { named }: Fid): string {
  return `${server.qid(server.parent(named)).path}/${server.name(named)}`;
}
