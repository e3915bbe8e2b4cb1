/** The state Worker: the only writer of a volume's database and packs. */
import { CallChannel, invoke, supervised } from "../../lib/supervisor/mod.ts";
import { NineError, reasonOf, type WorkerScope } from "../../os/mod.ts";
import { c } from "../../os/libc/mod.ts";
import { realDisk, roomAt } from "../disk/mod.ts";
import { DatabaseGuard } from "../guard/mod.ts";
import { ExclusiveWork } from "./exclusive_work.ts";
import type { CollectionResult } from "./garbage_collection.ts";
import { VolumeWriter } from "./volume_writer.ts";
import { writerExchanges } from "./writer_exchanges.ts";
import { PageChecks } from "./page_checks.ts";
import { removeRejoin } from "../copies/mod.ts";
import { errorMessage } from "./error_message.ts";
import type { FromWorker, Together, ToWorker } from "../volume/mod.ts";
import type { StateCalls } from "../volume/for_worker.ts";
import { runEvictionStep } from "./eviction_steps.ts";

/** Deno types `self` as a window here. */
const scope = self as unknown as WorkerScope<ToWorker, FromWorker>;

const RETRY_MS = 500;
/** Longer than the pause between two rounds of a collection. */
const RETRY_AFTER_ROUND_MS = 3000;
const FREE_MS = 60_000;
/** After a burst of so many operations, a backup or a first sync often follows, and needs the memory. */
const BURST_OPERATIONS = 10_000;

let volume: Extract<ToWorker, { kind: "open" }>;
/** Lives as long as the Worker. */
let guard: DatabaseGuard;
let checks: PageChecks;
/** Set to check and repair the documents and tree rows when the database is next opened. */
let isMendDue = false;
/** Undefined after a failure. */
let writer: VolumeWriter | undefined;
/** The last operation that may be applied. */
let logged = 0;
let together: Together[] = [];
let isApplying = false;
/** Set from a failure to apply until the next try. */
let retry: ReturnType<typeof setTimeout> | undefined;
/** Damage that was found and not reported yet. */
let damage: string[] = [];
let whenRenewed: (() => void) | undefined;
let isClosing = false;
const exclusiveWork = new ExclusiveWork({
  post: (message) => scope.postMessage(message),
  onFailed: discardWriter,
});
const exchanges = writerExchanges({
  writer: currentWriter,
  folder: () => volume.folder,
  exclusiveWork,
  post: (message) => {
    if (message.kind === "demanded") {
      const buffers = new Set(message.passed?.flatMap((bytes) => bytes ? [bytes.buffer as ArrayBuffer] : []));
      return scope.postMessage(message, [...buffers]);
    }
    // The Worker never reads a frame again, so its buffer is transferred instead of copied.
    const payload = message.kind === "exchange" ? message.frame.payload : undefined;
    const isWhole = payload?.byteLength === payload?.buffer.byteLength;
    scope.postMessage(message, payload && isWhole ? [payload.buffer as ArrayBuffer] : []);
  },
});
const calls: StateCalls = {
  report: (question) => currentWriter().garbage.report(question),
  runEvictionStep: (step) => runEvictionStep(step, currentWriter(), exclusiveWork),
  runThinStep(step) {
    const current = currentWriter();
    const wasThin = current.thin.isOn;
    const result = current.thin.run(step);
    // Running exchanges would go on fetching large contents into the packs.
    if (current.thin.isOn && !wasThin) exchanges.end();
    return { ...result, isCheckpointDue: current.isCheckpointDue };
  },
  readChunks: (ids) => ids.map((id) => currentWriter().copy.demandStore.chunk(id)),
};
const channel = new CallChannel({
  post: (message, transfer) => scope.postMessage(message, transfer),
  async serve(call) {
    try {
      return await invoke(calls, call);
    } catch (thrown) {
      // SQLite's errors have no errno of their own.
      const { errno, message } = errorMessage(thrown);
      throw new NineError(errno, message);
    }
  },
});
/** Set while the main isolate waits for a collection and the tidying after it. */
let isCollecting = false;
/** Whether the last collection freed all that it found unused. */
let isFreed = false;
/** Whether it left rows for another round. */
let isMoreToFree = false;
let isShrinkDue = false;
/** Whether the Worker is to exit when idle, and whether it has checkpointed since that request. */
let isResting = false;
let isCheckpointed = false;
/** The last operation that was applied when memory was freed. */
let freedAt: number | undefined;

