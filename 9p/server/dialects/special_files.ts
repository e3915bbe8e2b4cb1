/**
 * Files that 9P2000 cannot describe: pipes, sockets, devices, and links that are not followed. They would look like regular
 * files on which `grep -r` hangs and `cp -r` fails, so listings leave them out. A walk still finds them, to remove or rename them.
 *
 * Nothing removes them implicitly, since the server cannot tell `rm -r` from the second half of `mv`. Instead they are listed
 * where they stand in the way of a removal. `rm -r` then takes them, whereas `mv` fails to open them and keeps its source.
 */
import { evictOldest } from "../../../lib/evict_oldest.ts";
import { Errno, errnoOf } from "../../../os/mod.ts";
import { S, type U64 } from "../../qid.ts";
import type { Session } from "../session.ts";
import type { Name } from "./links.ts";

/** How long a removal affects the listings of its session. */
const REMEMBERED_MS = 60_000;
const REMOVALS_MAX = 4096;

/** When the session removed a name, or failed to empty a directory. The name is "" for the latter. */
const removals = new WeakMap<Session, Map<string, number>>();

/** Whether a file of this mode is neither a regular file nor a directory. */
export function isSpecial(mode: number): boolean {
  const type = mode & S.IFMT;
  return type !== 0 && type !== S.IFREG && type !== S.IFDIR;
}

/** Whether a special file in `dir` is listed after all. `missing` is the name at which a dangling link ends. */
export function isInTheWay(session: Session, dir: U64, missing?: Name): boolean {
  return isRecent(session, { dir, name: "" }) || missing !== undefined && isRecent(session, missing);
}

/** Notes a Tremove of 9P2000 that is about to run: `rm -r` may reach a link only after its target. */
export function noteRemoval(session: Session, node: unknown): void {
  const { server } = session;
  note(session, { dir: server.qid(server.parent(node)).path, name: server.name(node) });
}

export function noteFailedRemoval(session: Session, node: unknown, thrown: unknown): void {
  if (errnoOf(thrown) === Errno.ENOTEMPTY) note(session, { dir: session.server.qid(node).path, name: "" });
}

function note(session: Session, { dir, name }: Name): void {
  const table = removals.getOrInsertComputed(session, () => new Map());
  evictOldest(table.set(`${dir}/${name}`, performance.now()), REMOVALS_MAX);
}

function isRecent(session: Session, { dir, name }: Name): boolean {
  return performance.now() - (removals.get(session)?.get(`${dir}/${name}`) ?? -Infinity) < REMEMBERED_MS;
}
