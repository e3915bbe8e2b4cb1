import { type Attr, type Entry, Errno, errnoOf, O, type RequestContext, type U64 } from "../../../9p/mod.ts";
import { orAborted } from "../../../lib/async/or_aborted.ts";
import type { Dentry } from "../dentry.ts";
import type { Handle } from "../handle.ts";
import type { OpenFiles } from "../open_files.ts";
import type { Answers } from "./kept_answers.ts";
import { isRecent, TRUST_MS } from "./leases.ts";
import type { Lookups } from "./lookups.ts";
import { allowsStale } from "./stale_sessions.ts";

/** Opens that the other node has yet to answer. A further open waits for its own answer. */
export const PENDING_MAX = 128;

/** A file or directory that was opened from kept answers, before the other node has answered the real open. */
export class EarlyOpen {
  /** The entries of the listing that is under way, unless the real handle lists. */
  listing: readonly Entry[] | undefined;
  mayHaveLocks = false;

  /** The answers and attributes were right at `confirmedMs`. */
  constructor(
    readonly dentry: Dentry,
    readonly real: Promise<Handle>,
    readonly answers: Answers,
    readonly attr: Attr,
    readonly confirmedMs: number | undefined,
  ) {}
}

/**
 * Answers a repeated open for reading at once, for a mount with `--allow-stale`. The open is still sent, so that the other node
 * checks and audits it. Its handle takes over as soon as the lease ends or cannot be trusted.
 */
export class EarlyOpens {
  readonly #open = new Set<EarlyOpen>();
  readonly #pending = new Set<EarlyOpen>();

  constructor(readonly lookups: Lookups, readonly files: OpenFiles) {}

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
    const real = lookups.openSame(dentry, flags, { user, signal: files.link.closing })
      .then(({ life, file }) => files.opened({ life, file, place: dentry, flags, user }));
    const early = new EarlyOpen(dentry, real, answers, leases.attrOf(file)!, leases.confirmedMs);
    dentry.qid = { ...file.qid };
    this.#open.add(early);
    this.#pending.add(early);
    // After a refusal, the next read waits for the real handle, and reports the reason.
    real.catch(() => leases.answers.forget(file.lease)).then(() => this.#pending.delete(early));
    return early;
  }

  has(dentry: Dentry): boolean {
    return this.#open.values().some((early) => early.dentry === dentry);
  }

  /** The real opens at or below these dentries, which a change of their names or modes must not overtake. */
  pendingBelow(...dentries: (Dentry | undefined)[]): Promise<Handle>[] {
    const isBelow = (at: Dentry | undefined): boolean =>
      at !== undefined && (dentries.includes(at) || isBelow(at.parent));
    return [...this.#pending].filter(({ dentry }) => isBelow(dentry)).map(({ real }) => real);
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