supervised();

setInterval(freeMemory, FREE_MS);

scope.onmessage = ({ data }) => {
  try {
    take(data);
  } catch (thrown) {
    scope.postMessage({ kind: "failed", ...errorMessage(thrown) });
    discardWriter();
    if (isClosing) end();
  }
};

function take(message: ToWorker): void {
  if (isResting && message.kind !== "renewed" && message.kind !== "dropped") stay();
  switch (message.kind) {
    case "open":
      volume = message;
      guard = new DatabaseGuard(realDisk(volume.folder));
      checks = new PageChecks({
        guard,
        folder: volume.folder,
        onFound: (damage) => scope.postMessage({ kind: "found", damage }),
        onChecked: () => {
          if (isResting) applySome();
        },
        isClosing: () => isClosing,
      });
      damage.push(...checks.open(message.isSuccessor));
      removeRejoin(volume.folder);
      writer = message.isWaking ? currentWriter() : open();
      logged = writer.applied;
      checks.continueLater();
      scope.postMessage({
        kind: "opened",
        needless: writer.needless,
        replayAfter: writer.replayAfter,
        applied: logged,
        damage,
      });
      damage = [];
      return;
    case "recover":
      logged = Math.max(logged, message.last);
      damage = writer!.recover(message.last);
      // No client has seen any state yet, so discard the changes instead of reporting them.
      writer!.takeChanged();
      writer!.conflicts.changes();
      scope.postMessage({ kind: "recovered", damage, left: writer!.left(), waiting: writer!.waiting() });
      damage = [];
      return;
    case "logged":
      logged = message.last;
      return applySome();
    case "together":
      together.push(message);
      return;
    case "renewed":
      return resume();
    case "collect":
      // Collect even while applying fails: it may make the room that applying needs.
      beginRound(() =>
        currentWriter().garbage.collect(message.retention, message.purged, message.protection)
      );
      // Disks also corrupt data while a node runs.
      return checks.again();
    case "call":
      return channel.receive(message);
    case "compact":
      return beginRound(() => currentWriter().evictor.compact());
    case "shrink":
      isShrinkDue = true;
      return applySome();
    case "dropped":
      return writer?.forgetDropped();
    case "forgotten":
      return endRound(message.packs);
    case "rights":
      volume = { ...volume, rights: message.rights };
      return writer?.allow(message.rights);
    case "settings":
      volume = { ...volume, ...message.settings };
      return writer?.configure(message.settings);
    case "receive":
      return exclusiveWork.add({
        merges: true,
        act(writer, last, held) {
          const refused = writer.copy.receive(message.news, last, held).map(({ reason }) => reason);
          return () => scope.postMessage({ kind: "taken", refused });
        },
        failed: (thrown) => scope.postMessage({ kind: "untaken", ...errorMessage(thrown) }),
      });
    case "exchange":
      return exchanges.frame(message);
    case "demand":
      return message.isFromFolders ? fillFromFolders(message) : exchanges.demands.add(message.id, message);
    case "pass":
      return exchanges.demands.pass(message.id, message.ids);
    case "undemand":
      return exchanges.demands.remove(message.id);
    case "exchangeRead":
      return exchanges.read(message.id, message.bytes);
    case "exchangeClosed":
      return exchanges.close(message.id);
    case "held":
      exclusiveWork.held(message);
      logged = Math.max(logged, message.last);
      return applySome();
    case "unheld":
      exclusiveWork.unheld(message);
      // The cause, such as a full disk, may last a while.
      setTimeout(() => exclusiveWork.ask(), RETRY_MS);
      return;
    case "rest":
      isResting = true;
      return applySome();
    case "close":
      logged = message.last;
      isClosing = true;
      exchanges.end();
      return whenRenewed === undefined ? applySome() : resume();
  }
}

function fillFromFolders(
  { id, descriptor, start, end, withLists }: Extract<ToWorker, { kind: "demand" }>,
): void {
  const isComplete = currentWriter().folderChunks.fill(descriptor, start, end, withLists);
  scope.postMessage({ kind: "demanded", id, unmet: isComplete ? undefined : "nowhere" });
}

