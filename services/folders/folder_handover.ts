/**
 * A folder's part in passing a lock on. Unlike `flushFolder`, these wait only for certain changes, so that an unrelated file
 * holds up no lock.
 */
import { within } from "../../lib/async/pause.ts";
import { awaitStage, type Clock, STALL_MS } from "../../lib/stages/mod.ts";
import { realClock } from "../../lib/time/real_clock.ts";
import { isWithin } from "../../os/mod.ts";
import { factsOf, type KnownFolder } from "./folder_stage.ts";
import type { CommandRun, UnsyncedPath, UnsyncedQuery } from "./sync/mod.ts";

const LOOK_MS = { first: 5, last: 250 };
const HELD_MS = 5000;

/** By folder: the paths whose changes have been noticed and not copied. */
export type PendingPaths = ReadonlyMap<string, readonly string[]>;

/** The changes that a volume's folders must send: those between two times of day. `pending` is from the first. */
export interface SentChanges extends Pick<CommandRun, "sinceMs" | "endMs"> {
  readonly pending: PendingPaths | undefined;
}

/** The changes of a volume that its folders must show. */
export interface AwaitedChanges {
  /** Their paths from the volume's root. It is called only if a folder is behind. */
  paths(): Promise<{ readonly known: readonly string[]; readonly hasUnknown: boolean }>;
  /** Is told what the wait is for. */
  onWait(text: string): void;
}

/** Waits until the volume has what was changed in the folder while a command ran. Returns why it has not. */
export async function awaitSent(
  known: KnownFolder,
  command: CommandRun,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { running, direction, folder } = known;
  if (running === undefined || direction === "receive-only") return undefined;
  const clock = realClock(signal);
  // A write through a mapping, or through a hard link from outside, has no inotify event, and any file can get one.
  // A Worker that has ended is reported by the wait below, and its successor scans.
  let scanning: Promise<unknown> | undefined = running.scan({ withTree: false }).catch(() => {})
    .then(() => scanning = undefined);
  const trouble = await awaitLooked(known, {
    nowMs: () => clock.nowMs(),
    sleep: async (ms) => void await Promise.race([clock.sleep(ms), ...scanning ? [scanning] : []]),
  });
  if (trouble === "missing") return undefined;
  if (trouble) return `${folder}: ${trouble}`;
  return await awaitCopied(known, (awaitedMs) => ({ side: "folder", command, awaitedMs }), clock);
}

/** Waits until the folder shows these changes. `top` is its path in the volume, if that is known. Returns why it does not. */
export async function awaitReceived(
  known: KnownFolder,
  top: string | undefined,
  { paths, onWait }: AwaitedChanges,
  signal: AbortSignal,
): Promise<string | undefined> {
  const { running, direction, folder, failure } = known;
  if (direction === "send-only" || running === undefined && failure === undefined) return undefined;
  const clock = realClock(signal);
  onWait(folder);
  // The next pass lets a held deletion go if it takes only this lock's own files. A Worker that has ended is reported below.
  if ((await factsOf(known)).state === "held") await within(HELD_MS, running!.settled().catch(() => {}));
  const trouble = failure ?? await awaitLooked(known, clock);
  // No command can read an old file from a disk that is unplugged.
  if (trouble === "missing") return undefined;
  if (!trouble && await running!.findUnsynced({ side: "tree" }) === undefined) return undefined;
  const { known: all, hasUnknown } = await paths();
  const inside = top === undefined ? [] : pathsBelow(top, all);
  const mayHaveMore = hasUnknown || top === undefined;
  if (trouble) return inside.length > 0 || mayHaveMore ? `${folder}: ${trouble}` : undefined;
  // Where the paths are not known, a file that is stuck is no evidence that it is one of them.
  if (mayHaveMore) await awaitCopied(known, (awaitedMs) => ({ side: "tree", awaitedMs }), clock, onWait);
  return await awaitCopied(known, () => ({ side: "tree", paths: inside }), clock, onWait);
}

function pathsBelow(top: string, paths: readonly string[]): string[] {
  return paths.flatMap((path) => {
    if (isWithin(top, path)) return [""];
    return path.startsWith(`${top}/`) ? [path.slice(top.length + 1)] : [];
  });
}

/** Waits until the engine has looked at all that it has noticed. Returns `missing`, or why it has not. */
async function awaitLooked(known: KnownFolder, clock: Clock): Promise<string | undefined> {
  let facts = await factsOf(known);
  async function look() {
    const { state, nowMs, lookedMs, steps } = facts = await factsOf(known);
    if (state === "missing" || known.running!.isBlocked) return "gone";
    // The engine tries again after a failure, and its Worker may still be starting.
    return nowMs === undefined || state === "failing"
      ? undefined
      : { taken: nowMs, passed: lookedMs!, steps };
  }
  // A pass can leave work for the next one, as after a rename.
  for (let pass = 0; pass < 2 && (facts.state !== "synced" || facts.lookedMs !== facts.nowMs); pass++) {
    if (await awaitStage(look, clock)) continue;
    return facts.state === "missing" ? "missing" : facts.reason ?? "It has stopped making progress";
  }
}

/** Waits until the folder has copied the changes that the query asks about. Returns why it has not. */
async function awaitCopied(
  known: KnownFolder,
  queryAt: (awaitedMs: number) => UnsyncedQuery,
  clock: Clock,
  onWait?: (text: string) => void,
): Promise<string | undefined> {
  let facts = await factsOf(known);
  const awaitedMs = facts.nowMs;
  const query = queryAt(awaitedMs ?? Infinity);
  let movedMs = clock.nowMs();
  let mayHaveLeftWork = false;
  for (let restMs = LOOK_MS.first;; restMs = Math.min(2 * restMs, LOOK_MS.last)) {
    const found = await known.running!.findUnsynced(query);
    const { steps } = facts;
    facts = await factsOf(known, awaitedMs);
    if (found === undefined) {
      // A pass that fails forgets what was not copied.
      if (facts.state === "failing") return `${known.folder}: ${facts.reason}`;
      if (!mayHaveLeftWork) return undefined;
      // A deletion can free a name for the next pass, as when a directory takes the place of a file.
      const trouble = await awaitLooked(known, clock);
      if (trouble) return trouble === "missing" ? undefined : `${known.folder}: ${trouble}`;
      mayHaveLeftWork = false;
      continue;
    }
    mayHaveLeftWork = true;
    const text = textOf(known.folder, found);
    if (found.isCopying && facts.steps !== steps) movedMs = clock.nowMs();
    if (found.isStuck || clock.nowMs() - movedMs > STALL_MS) return text;
    onWait?.(text);
    await clock.sleep(restMs);
  }
}

function textOf(folder: string, { path, reason }: UnsyncedPath): string {
  return `${folder}${path && `/${path}`}${reason ? `: ${reason}` : ""}`;
}
