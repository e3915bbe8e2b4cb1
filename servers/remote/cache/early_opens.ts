import { type Attr, type Entry, Errno, errnoOf, O, type RequestContext, type U64 } from "../../../9p/mod.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import type { Dentry } from "../dentry.ts";
import type { Handle } from "../handle.ts";
import type { OpenFiles } from "../open_files.ts";
import type { Answers } from "./kept_answers.ts";
import { isRecent, TRUST_MS } from "./leases.ts";
import { isDirectory, type Lookups } from "./lookups.ts";
import { allowsStale } from "./stale_sessions.ts";

/** Opens that the other node has yet to answer. A further open waits for its own answer. */
export const PENDING_MAX = 128;

/** A file or directory that was opened from kept answers, before the other node has answered the real open. */
export class EarlyOpen {
  /** The entries of the listing that is under way, unless the real handle lists. */
  listing: readonly Entry[] | undefined;
  mayHaveLocks = false;
  /** The file turned out to have been removed or replaced before it was opened. */
  hadLostName = false;
  /** The path at which it was opened. */
  readonly path: readonly string[];
  /** Where the last read of the kept bytes ended. Undefined once this mount has written to the file. */
  readUpTo: number | undefined;

  /** The answers and attributes were right at `confirmedMs`. */
  constructor(
    readonly dentry: Dentry,
    readonly real: Promise<Handle>,
    readonly answers: Answers,
    readonly attr: Attr,
    readonly confirmedMs: number | undefined,
  ) {
    this.path = dentry.path() ?? [];
  }
}

/**
 * Answers an open for reading from kept answers, for a mount with `--allow-stale`. The open is still sent, so that the other node
 * checks and audits it. Its handle takes over as soon as the lease ends or cannot be trusted.
 */
export class EarlyOpens {
  readonly #open = new Set<EarlyOpen>();
  /** Each promise resolves when the real open is answered, and `onDoubt` has finished. */
  readonly #pending = new Map<EarlyOpen, Promise<unknown>>();

  /**
   * `onDoubt` is called if the answer to the real open does not confirm the kept answers. `isMoved`: a directory on the way had lost
   * its name, so the program may have meant another file. Otherwise `onConfirmed` is called.
   */
  constructor(
    readonly lookups: Lookups,
    readonly files: OpenFiles,
    readonly onDoubt: (early: EarlyOpen, isMoved: boolean, call: RequestContext) => Promise<void>,
    readonly onConfirmed: (early: EarlyOpen) => void,
  ) {}

