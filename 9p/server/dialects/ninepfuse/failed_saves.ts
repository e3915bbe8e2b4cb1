/**
 * When vim cannot rename a file to its backup, it copies the file, removes it, and creates it anew. If that save fails, vim
 * removes the file again and copies the backup back. 9pfuse rejects that last open itself, because it has O_NOFOLLOW. So the
 * second removal would end the old file, which a server such as /policies has just brought back. It is refused, once.
 */
import { evictOldest } from "../../../../lib/evict_oldest.ts";
import { Errno, errnoOf, NineError } from "../../../../os/mod.ts";
import type { Fid } from "../../fid.ts";
import type { Session } from "../../session.ts";

/** Each step of a save follows the previous one within this time. */
const STEP_MS = 10_000;
const NAMES_MAX = 256;

interface Step {
  readonly kind: "removed" | "failed";
  readonly atMs: number;
}

/** The last step at each name, by `placeOf`. */
const steps = new WeakMap<Session, Map<string, Step>>();
/** The open files that were created in place of a removed one. */
const replacements = new WeakSet<Fid>();

function placeOf({ server }: Session, { named }: Fid): string {
  return `${server.qid(server.parent(named)).path}/${server.name(named)}`;
}

function note(session: Session, place: string, kind: Step["kind"]): void {
  const table = steps.getOrInsertComputed(session, () => new Map());
  table.delete(place);
  evictOldest(table.set(place, { kind, atMs: performance.now() }), NAMES_MAX);
}

function take(session: Session, place: string): Step["kind"] | undefined {
  const step = steps.get(session)?.get(place);
  steps.get(session)?.delete(place);
  return step && performance.now() - step.atMs < STEP_MS ? step.kind : undefined;
}

/** To be called before each removal. Throws EBUSY for the first one after a failed save. */
export function checkNoFailedSave(session: Session, fid: Fid): void {
  const place = placeOf(session, fid);
  if (take(session, place) !== "failed") return note(session, place, "removed");
  throw new NineError("EBUSY", "A save of this file has just failed: to remove the file, try again");
}

/** To be called when a file was created. */
export function watchSave(session: Session, fid: Fid | undefined): void {
  if (fid && take(session, placeOf(session, fid)) === "removed") replacements.add(fid);
}

/** Runs an fsync or a write, and notes its failure. A write that fails on a full disk leaves a part, which must stay removable. */
export function noteSaving<T>(session: Session, fid: Fid, step: "fsync" | "write", save: () => T): T {
  if (!replacements.has(fid)) return save();
  const fail = (thrown: unknown): never => {
    if (step === "fsync" || errnoOf(thrown) === Errno.EFBIG) note(session, placeOf(session, fid), "failed");
    throw thrown;
  };
  try {
    const result = save();
    return result instanceof Promise ? result.catch(fail) as T : result;
  } catch (thrown) {
    return fail(thrown);
  }
}
