import { Serial } from "../../../lib/async/serial.ts";
import { NineError } from "../../../os/mod.ts";
import type { S3 } from "./s3.ts";
import { packState, type State } from "../store/mod.ts";
import { type Found, readState } from "./state.ts";
import { limitStateVersions } from "./versions.ts";

const LEASE_MS = 60_000;
const RELEASE_MS = 5000;

/**
 * A writer's turn at one volume. The lease only saves wasted uploads. Safety comes from the compare-and-swap: a node that takes
 * the lease changes the object that a commit must find unchanged.
 */
export class Lease {
  state: State;
  #etag: string | undefined;
  /** Of the writes that may have taken effect although they failed. */
  readonly #nonces = new Set<string>();
  readonly #turn = new Serial();
  #timer: ReturnType<typeof setInterval> | undefined;

  private constructor(readonly s3: S3, readonly folder: string, found: Found, readonly signal: AbortSignal) {
    this.state = found.state ?? { nonce: "", writer: "", untilMs: 0, head: new Uint8Array() };
    this.#etag = found.etag;
  }

  /** Throws EBUSY while another home has it. This home's own lease is left from a crash. */
  static async take(s3: S3, folder: string, found: Found, signal: AbortSignal): Promise<Lease> {
    const lease = new Lease(s3, folder, found, signal);
    const { writer, isSingleWriter } = s3.settings;
    const leftMs = lease.state.untilMs - s3.nowMs;
    const isHeld = lease.state.writer !== writer && leftMs > 0 && leftMs < 2 * LEASE_MS;
    if (isHeld || !await lease.#swap({ writer, isSingleWriter }, signal)) {
      throw new NineError("EBUSY", "Another node or command is using the vault");
    }
    // The next change reports a lease that is lost.
    lease.#timer = setInterval(() => lease.change({}).catch(() => {}), LEASE_MS / 3);
    return lease;
  }

  /** Also renews the lease. Throws EAGAIN if another writer has taken it. */
  async change(changes: Partial<State>): Promise<void> {
    if (await this.#swap(changes, this.signal)) return;
    clearInterval(this.#timer);
    throw new NineError(
      "EAGAIN",
      "Another node took its turn at the vault meanwhile, so this one starts again",
    );
  }

  /** Stops renewing it. */
  async abandon(): Promise<void> {
    clearInterval(this.#timer);
    await this.#turn.idle;
  }

  /** Never throws: a lease ends by itself. */
  async release(): Promise<void> {
    await this.abandon();
    await this.#swap({ untilMs: 0 }, AbortSignal.timeout(RELEASE_MS)).catch(() => {});
  }

  #swap(changes: Partial<State>, signal: AbortSignal): Promise<boolean> {
    const { s3, folder } = this;
    const { isSingleWriter } = s3.settings;
    return this.#turn.run(async () => {
      // A release has little time.
      if (changes.untilMs !== 0) await limitStateVersions(s3, folder, signal);
      const nonce = crypto.randomUUID();
      // Without conditions, this still catches all but a close race.
      if (
        isSingleWriter && (await s3.get(`${folder}/state`, signal))?.etag !== this.#etag &&
        !await this.#adopt(signal)
      ) return false;
      this.#nonces.add(nonce);
      while (this.state.nonce !== nonce) {
        const state = { ...this.state, untilMs: s3.nowMs + LEASE_MS, ...changes, nonce };
        const condition = this.#etag === undefined
          ? { "if-none-match": "*" as const }
          : { "if-match": this.#etag };
        const etag = await s3.put(
          `${folder}/state`,
          packState(state),
          signal,
          isSingleWriter ? undefined : condition,
        );
        if (etag !== undefined) {
          this.state = state;
          this.#etag = etag;
        } else if (!await this.#adopt(signal)) return false;
      }
      this.#nonces.clear();
      return true;
    });
  }

  /** Goes on from the bucket's state if this lease wrote it. */
  async #adopt(signal: AbortSignal): Promise<boolean> {
    const { state, etag, isDamaged } = await readState(this.s3, this.folder, signal);
    if (isDamaged || !state || !this.#nonces.delete(state.nonce)) return false;
    this.state = state;
    this.#etag = etag;
    return true;
  }
}
