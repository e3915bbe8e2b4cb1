import { IgnoredBelow } from "./ignored_below.ts";
import { Leftovers } from "./leftovers.ts";
import {
  type BackOff,
  backOffMs,
  Errno,
  type ErrorKind,
  errorKindOf,
  NineError,
} from "../../../../os/mod.ts";
import type { BusyDatabase } from "./busy_databases.ts";
import { BusyFiles } from "./busy_files.ts";
import { split } from "../entry.ts";
import type { Damage, Notes, Side } from "../types.ts";
import { Look, type Marks } from "./marks.ts";
import { mergePointGaps, type PointGap } from "../../../../lib/stages/mod.ts";

/** Why a path is not in sync. */
export type Item =
  /** To be tried again. Without a reason it is not worth showing yet. */
  | {
    readonly kind: "retry";
    readonly dueMs: number;
    readonly tries: number;
    readonly sinceMs: number;
    readonly reason?: string;
    readonly isHarmless?: boolean;
    /** It waits for a long job, or for its contents. */
    readonly isUnfinished?: boolean;
    /** Its contents have not reached the volume yet. */
    readonly isAwaited?: boolean;
    readonly lacksContents?: boolean;
    /** It waits for a program to pause. */
    readonly hasWriter?: boolean;
    /** The file changed while it was being read. */
    readonly isSpoilt?: boolean;
    readonly errorKind?: ErrorKind;
    readonly isFailure?: boolean;
    readonly question?: Question;
  }
  /** Looked at again when it changes. */
  | {
    readonly kind: "skipped" | "unsynced";
    readonly reason: string;
    readonly isFailure?: boolean;
    readonly isMount?: boolean;
    readonly isSpecial?: boolean;
    /** Only the folder lacks a change, so a backup has no gap. */
    readonly isIncoming?: boolean;
    readonly damage?: Damage;
    readonly question?: Question;
  }
  | Deletion;

/** The changes other than deletions that only the user can allow, in the order in which they are asked about. */
const QUESTIONS = [
  "replace database",
  "send ignored",
  "replace unreadable",
  "accept rules",
  "accept damage",
  "send deleted",
] as const;
export type Question = typeof QUESTIONS[number];

export interface Deletion {
  readonly kind: "deletion";
  /** The side that still has the files. */
  readonly side: Side;
  readonly files: number;
  readonly sinceMs: number;
  /** A program has cleaned up after itself. Such a deletion is neither counted nor held. */
  readonly isRoutine: boolean;
}

const RETRY: BackOff = { firstMs: 25, lastMs: 15_000 };
/** Usually the trace of a program that is working in the folder. */
const RACES: readonly number[] = [
  Errno.ESTALE,
  Errno.ENOENT,
  Errno.EEXIST,
  Errno.ENOTDIR,
  Errno.ELOOP,
  Errno.EAGAIN,
];
const QUIET_TRIES = 6;
/** A change that is put off for longer has failed. A file that is only being written is sent before that. */
const PUT_OFF_MS_MAX = 40_000;
/** The arrival of a file is reported, so this retry is only a safeguard. */
const AWAITED_MS = 10_000;
const SHOWN_MAX = 100;

/** The folder's file system cannot hold a name. It is skipped, which is no failure. */
export class UnfitName extends NineError {
  constructor(why: string) {
    super("EINVAL", `This file system cannot hold the name: ${why}`);
  }
}

/** A file cannot be copied into the folder, because the volume cannot get its contents. */
export class LackingContents extends NineError {
  constructor(reason: string) {
    super("EIO", reason);
  }
}

/** A change waits for `lux9 folder confirm`. */
export class Unconfirmed extends NineError {
  constructor(readonly question: Question, reason: string) {
    super("EBUSY", reason);
  }
}

/** A long job for the path has not ended yet. */
export class Unfinished extends NineError {
  constructor() {
    super("EAGAIN", "It is being copied");
  }
}

/** The paths of a folder that are not in sync. It is not stored: the scan at a start finds them again. */
export class Backlog {
  /** The paths whose item stands for a database with its journals. */
  readonly databases = new Set<string>();
  /** The files that the user has allowed to be replaced. That holds until their waiting change is made. */
  readonly released = new Set<string>();
  /** The damaged files that the user has asked to repair. That holds for one repair, whether it succeeds or not. */
  readonly repairing = new Set<string>();
  /** The old files that the user has asked to delete. That holds for one pass. */
  readonly discarding = new Set<string>();
  /** The directories into which a first copy is putting files. */
  readonly filling = new Set<string>();
  readonly busy = new BusyFiles();
  readonly busyDatabases = new Map<string, BusyDatabase>();
  readonly leftovers = new Leftovers();
  readonly ignoredBelow = new IgnoredBelow();
  readonly #items = new Map<string, Item>();
  /** The items that the running pass is looking at again. */
  readonly #reviewed = new Map<string, Item>();