/**
 * Begins a round of collection. If applying has filled the disk, the round reuses the WAL's room, and applying
 * waits: it would use up the ballast that was released for the round.
 */
function beginRound(move: () => CollectionResult): void {
  const run = (): void => {
    try {
      const moved = move();
      isMoreToFree = moved.isMore;
      scope.postMessage({ kind: "moved", ...moved });
    } finally {
      if (retry !== undefined) retryAfter(RETRY_AFTER_ROUND_MS);
    }
  };
  if (retry === undefined) return run();
  retryAfter(RETRY_AFTER_ROUND_MS);
  currentWriter().makeDurable();
  // The WAL restarts only if its reader moves on both before and after the checkpoint.
  askRenewal(() => {
    currentWriter().checkpoint();
    askRenewal(run);
  });
}

function endRound(packs: readonly number[]): void {
  // A running clone still reads the packs, so they wait for the next collection.
  isFreed = !exchanges.needsPacks && currentWriter().garbage.removePacks(packs);
  if (retry !== undefined && isMoreToFree && roomAt(volume.folder).free === 0) {
    retryAfter(RETRY_AFTER_ROUND_MS);
    return scope.postMessage({ kind: "collected", isFreed });
  }
  isCollecting = true;
  if (retry === undefined) applySome();
  else retryAfter(0);
}

/** A Worker that never rests would grow with its database, and malloc would keep each page that a burst has used. */
function freeMemory(): void {
  freedAt = writer?.applied;
  writer?.freeCache();
  c.malloc_trim(0n);
}

function resume(): void {
  const next = whenRenewed;
  whenRenewed = undefined;
  next?.();
}

function runExclusive(current: VolumeWriter): void {
  isApplying = true;
  try {
    exclusiveWork.take(current);
  } catch (thrown) {
    mend(thrown);
  }
  exclusiveWork.ask();
  setTimeout(continueWork, 0);
}

/** Runs one transaction per turn of the event loop, so that messages are handled in between. */
function applySome(): void {
  if (isApplying) return;
  if (writer && writer.applied >= logged) {
    return isClosing ? end() : exclusiveWork.isHeld ? runExclusive(writer) : tidySome(writer);
  }
  isApplying = true;
  try {
    const current = currentWriter();
    current.apply(logged, damage, together);
    const done = current.applied;
    together = together.filter(({ to }) => to > done);
    exclusiveWork.noteChanged(current);
    exclusiveWork.ask();
    current.garbage.tidy(false);
    if (current.isCheckpointDue) return afterRenewal(() => checkpoint(currentWriter()));
    postApplied(current, false);
    setTimeout(continueWork, 0);
  } catch (thrown) {
    fail(thrown);
  }
}

/** With nothing left to apply, compacts the documents and the journal, also one transaction per turn. */
function tidySome(current: VolumeWriter): void {
  isApplying = true;
  try {
    if (isShrinkDue) return afterRenewal(() => checkpoint(currentWriter(), emptyWal));
    if (current.garbage.tidy(true)) {
      if (current.isCheckpointDue) afterRenewal(() => checkpoint(currentWriter()));
      else setTimeout(continueWork, 0);
      return;
    }
    isApplying = false;
    freedAt ??= current.applied;
    if (current.applied - freedAt >= BURST_OPERATIONS) freeMemory();
    if (isCollecting) scope.postMessage({ kind: "collected", isFreed });
    isCollecting = false;
    if (isResting) rest(current);
  } catch (thrown) {
    fail(thrown);
  }
}

/** Truncates the WAL. By now the main isolate reads the newest state, which is fully checkpointed. */
function emptyWal(): void {
  try {
    currentWriter().truncateWal();
    isShrinkDue = false;
    scope.postMessage({ kind: "shrunk" });
    continueWork();
  } catch (thrown) {
    fail(thrown);
  }
}

