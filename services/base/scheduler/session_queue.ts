import type { Account, GateClient, GateQueue, Job } from "../../../9p/mod.ts";
import type { Dispatcher } from "./dispatcher.ts";
import { Lane } from "./lane.ts";
import type { Share } from "./share.ts";

/** Held requests of one session. Beyond these bounds its connection is not read, so the client waits. */
export const HELD_MAX = 1024;
/** Bytes of held requests: of one user, and of all. A user who has none may always add one request. */
export const USER_BYTES_MAX = 32 * 1024 * 1024;
const ALL_BYTES_MAX = 128 * 1024 * 1024;
/** A session may always hold this much, so that a user's large writes never block that user's commands. */
const FREE_BYTES = 16 * 1024;

/**
 * The held requests of one session, in a lane for each of its users. A Tclunk waits for no limit and no turn, but only
 * for the held requests that use its fid.
 */
export class SessionQueue implements GateQueue {
  readonly #lanes = new Map<Share, Lane>();
  /** In the order in which they came. A Tclunk has no lane. */
  readonly #held = new Map<Job, Lane | undefined>();
  /** The last job in a lane that uses each fid. */
  readonly #lastUsers = new Map<number, Job>();
  /** The Tclunks that follow each job. */
  readonly #clunks = new Map<Job, Job[]>();
  #bytes = 0;

  constructor(readonly dispatcher: Dispatcher, readonly client: GateClient) {}

  get size(): number {
    return this.#held.size;
  }

  submit(job: Job): void {
    const { dispatcher } = this;
    const before = this.size === 0 ? undefined : this.#lastUsers.get(job.fids[0]);
    if (job.name === "Tclunk") return this.#clunkAfter(before, job);
    const own = job.account && dispatcher.shareOf(job.account);
    if (own?.isLimited && dispatcher.isExempt(job)) return job.start(ignore);
    const lane = before ? this.#held.get(before) : own && this.#laneOf(own);
    // It fails, as its fid does not exist.
    if (lane === undefined) return job.start(ignore);
    if (dispatcher.startsAtOnce(lane, job)) return;
    job.keep();
    this.#held.set(job, lane);
    for (const fid of job.fids) this.#lastUsers.set(fid, job);
    this.#count(lane, job, 1);
    lane.jobs.push(job);
    dispatcher.advance(lane);
  }

  /** Starts the first job of a lane by `start`, and then the Tclunks behind it. */
  startFirst(lane: Lane, start: (job: Job) => void): void {
    const job = lane.jobs.shift()!;
    const clunks = this.#forget(job, lane);
    for (const fid of job.fids) if (this.#lastUsers.get(fid) === job) this.#lastUsers.delete(fid);
    start(job);
    for (const clunk of clunks) this.#clunkAfter(undefined, clunk);
  }

  cancel(job: Job): boolean {
    if (!this.#held.has(job)) return false;
    const lane = this.#held.get(job);
    const clunks = this.#forget(job, lane);
    if (lane === undefined) {
      for (const [before, all] of this.#clunks) this.#clunks.set(before, all.filter((one) => one !== job));
      return true;
    }
    const at = lane.jobs.indexOf(job);
    const lastUser = (fid: number, jobs: Job[]) => jobs.findLast(({ fids }) => fids.includes(fid));
    lane.jobs.splice(at, 1);
    for (const fid of job.fids) {
      if (this.#lastUsers.get(fid) !== job) continue;
      const last = lastUser(fid, lane.jobs);
      if (last) this.#lastUsers.set(fid, last);
      else this.#lastUsers.delete(fid);
    }
    for (const clunk of clunks) this.#clunkAfter(lastUser(clunk.fids[0], lane.jobs.slice(0, at)), clunk);
    if (at === 0) this.dispatcher.withdraw(lane);
    return true;
  }

  clear(): void {
    for (const [job, lane] of this.#held) this.#forget(job, lane);
    this.#lastUsers.clear();
    for (const lane of this.#lanes.values()) {
      lane.jobs.length = 0;
      this.dispatcher.withdraw(lane);
    }
    this.#lanes.clear();
  }

  room(account: Account | undefined, bytes: number): Promise<void> | undefined {
    const hasRoom = this.size < HELD_MAX &&
      (bytes === 0 || this.#bytes + bytes <= FREE_BYTES || this.#fits(account, bytes));
    return hasRoom ? undefined : this.dispatcher.nextRoom();
  }

  #fits(account: Account | undefined, bytes: number): boolean {
    const { dispatcher } = this;
    // A write to a fid that a held walk will make may end in any lane.
    const shares = account ? [dispatcher.shareOf(account)] : [...this.#lanes.keys()];
    return shares.every(({ heldBytes }) =>
      heldBytes === 0 || heldBytes + bytes <= USER_BYTES_MAX && dispatcher.heldBytes + bytes <= ALL_BYTES_MAX
    );
  }

  #laneOf(share: Share): Lane {
    let lane = this.#lanes.get(share);
    if (lane === undefined) this.#lanes.set(share, lane = new Lane(share, this));
    return lane;
  }

  #clunkAfter(before: Job | undefined, clunk: Job): void {
    if (before === undefined) {
      if (this.#held.has(clunk)) this.#forget(clunk, undefined);
      return clunk.start(ignore);
    }
    if (!this.#held.has(clunk)) {
      clunk.keep();
      this.#held.set(clunk, undefined);
      this.dispatcher.held++;
    }
    this.#clunks.set(before, [...this.#clunks.get(before) ?? [], clunk]);
  }

  /** Returns the Tclunks that followed the job. */
  #forget(job: Job, lane: Lane | undefined): Job[] {
    this.#held.delete(job);
    if (lane) this.#count(lane, job, -1);
    else this.dispatcher.held--;
    const clunks = this.#clunks.get(job) ?? [];
    this.#clunks.delete(job);
    this.dispatcher.madeRoom();
    return clunks;
  }

  #count({ share }: Lane, job: Job, sign: 1 | -1): void {
    const bytes = sign * job.size;
    this.#bytes += bytes;
    share.heldBytes += bytes;
    this.dispatcher.heldBytes += bytes;
    this.dispatcher.held += sign;
  }
}

function ignore(): void {}
