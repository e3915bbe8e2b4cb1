import { statSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { Subscribers } from "../../os/mod.ts";
import { keepLeaseEnd } from "../../mesh/home/mod.ts";
import { Errno, errnoOf, reasonOf } from "../../os/mod.ts";
import { homeOf } from "../base/home.ts";
import { warn } from "../base/output.ts";
import type { ConnectOptions } from "../base/connect.ts";
import { askAnew, isPassing, isWaitingForVoters } from "./ask_anew.ts";
import { uptimeMs } from "../base/held_command/mod.ts";

const RETRY_MS = 250;

/** A lock or claim that this process has taken. It renews itself every quarter of its ttl, also across a restart of the node. */
export class HeldLease {
  readonly #stop = new AbortController();
  /** When the last request left that became final. The voters started to count later. -Infinity once the lease is gone. */
  sentMs: number;
  /** Why the last renewal failed. */
  trouble = "no answer from the voters";
  /** `sentMs` has changed. */
  readonly changed = new Subscribers();
  /** The end of the lease has to wait for the node. */
  readonly waiting = new Subscribers();

  constructor(
    readonly connectOptions: ConnectOptions,
    readonly lease: { readonly name: string; readonly holder: string },
    readonly ttlMs: number,
    sentMs: number,
  ) {
    this.sentMs = sentMs;
    // It rejects when `release` aborts it. Failed renewals show in `trouble` and `age`.
    this.#renew().catch(() => {});
  }

  /** How much of the ttl has passed: at 1 the voters may give the lease to another. */
  get age(): number {
    return (uptimeMs() - this.sentMs) / this.ttlMs;
  }

  /**
   * `code` is how a job ended. Without one a claim is given back. For a node that does not answer the end is left in its home.
   * Where that cannot be done, it is tried again for `timeoutMs`. Says what is not recorded, and never throws.
   */
  async release(timeoutMs: number, code?: number): Promise<void> {
    this.stopRenewing();
    const end = { ...this.lease, code };
    const endMs = uptimeMs() + timeoutMs;
    const what = `The end of ${end.name.replace(/^once\//, "job ").replace(/^lock\//, "lock ")}`;
    for (let isFirst = true;; isFirst = false) {
      try {
        await askAnew(this.connectOptions, { kind: "release", ...end });
        return;
      } catch (thrown) {
        const reason = reasonOf(thrown);
        // The first try may have arrived.
        if (errnoOf(thrown) === Errno.ESTALE) {
          return isFirst ? warn(`${what} is not recorded: ${reason}`) : undefined;
        }
        if (isWaitingForVoters(thrown)) {
          return warn(`${what} is recorded when the voters are back: ${reason}`);
        }
        if (await this.leaveInHome(code)) return warn(`${what} is recorded when the node is back: ${reason}`);
        if (!isPassing(thrown) || uptimeMs() >= endMs) return warn(`${what} is not recorded: ${reason}`);
        if (isFirst) {
          this.waiting.emit();
          warn(`${what} waits for the node: ${reason}`);
        }
        await sleep(RETRY_MS);
      }
    }
  }

  stopRenewing(): void {
    this.#stop.abort();
  }

  /** Leaves the end of the lease for the node's next start. False if that is not possible. */
  async leaveInHome(code?: number): Promise<boolean> {
    try {
      const home = homeOf(this.connectOptions.home);
      // The node could not read another user's file.
      if (this.connectOptions.addr !== undefined || statSync(home).uid !== Deno.uid()) return false;
      await keepLeaseEnd(home, { ...this.lease, code });
      return true;
    } catch {
      // The caller asks the node again, or warns that the end is not recorded.
      return false;
    }
  }

  async #renew(): Promise<void> {
    const { signal } = this.#stop;
    while (this.sentMs > -Infinity) {
      await sleep(Math.max(0, (1 / 4 - this.age) * this.ttlMs), undefined, { signal });
      const sentMs = uptimeMs();
      try {
        await askAnew(this.connectOptions, { kind: "renew", ...this.lease });
        this.sentMs = sentMs;
      } catch (thrown) {
        // The release may have overtaken this renewal.
        signal.throwIfAborted();
        this.trouble = reasonOf(thrown);
        if (errnoOf(thrown) !== Errno.ESTALE) {
          await sleep(RETRY_MS, undefined, { signal });
          continue;
        }
        this.sentMs = -Infinity;
      }
      this.changed.emit();
    }
  }
}