/** Exits with the database fully checkpointed, while the main isolate keeps reading it. */
function rest(current: VolumeWriter): void {
  // The page check and exclusive jobs both lead back here when they finish.
  if (!guard.isChecked || !exclusiveWork.isIdle) return;
  isApplying = true;
  if (!isCheckpointed) {
    isCheckpointed = true;
    return afterRenewal(() => checkpoint(currentWriter()));
  }
  if (!current.truncateWal()) {
    isApplying = false;
    return stay();
  }
  current[Symbol.dispose]();
  guard[Symbol.dispose]();
  scope.postMessage({ kind: "rested" });
  scope.close();
}

function stay(): void {
  isResting = isCheckpointed = false;
  scope.postMessage({ kind: "awake" });
}

/** Reports the failure, and retries from the stored state. */
function fail(thrown: unknown): void {
  scope.postMessage({ kind: "stuck", ...errorMessage(thrown) });
  // Report the collection as done: on a full disk, the space that it freed may let the retry succeed.
  if (isCollecting) scope.postMessage({ kind: "collected", isFreed });
  isCollecting = isShrinkDue = false;
  if (isResting) stay();
  discardWriter();
  mend(thrown);
  isApplying = true;
  if (isClosing) end();
  else retryAfter(RETRY_MS);
}

function retryAfter(ms: number): void {
  clearTimeout(retry);
  retry = setTimeout(() => {
    // A round of collection still waits for the main isolate.
    if (whenRenewed !== undefined && !isClosing) return retryAfter(RETRY_MS);
    retry = undefined;
    continueWork();
  }, ms);
}

/**
 * Discards the VolumeWriter, whose caches may be wrong after a failure. The next one finds the same damage again.
 */
function discardWriter(): void {
  // The exchanges' view of this replica may be stale.
  exchanges.end();
  const failed = writer;
  writer = undefined;
  damage = [];
  failed?.[Symbol.dispose]();
}

/** Runs from a timer, where an exception would end the Worker. */
function continueWork(): void {
  isApplying = false;
  try {
    applySome();
  } catch (thrown) {
    fail(thrown);
  }
}

/**
 * Calls `next` once the main isolate has renewed its view. While the volume closes, it has no view to renew.
 */
function afterRenewal(next: () => void): void {
  postApplied(writer!, true);
  if (isClosing) next();
  else whenRenewed = next;
}

/** Like `afterRenewal`, but does not report that applying works again. */
function askRenewal(next: () => void): void {
  scope.postMessage({ kind: "renew" });
  if (isClosing) next();
  else whenRenewed = next;
}

function postApplied(of: VolumeWriter, waits: boolean): void {
  const { needless, pinned } = of;
  const lost = of.takeLost();
  const waiting = of.waiting();
  scope.postMessage({ kind: "applied", needless, pinned, waits, damage, lost, waiting });
  damage = [];
}

function checkpoint(of: VolumeWriter, next = continueWork): void {
  try {
    of.checkpoint();
    afterRenewal(() => {
      writer?.forgetDropped();
      next();
    });
  } catch (thrown) {
    fail(thrown);
  }
}

/** The current VolumeWriter, or a new one after a failure. */
function currentWriter(): VolumeWriter {
  if (writer !== undefined) return writer;
  const fresh = open();
  try {
    fresh.resume(damage);
    if (isMendDue) mendTree(fresh);
  } catch (thrown) {
    fresh[Symbol.dispose]();
    throw thrown;
  }
  return writer = fresh;
}

/** Damage beyond repair fails only the operations that touch it. */
function mendTree(of: VolumeWriter): void {
  isMendDue = false;
  try {
    of.mend(damage);
  } catch (thrown) {
    damage.push(reasonOf(thrown));
  }
}

function open(): VolumeWriter {
  return new VolumeWriter(realDisk(volume.folder), volume.folder, volume, guard);
}

/**
 * A page that was damaged since its check may have caused the failure, and documents and rows may be damaged
 * too.
 */
function mend(thrown: unknown): void {
  if (checks.mend(thrown)) isMendDue = true;
}

/** Exits even after a failure. The log has every operation that the database lacks. */
function end(): void {
  let needless = 0;
  try {
    writer?.checkpoint();
    needless = writer?.needless ?? 0;
    writer?.[Symbol.dispose]();
    guard[Symbol.dispose]();
  } catch (thrown) {
    scope.postMessage({ kind: "failed", ...errorMessage(thrown) });
  }
  scope.postMessage({ kind: "closed", needless });
  scope.close();
}
