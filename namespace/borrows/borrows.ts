import type { BorrowStatus, MountAnswer } from "../../9p/client_only.ts";
import { type MaybePromise, NineError, Qt, type RequestContext, then } from "../../9p/mod.ts";
import { orAborted } from "../../lib/async/or_aborted.ts";
import { locationOf } from "../aliases.ts";
import type { HeldBorrows, Use, Wait } from "../borrow_gate.ts";
import type { Namespace } from "../namespace.ts";
import { isWithin } from "../../os/mod.ts";
import { Callers } from "./callers.ts";
import { filesIn, isDevice, otherWaysTo, rootsOf } from "./extent.ts";
import { checkUnmoved, locationsOf } from "./places.ts";
import { type Access, type Borrow, BorrowTable, conflicts, isBorrow, isInStore } from "./rules.ts";
import type { Outcome, Waiter } from "./rules.ts";

/** Borrows that are held or waited for: of all users, and of each but the owner. */
const BORROWS_MAX = 1024;
const USER_BORROWS_MAX = 32;
const WAITERS_MAX = 8192;
/** The longest delay that setTimeout takes. */
const TIMER_MS_MAX = 2 ** 31 - 1;

export interface BorrowRequest extends Pick<Borrow, "kind" | "key" | "ttlMs" | "lastsMsMax"> {
  /** Absolute, without symbolic links. */
  readonly path: string;
  /** How long it waits for other borrows, and how long requests wait for it. */
  readonly waitMs: number;
  readonly othersWaitMs: number;
  /** Who the holder is, for people. */
  readonly note: string;
}

export interface BorrowWatcher {
  waiting(reason: string): void;
  held(loan: Loan): void;
  /** The last call: it was refused, or is lost. */
  ended(error: NineError): void;
}

/** A borrow from its request to its end. */
export interface Loan extends BorrowRequest, Borrow {
  readonly id: number;
  readonly user: string;
  /** The rule by which the user may borrow. */
  readonly rule: string;
  readonly watcher: BorrowWatcher;
  readonly ending: AbortController;
  /** `settling`: new requests are held back already, and changes that began earlier are waited for. */
  state: "waiting" | "settling" | "held";
  since: Date;
  files: ReadonlySet<number> | undefined;
  /** The search for `files`. */
  search: Promise<void> | "done" | undefined;
}

export interface BorrowsOptions {
  /** A request of the node's owner. */
  readonly call: RequestContext;
  /** Whether a name at the top of the tree controls the node. */
  isControl(top: string): boolean;
  /** Resolves when changes to a store have ended that do not go through the namespace and are under way. */
  settled(store: unknown): MaybePromise<void>;
}

interface Turn extends Waiter<Loan> {
  untilMs: number;
  /** Of a request for files. */
  readonly call?: RequestContext;
  go(): void;
  refuse(error: NineError): void;
}

/** The borrows of a node. It carries out the rules: holds requests back, keeps the time, and tells the holders. */
export class Borrows implements HeldBorrows {
  readonly callers: Callers;
  readonly #namespace: Namespace;
  readonly #options: BorrowsOptions;
  readonly #table = new BorrowTable<Loan, Turn>();
  readonly #loans = new Map<Loan, Turn>();
  #lastId = 0;
  #timer: { readonly id: ReturnType<typeof setTimeout>; readonly dueMs: number } | undefined;
  #unlisten: (() => void) | undefined;

  constructor(namespace: Namespace, options: BorrowsOptions) {
    this.#namespace = namespace;
    this.#options = options;
    this.callers = new Callers(namespace.events);
  }

