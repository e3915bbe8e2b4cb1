/**
 * Mounts of 9P2000 and 9P2000.u ask for the length of an open file by another fid, and the kernel
 * puts the next append there. A server that keeps
 * writes in a draft would give the old length, and the append would leave a gap. So such a Tstat goes by the writer's handle.
 */
import { evictOldest } from "../../../lib/evict_oldest.ts";
import { canWrite, type U64 } from "../../qid.ts";
import type { Fid } from "../fid.ts";
import type { Attr, MaybePromise, RequestContext } from "../file_server.ts";
import type { Session } from "../session.ts";

const FILES_MAX = 1024;
/** By qid.path: the number of the fid that was last opened for writing. It may have been clunked since. */
const writers = new WeakMap<Session, Map<U64, number>>();

export function noteWriter(session: Session, node: unknown, number: number): void {
  const numbers = writers.getOrInsertComputed(session, () => new Map());
  evictOldest(numbers, FILES_MAX);
  numbers.set(session.server.qid(node).path, number);
}

export function statAsWritten(session: Session, fid: Fid, call: RequestContext): MaybePromise<Attr> {
  const { server } = session;
  const plain = () => server.getattr(fid.node, fid.handle, call);
  const number = fid.isOpen ? undefined : writers.get(session)?.get(server.qid(fid.node).path);
  const writer = number === undefined ? undefined : session.fids.get(number);
  if (writer?.use.kind !== "open" || !canWrite(writer.use.flags)) return plain();
  if (writer.node !== fid.node || writer.user !== fid.user) return plain();
  const attr = server.getattr(writer.node, writer.handle, call);
  // The writer may close its file meanwhile.
  return attr instanceof Promise ? attr.catch(plain) : attr;
}