  /** Undefined if the client has to wait for the other node. */
  open(dentry: Dentry, flags: number, call: RequestContext): EarlyOpen | undefined {
    const { lookups, files } = this;
    const isPlainRead = (flags & (O.ACCMODE | O.TRUNC)) === O.RDONLY;
    if (!isPlainRead || !allowsStale(call) || this.#pending.size >= PENDING_MAX) return undefined;
    const answers = lookups.keptAnswers(dentry, call);
    const file = lookups.cached(dentry, call);
    if (!file || !answers?.bytes && !answers?.entries) return undefined;
    const leases = lookups.leasesOf()!;
    const { user } = call;
    // The client's signal ends with its request.
    const lasting = { user, signal: files.link.closing };
    const checkNames = lookups.beginCheck(lookups.remembered.leadingTo(dentry).filter(isDirectory), lasting);
    const real = lookups.openSame(dentry, flags, lasting)
      .then(({ life, file }) => files.opened({ life, file, place: dentry, flags, user }));
    const early = new EarlyOpen(dentry, real, answers, leases.attrOf(file)!, leases.confirmedMs);
    dentry.qid = { ...file.qid };
    this.#open.add(early);
    const isConfirmed = real.then(
      (handle) => handle.file.qid.version === file.qid.version && leases.files.has(file.lease),
      // After a refusal, the next read waits for the real handle, and reports the reason.
      () => void leases.answers.forget(file.lease),
    );
    const checked = isConfirmed.then(async (is) => {
      // A file keeps its fid and its lease when its directory is moved. A check that fails confirms nothing.
      const isMoved = await checkNames().then(() => false, () => true);
      if (isMoved || !is) await this.onDoubt(early, isMoved, lasting);
      else this.onConfirmed(early);
    });
    this.#pending.set(early, checked.finally(() => this.#pending.delete(early)));
    return early;
  }

  has(dentry: Dentry): boolean {
    return this.#open.values().some((early) => early.dentry === dentry);
  }

  /**
   * The unanswered opens at, below and above these dentries, which a change of their names or modes must not overtake. Paths count
   * too, since another directory may have taken the path of an open.
   */
  pendingAround(...dentries: (Dentry | undefined)[]): Promise<unknown>[] {
    const isWithin = (top: Dentry | undefined, at: Dentry | undefined): boolean =>
      at !== undefined && (at === top || isWithin(top, at.parent));
    if (this.#pending.size === 0) return [];
    const paths = dentries.map((one) => one?.path());
    return [...this.#pending]
      .filter(([{ dentry, path }]) =>
        dentries.some((one) => isWithin(one, dentry) || isWithin(dentry, one)) ||
        paths.some((one) => one?.every((name, at) => at >= path.length || name === path[at]))
      )
      .map(([, checked]) => checked);
  }

  /** The mount is changing the file, so its readers must not finish with the kept bytes. */
  noteChange(dentry: Dentry): void {
    for (const early of this.#open) if (early.dentry === dentry) early.readUpTo = undefined;
  }

  /**
   * Whether a read should go on with the kept bytes although their lease has ended. 9pfuse reads a page at a time, and would
   * otherwise join the start of the old version to the rest of the new one.
   */
  continuesKept({ readUpTo, confirmedMs }: EarlyOpen, offset: number, call: RequestContext): boolean {
    const is9pfuse = allowsStale(call) && call.session.is9pfuse;
    return is9pfuse && offset > 0 && offset === readUpTo &&
      isRecent(this.lookups.clock, confirmedMs, TRUST_MS);
  }

  /** Whether the file is known to be as it was opened. */
  isCurrent({ dentry, answers }: EarlyOpen, call: RequestContext): boolean {
    return this.lookups.keptAnswers(dentry, call) === answers;
  }

  /**
   * Waits for the real handle. Undefined if the file was removed or replaced before the open reached it: its reader may then
   * finish with the kept answers. That lasts only for their second, since a withdrawn export also looks like a missing file.
   */
  async handleOf({ real, confirmedMs }: EarlyOpen, call: RequestContext): Promise<Handle | undefined> {
    try {
      return await orAborted(real, call.signal);
    } catch (thrown) {
      if (errnoOf(thrown) === Errno.ESTALE && isRecent(this.lookups.clock, confirmedMs, TRUST_MS)) return;
      throw thrown;
    }
  }

  /** Up to `max` entries after the cookie. Undefined if the real handle has to list. */
  list(
    early: EarlyOpen,
    cookie: U64,
    max: number,
    withAttr: boolean,
    call: RequestContext,
  ): Entry[] | undefined {
    const { lookups } = this;
    const cached = ({ name }: Entry) => lookups.cachedChild(early.dentry, name, call);
    if (cookie === 0) {
      const entries = lookups.keptAnswers(early.dentry, call)?.entries;
      // One listing fetches all missing attributes in a single round trip.
      early.listing = !withAttr || entries?.every(cached) ? entries : undefined;
    }
    // A listing stays with the entries that it began with, since their cookies may mean nothing to another handle.
    const { listing } = early;
    const at = cookie === 0 ? 0 : (listing?.findIndex((entry) => entry.cookie === cookie) ?? -1) + 1;
    if (!listing || at === 0 && cookie !== 0) return undefined;
    return listing.slice(at, at + Math.max(1, max)).map((entry) => {
      const file = cached(entry);
      const attr = withAttr && file ? lookups.leasesOf()!.attrOf(file) : undefined;
      return { ...entry, qid: { ...(file ?? entry).qid }, attr };
    });
  }

  /** Nothing is lost if the close of a reader fails, so nobody waits for it. Its locks are released before it returns. */
  close(early: EarlyOpen): Promise<void> | undefined {
    const { files } = this;
    this.#open.delete(early);
    const close = (handle: Handle) => files.close(handle, files.link.closing);
    const closing = early.real.then(close);
    if (early.mayHaveLocks) return closing;
    Promise.allSettled([closing]);
  }
}