  /** Takes out the items that a pass is going to decide anew, or that are due, and marks their paths. */
  begin(marks: Marks, isDue: (path: string, item: Item) => boolean): void {
    for (const [path, item] of this.#items) if (isDue(path, item)) marks.add(path, Look.ALL);
    for (const [path, item] of this.#items) if (marks.covers(path)) this.#reviewed.set(path, item);
    for (const [path, { kind }] of this.#reviewed) {
      this.#items.delete(path);
      marks.add(path, kind === "skipped" ? Look.TREE : Look.ALL);
    }
    this.leftovers.begin(marks);
  }

  end(): void {
    this.leftovers.end();
    this.discarding.clear();
    if (!this.#items.values().some((item) => item.kind === "retry" && item.isUnfinished)) {
      this.filling.clear();
    }
    for (const path of this.databases) if (!this.#items.has(path)) this.databases.delete(path);
    for (const path of this.released) if (!this.#items.has(path)) this.released.delete(path);
    for (const path of this.repairing) if (!this.isRetried(path)) this.repairing.delete(path);
    for (const path of this.busyDatabases.keys()) if (!this.isRetried(path)) this.busyDatabases.delete(path);
    this.busy.keepOnly((path) => this.isRetried(path));
    this.#reviewed.clear();
  }

  failed(path: string, error: NineError): void {
    const { errno, message } = error;
    const question = error instanceof Unconfirmed ? error.question : undefined;
    // Unreadable contents are tried again, since they may come back before the user answers.
    if (question !== undefined && question !== "replace unreadable") {
      // As with an ignore rule, a file that stays out is no failure of the sync.
      this.#items.set(path, {
        kind: "skipped",
        reason: message,
        question,
        isFailure: question === "replace database",
      });
      return;
    }
    const { tries, sinceMs } = this.#retried(path);
    const isRace = RACES.includes(errno);
    const dueMs = performance.now() + Math.max(isRace ? 0 : 1000, backOffMs(RETRY, tries));
    const reason = isRace && tries <= QUIET_TRIES ? undefined : message;
    const isFailure = reason !== undefined && !(error instanceof UnfitName);
    const lacksContents = error instanceof LackingContents;
    this.#items.set(path, {
      kind: "retry",
      dueMs,
      tries,
      sinceMs,
      reason,
      isFailure,
      question,
      lacksContents,
      isSpoilt: errno === Errno.ESTALE,
      errorKind: errorKindOf(error),
    });
  }

  /** Whether a path has failed with an error of this kind. */
  hasFailure(kind: ErrorKind): boolean {
    return this.#all().values().some((item) => item.kind === "retry" && item.errorKind === kind);
  }

  /** The file has been read, but too soon after a write for its stamp to show the next one. Its wait begins anew. */
  readAgain(path: string, ms: number): void {
    this.awaitWriter(path, { ms, sinceMs: performance.now(), reason: undefined, isFailure: false });
  }