  /** Asks for a borrow, whose fate the watcher learns. Throws if the path does not exist, or the user may not borrow it. */
  async request(request: BorrowRequest, watcher: BorrowWatcher, call: RequestContext): Promise<Loan> {
    const namespace = this.#namespace;
    const { user } = call;
    const node = await namespace.server.attach(request.path, call);
    const path = namespace.path(node);
    const backings = rootsOf(node, this.#options.isControl);
    if (backings.length === 0) {
      throw new NineError(
        "EINVAL",
        `${path} cannot be borrowed: it holds control files, computed files, snapshots or another node's files`,
      );
    }
    if (backings.some(({ mount }) => isDevice(mount)) && (user.standing !== "owner" || user.scopes)) {
      throw new NineError("EACCES", `${path} belongs to a device, which only the node's owner may borrow`);
    }
    const [rule] = await Promise.all(
      backings.map(async ({ mount, inner }) =>
        await namespace.checkBorrow(mount.node(inner), request.kind === "exclusive", call)
      ),
    );
    const reachedBy = (await Promise.all(backings.map((root) => otherWaysTo(root, call)))).flat();
    this.#checkRoom(request, call);
    const loan: Loan = {
      ...request,
      path,
      id: ++this.#lastId,
      user: user.name,
      rule,
      watcher,
      ending: new AbortController(),
      reachedBy,
      roots: backings.map(({ mount, inner }) => locationOf(mount, inner)),
      state: "waiting",
      since: new Date(),
      files: undefined,
      search: undefined,
    };
    const turn: Turn = {
      wants: loan,
      keys: this.callers.keysOf(call),
      untilMs: performance.now() + request.waitMs,
      go: () => void this.#settle(loan),
      refuse: (error) => this.#forget(loan, error),
    };
    this.#loans.set(loan, turn);
    this.#enter(turn);
    if (this.#table.queue.has(turn)) watcher.waiting(describe(this.#table.obstacle(turn)!));
    return loan;
  }

  /** Throws ESTALE if the borrow is not held. */
  renew(loan: Loan): void {
    if (this.#table.renew(loan, performance.now())) return;
    throw new NineError("ESTALE", `Borrow ${loan.id} of ${loan.path} is not held`);
  }

  /** Ends a borrow, or the wait for it. `reason` is for a holder that has not asked for this. */
  end(loan: Loan, reason = "It was given back"): void {
    const turn = this.#loans.get(loan);
    if (!turn) return;
    this.#table.leave(turn);
    this.#table.release(loan);
    this.#forget(loan, new NineError("ESTALE", reason));
    this.#advance();
  }

  /** The borrows that a user may see and end: the owner all, others their own. */
  loansOf({ user }: RequestContext): Loan[] {
    return [...this.#loans.keys()].filter((loan) =>
      !user.scopes && (user.standing === "owner" || loan.user === user.name)
    );
  }

  status(call: RequestContext): BorrowStatus[] {
    const waiting = Map.groupBy(this.#table.queue, (turn) => this.#table.obstacle(turn));
    return this.loansOf(call).map((loan) => {
      const { id, kind, path, user, note, state, since } = loan;
      return {
        id,
        kind,
        path,
        user,
        note,
        state: state === "held" ? state : "waiting",
        since: since.toISOString(),
        waiters: waiting.get(loan)?.length ?? 0,
      };
    });
  }

  /** Takes a mount's answer about its request, which may be waiting already. */
  answer(call: RequestContext, answer: MountAnswer): void {
    this.callers.answer(call, answer);
    if (answer.waits) return;
    for (const turn of this.#table.queue) {
      if (turn.call?.session === call.session && turn.call?.tag === answer.tag) turn.untilMs = 0;
    }
    this.#advance();
  }

  describeIn(store: unknown): string | undefined {
    const loan = this.#table.held.find((one) => isInStore(one, store));
    return loan && describe(loan);
  }

  opened(handle: object, call: RequestContext): void {
    this.callers.opened(handle, call);
  }

  wait(use: Use, call: RequestContext): Wait | undefined {
    // A device has many readers, and is borrowed for writing.
    if (use.kind === "read" && use.file && isDevice(use.file.mount)) return undefined;
    const access = this.#accessOf(use, call);
    // The caller need not wait.
    if (access instanceof Promise) access.catch(() => {});
    if (!(access instanceof Promise) && this.#obstacles(access, use, call).length === 0) {
      this.#passing(use, access);
      return undefined;
    }
    return async (act) => {
      const known = access instanceof Promise ? await orAborted(access, call.signal) : access;
      const obstacles = this.#obstacles(known, use, call);
      const mayWait = obstacles.length === 0 || !this.callers.isOfMount(call) ||
        await this.callers.ask(call, obstacles.some(({ kind }) => kind === "exclusive"));
      const mayMove = !use.handle &&
        this.#obstacles(known, use, call).some(({ kind }) => kind === "exclusive");
      const checked = () => {
        const check = checkUnmoved(use, known.locations, call);
        return check ? check.then(() => this.wait(use, call)?.(act) ?? act()) : act();
      };
      return await this.#inTurn(use, call, mayWait && !use.isNonblocking, known, mayMove ? checked : act);
    };
  }

  #obstacles(access: Access, { handle }: Use, call: RequestContext): Loan[] {
    return this.#table.obstacles(access, this.callers.keysOf(call, handle));
  }

  #inTurn<T>(
    use: Use,
    call: RequestContext,
    mayWait: boolean,
    access: Access,
    act: () => MaybePromise<T>,
  ): Promise<T> {
    const { signal } = call;
    signal.throwIfAborted();
    const waitsMs = this.#obstacles(access, use, call).map(({ othersWaitMs }) => othersWaitMs);
    const waitMs = mayWait && this.#table.queue.size < WAITERS_MAX ? Math.min(...waitsMs) : 0;
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    const cancel = () => this.#table.leave(turn) && reject(signal.reason);
    const turn: Turn = {
      // A holder may move the file while this request waits.
      get wants() {
        return { ...access, locations: locationsOf(use) };
      },
      call,
      keys: this.callers.keysOf(call, use.handle),
      untilMs: performance.now() + waitMs,
      go: () => {
        signal.removeEventListener("abort", cancel);
        this.#passing(use, access);
        resolve(Promise.try(act) as Promise<T>);
      },
      refuse(error) {
        signal.removeEventListener("abort", cancel);
        reject(error);
      },
    };
    signal.addEventListener("abort", cancel);
    this.#enter(turn);
    return promise;
  }

  /** A holder that changes names changes which files its borrow covers. */
  #passing({ places }: Use, access: Access): void {
    if (!places || access.kind === "read") return;
    for (const loan of this.#table.held) if (conflicts(loan, access)) loan.files = loan.search = undefined;
  }

  /** Finds out whether the file has further names, and then whether a borrow covers one, only if the answer matters. */
  #accessOf(use: Use, call: RequestContext): MaybePromise<Access> {
    const { kind, file } = use;
    const plain = { kind, locations: locationsOf(use) };
    if (!file) return plain;
    const { mount: { server, source }, inner } = file;
    const qid = server.qid(inner);
    const linked = { ...plain, linked: source.path(qid.path) };
    // Waiting borrows count too: one of them may be held before this request has its turn.
    const unsure = [...this.#loans.keys()].filter((one) => conflicts(one, linked) && !conflicts(one, plain));
    if (qid.type & Qt.DIR || unsure.length === 0 && this.#obstacles(plain, use, call).length === 0) {
      return plain;
    }
    return then(server.getattr(inner, undefined, call), ({ nlink }) => {
      if (nlink < 2) return plain;
      const searches = unsure.flatMap((loan) => loan.state === "waiting" ? [] : this.#search(loan) ?? []);
      return searches.length === 0 ? linked : Promise.all(searches).then(() => linked);
    });
  }

  /** Undefined if it has been done. After a failure the files stay unknown, which holds more back and never less. */
  #search(loan: Loan): Promise<void> | undefined {
    if (loan.search !== undefined) return loan.search === "done" ? undefined : loan.search;
    const call = { user: this.#options.call.user, signal: loan.ending.signal };
    const search: Promise<void> = this.#namespace.walkPath(loan.path, call)
      .then((node) => filesIn(rootsOf(node, this.#options.isControl), call))
      .catch(() => undefined)
      .then((files) => {
        if (loan.search === search) {
          loan.files = files;
          loan.search = "done";
        }
      });
    return loan.search = search;
  }

  #checkRoom({ key }: BorrowRequest, call: RequestContext): void {
    const all = [...this.#loans.keys()];
    if (all.some((loan) => loan.key === key)) throw new NineError("EEXIST", "Another borrow has that key");
    const isOwner = call.user.standing === "owner";
    const [count, max] = isOwner || all.length >= BORROWS_MAX - USER_BORROWS_MAX
      ? [all.length, isOwner ? BORROWS_MAX : BORROWS_MAX - USER_BORROWS_MAX]
      : [all.filter(({ user }) => user === call.user.name).length, USER_BORROWS_MAX];
    if (count >= max) throw new NineError("ENOBUFS", `${count} borrows exist; the limit is ${max}: end some`);
  }

  /** The borrow holds new requests back already. It is the holder's once the changes under way have ended. */
  async #settle(loan: Loan): Promise<void> {
    loan.state = "settling";
    const { call, settled } = this.#options;
    const isCovered = async (use: Use) => conflicts(loan, await this.#accessOf(use, call));
    const { changes } = this.#namespace.gate;
    // Only the end of each change matters here. Its own caller gets its error.
    await Promise.allSettled([
      ...loan.roots.map(async ({ store }) => await settled(store)),
      ...[...changes].map(async ([change, use]) => await isCovered(use).catch(() => true) && await change),
    ]);
    if (!this.#table.renew(loan, performance.now())) return;
    loan.state = "held";
    loan.since = new Date();
    loan.watcher.held(loan);
  }

  #forget(loan: Loan, error: NineError): void {
    this.#loans.delete(loan);
    loan.ending.abort();
    loan.watcher.ended(error);
  }

  #enter(turn: Turn): void {
    const outcome = this.#table.enter(turn, performance.now());
    if (outcome) this.#carryOut([outcome]);
    else this.#schedule(turn.untilMs);
  }

  #advance(): void {
    this.#carryOut(this.#table.advance(performance.now()));
  }

  #carryOut(outcomes: readonly Outcome<Loan, Turn>[]): void {
    this.#setEnforcing(this.#table.held.length > 0);
    for (const outcome of outcomes) {
      if (outcome.kind === "admitted") outcome.waiter.go();
      else if (outcome.kind === "expired") this.#forget(outcome.borrow, expiry(outcome.borrow, outcome.why));
      else outcome.waiter.refuse(refusal(outcome.kind, outcome.waiter, outcome.obstacle));
    }
    this.#schedule(this.#table.dueMs);
  }

  /** A timer that comes too early, as after a renewal, only sets the next one. */
  #schedule(dueMs: number): void {
    if (this.#unlisten && dueMs >= (this.#timer?.dueMs ?? Infinity)) return;
    clearTimeout(this.#timer?.id);
    this.#timer = undefined;
    if (!this.#unlisten) return;
    const id = setTimeout(() => {
      this.#timer = undefined;
      this.#advance();
    }, Math.min(Math.ceil(dueMs - performance.now()), TIMER_MS_MAX));
    this.#timer = { id, dueMs };
  }

  /** Puts this object on the path of requests, or takes it off. */
  #setEnforcing(isOn: boolean): void {
    const { gate, events } = this.#namespace;
    if (isOn === events.isBorrowed) return;
    events.isBorrowed = isOn;
    gate.borrows = isOn ? this : undefined;
    this.#unlisten?.();
    this.#unlisten = isOn ? this.#namespace.remounted.subscribe((path) => this.#remounted(path)) : undefined;
    if (isOn) events.announceBorrows();
    else this.callers.endListening();
  }

  /** The path shows other files now. The owner's change of mounts is not held back, so the holder must know. */
  #remounted(path: string): void {
    for (const loan of [...this.#loans.keys()].reverse()) {
      if (!isWithin(path, loan.path) && !isWithin(loan.path, path)) continue;
      this.end(loan, `The mounts at ${path} have changed`);
    }
  }
}

function describe({ id, kind, path, user, note, state, since }: Loan): string {
  const how = kind === "shared" ? "shared" : "exclusively";
  const who = `${user}${note === "" ? "" : ` for ${note}`} (borrow ${id}, since ${since.toISOString()})`;
  return `${path} is ${state === "waiting" ? "about to be " : ""}borrowed ${how} by ${who}`;
}

function refusal(why: "busy" | "deadlock", { wants, keys }: Turn, obstacle: Loan): NineError {
  if (why === "busy") return new NineError("EBUSY", describe(obstacle));
  const circle = keys.includes(obstacle.key)
    ? "its own holder cannot change it either"
    : "its holder waits for a borrow of this caller";
  return new NineError(isBorrow(wants) ? "EDEADLK" : "EBUSY", `${describe(obstacle)}: ${circle}`);
}

function expiry({ state, ttlMs, lastsMsMax }: Loan, why: "ttl" | "time"): NineError {
  if (state === "settling") {
    return new NineError(
      "EBUSY",
      "A change of these files began before the borrow, and has not ended in time",
    );
  }
  const reason = why === "ttl"
    ? `It was not renewed for ${ttlMs / 1000} s`
    : `Its time of ${lastsMsMax / 1000} s is over`;
  return new NineError("ETIMEDOUT", reason);
}