  /** Looks at a busy file again after a time. The volume lacks its writes since `sinceMs`. */
  awaitWriter(
    path: string,
    { ms, sinceMs, reason, isFailure }: { ms: number; sinceMs: number; reason?: string; isFailure: boolean },
  ): void {
    const dueMs = performance.now() + ms;
    this.#items.set(path, {
      kind: "retry",
      dueMs,
      tries: 0,
      sinceMs,
      reason,
      hasWriter: true,
      isHarmless: !isFailure,
      isFailure,
    });
  }

  /** Defined if the running pass looks at a path that was put off. `wasCopying`: it was being read at that time. */
  earlierTry(path: string): { sinceMs: number; wasCopying: boolean; spoiltTries: number } | undefined {
    const item = this.#reviewed.get(path);
    if (item?.kind !== "retry") return undefined;
    return {
      sinceMs: item.sinceMs,
      wasCopying: item.isSpoilt === true || item.isUnfinished === true,
      spoiltTries: item.isSpoilt ? item.tries : 0,
    };
  }

  /** Looks at the path again after a time. */
  postpone(path: string, ms: number, reason?: string): void {
    const dueMs = performance.now() + ms;
    const { tries, sinceMs } = this.#retried(path);
    const isFailure = tries > QUIET_TRIES && this.waitedMs(path) > PUT_OFF_MS_MAX;
    if (isFailure) reason ??= "It keeps changing";
    this.#items.set(path, {
      kind: "retry",
      dueMs,
      tries,
      sinceMs,
      reason,
      isHarmless: !isFailure,
      isFailure,
    });
  }

  /** Unlike `postpone`, this never becomes a failure. An earlier failure stays listed. */
  unfinished(path: string): void {
    const before = this.#reviewed.get(path);
    const nowMs = performance.now();
    const kept = before?.kind === "retry" ? before : { tries: 0, sinceMs: nowMs };
    // Thousands of large files may wait for their turn.
    const dueMs = nowMs + 1000 + 10 * this.#items.size;
    this.#items.set(path, { ...kept, kind: "retry", dueMs, isUnfinished: true });
  }

  /** The file's contents are on their way, which ends an earlier failure to get them. */
  awaited(path: string): void {
    this.filling.add(split(path)[0]);
    const { sinceMs } = this.#retried(path);
    const dueMs = performance.now() + AWAITED_MS + 10 * this.#items.size;
    this.#items.set(path, { kind: "retry", dueMs, tries: 0, sinceMs, isUnfinished: true, isAwaited: true });
  }

  isRetried(path: string): boolean {
    return this.#items.get(path)?.kind === "retry";
  }

  /** For how long the path has been put off. */
  waitedMs(path: string): number {
    return performance.now() - this.#retried(path).sinceMs;
  }

  #retried(path: string): { tries: number; sinceMs: number } {
    const before = this.#reviewed.get(path);
    return before?.kind === "retry"
      ? { tries: before.tries + 1, sinceMs: before.sinceMs }
      : { tries: 1, sinceMs: performance.now() };
  }

  note(
    path: string,
    kind: "skipped" | "unsynced",
    reason: string,
    { isFailure = false, isMount = false, isSpecial = false, isIncoming = false } = {},
  ): void {
    this.#items.set(path, { kind, reason, isFailure, isMount, isSpecial, isIncoming });
  }

  /** `repairError` says why a repair has failed. */
  damaged(path: string, damage: Damage, repairError?: string): void {
    const sentences = ["It is damaged: its contents changed although no program wrote to it"];
    if (damage === "edited") sentences.push("It was edited since, and that edit is not synced");
    if (repairError !== undefined) sentences.push(`The repair found no good copy. ${repairError}`);
    const reason = sentences.join(". ");
    this.#items.set(path, { kind: "skipped", reason, isFailure: true, question: "accept damage", damage });
  }

  damagedPaths(): string[] {
    return [...this.#all()].flatMap(([path, item]) => "damage" in item ? [path] : []);
  }

  deleted(path: string, side: Side, files: number, isRoutine: boolean): void {
    const before = this.#reviewed.get(path) ?? this.#items.get(path);
    const sinceMs = before?.kind === "deletion" ? before.sinceMs : performance.now();
    this.#items.set(path, { kind: "deletion", side, files, sinceMs, isRoutine });
  }

  /** Drops the item of a path that has been renamed, or is decided in passing. */
  resolved(path: string): void {
    if (this.#items.get(path)?.kind === "deletion") this.#items.delete(path);
  }

  /** Drops this question about a path, which is being decided anew. */
  withdraw(path: string, question: Question): void {
    if (this.questionAt(path) === question) this.#items.delete(path);
  }

  /** Drops the problems of a path that is ignored now. Only a directory that was synced can have some below it. */
  ignored(path: string, wasSyncedDirectory: boolean): void {
    const below = wasSyncedDirectory
      ? this.pathsOf("skipped").filter((one) => one.startsWith(`${path}/`))
      : [];
    for (const one of [path, ...below]) if (this.#items.get(one)?.kind === "skipped") this.#items.delete(one);
  }

  /** The deletions that wait, without those below a directory that is among them. */
  deletions(side: Side): Map<string, Deletion> {
    const found = new Map<string, Deletion>();
    const all = this.#all();
    for (const [path, item] of all) {
      if (item.kind !== "deletion" || item.side !== side) continue;
      let above = split(path)[0];
      while (above !== "" && all.get(above)?.kind !== "deletion") above = split(above)[0];
      if (above === "") found.set(path, item);
    }
    return found;
  }

  retries(): { readonly path: string; readonly reason?: string; readonly isUnfinished?: boolean }[] {
    return [...this.#items].flatMap(([path, item]) => item.kind === "retry" ? [{ path, ...item }] : []);
  }

  pathsOf(kind: Item["kind"]): string[] {
    return [...this.#items].flatMap(([path, item]) => item.kind === kind ? [path] : []);
  }

  /** When the next retry is due. With `isQuiet`, only those count that are not shown as problems. */
  dueMs(isQuiet = false): number {
    return this.#items.values().reduce(
      (first, item) =>
        item.kind === "retry" && !(isQuiet && item.reason) ? Math.min(first, item.dueMs) : first,
      Infinity,
    );
  }

  /** The number of failed paths, and since when the oldest change waits that is not listed as a problem. */
  tally(): { failures: number; sinceMs: number } {
    const failures = this.#all().values().reduce(
      (sum, item) => sum + Number("isFailure" in item && item.isFailure === true),
      0,
    );
    let sinceMs = Infinity;
    for (const item of this.#all().values()) {
      // Beside a failure, a change that was put off may be waiting for the failed one.
      if (
        item.kind === "deletion" ||
        item.kind === "retry" && (item.isHarmless && failures === 0 || !item.reason || item.isUnfinished)
      ) {
        sinceMs = Math.min(sinceMs, item.sinceMs);
      }
    }
    return { failures, sinceMs };
  }

  /** The question for which a change of this path waits. */
  questionAt(path: string): Question | undefined {
    const item = this.#items.get(path) ?? this.#reviewed.get(path);
    return item && "question" in item ? item.question : undefined;
  }

  /** The paths that the next confirmation is about. One answer must not allow changes of another kind unseen. */
  unconfirmed(): { question: Question; paths: string[]; reason?: string } | undefined {
    for (const question of QUESTIONS) {
      const asking = this.#all().entries().filter(([, item]) =>
        "question" in item && item.question === question
      );
      const paths = Array.from(asking, ([path]) => path);
      const first = this.#all().get(paths[0]);
      if (first && "reason" in first) return { question, paths, reason: first.reason };
    }
  }

  /** The first paths at which other file systems are skipped. */
  mounts(): string[] {
    return this.#all().entries().filter(([, item]) => "isMount" in item && item.isMount).take(SHOWN_MAX).map((
      [path],
    ) => path).toArray();
  }

  /** The first files of which the backup has unfinished copies. Undefined if there are none. */
  unfinishedCopies(): string[] | undefined {
    const paths = [...this.busy.unfinished].sort().slice(0, SHOWN_MAX);
    return paths.length > 0 ? paths : undefined;
  }

  /** The number of devices, fifos and sockets. */
  specialFiles(): number {
    return this.#all().values().reduce(
      (sum, item) => sum + Number(item.kind === "unsynced" && item.isSpecial),
      0,
    );
  }

  notes(list: "problems" | "unsynced"): Notes {
    const first = [];
    let count = 0;
    for (const [path, item] of this.#all()) {
      if (item.kind === "deletion" || item.reason === undefined) continue;
      const isHarmless = item.kind === "retry" ? item.isHarmless : item.kind === "unsynced";
      if (list !== (isHarmless ? "unsynced" : "problems")) continue;
      if (count++ >= SHOWN_MAX) continue;
      const lacksContents = item.kind === "retry" && item.lacksContents;
      first.push({ path: path || ".", reason: item.reason, ...lacksContents && { lacksContents } });
    }
    return { count, first };
  }

  /** The paths that the volume does not have as the folder has them. */
  gaps(holdsDeletions: boolean): PointGap[] {
    return mergePointGaps(
      this.#all().entries().flatMap(([path, item]) => {
        const kind = gapKindOf(item, holdsDeletions);
        return kind ? [{ kind, count: 1, paths: [path] }] : [];
      }),
    );
  }

  get items(): ReadonlyMap<string, Item> {
    return this.#all();
  }

  #all(): ReadonlyMap<string, Item> {
    return this.#reviewed.size === 0 ? this.#items : new Map([...this.#reviewed, ...this.#items]);
  }

  clear(): void {
    this.#items.clear();
    this.#reviewed.clear();
  }
}

function gapKindOf(item: Item, holdsDeletions: boolean): PointGap["kind"] | undefined {
  if (item.kind === "deletion") {
    return holdsDeletions && item.side === "tree" && !item.isRoutine ? "held" : undefined;
  }
  // The volume has the good version of a damaged file.
  if ("damage" in item) return item.damage === "edited" ? "held" : undefined;
  // The other questions are about changes on their way into the folder.
  if (item.question) {
    return ["send ignored", "send deleted", "replace unreadable"].includes(item.question)
      ? "held"
      : undefined;
  }
  if (item.kind === "skipped" && item.isIncoming) return undefined;
  if (item.isFailure) return "unreadable";
  if (item.kind === "retry") {
    return item.isUnfinished || item.isHarmless && item.reason ? "unfinished" : undefined;
  }
  if (item.isSpecial) return "special";
  return item.kind === "skipped" ? "skipped" : undefined;
}
