import { setTimeout as sleep } from "node:timers/promises";
import type { LeaseStatus } from "../../mesh/consensus/agreed/mod.ts";
import { reasonOf } from "../../os/mod.ts";
import { visible, warn } from "../base/output.ts";
import type { ConnectOptions } from "../base/connect.ts";
import { progress } from "../base/terminal/mod.ts";
import { askAnew, isPassing, Unanswered } from "./ask_anew.ts";
import { HeldLease } from "./held_lease.ts";
import { uptimeMs } from "../base/held_command/mod.ts";

/** A command starts only before this part of the ttl has passed. */
const START_AGE = 1 / 3;
/** However short the timeout is, the voters get this long to grant a free lock. `--nonblock` waits for their answer. */
const FIRST_ANSWER_MS = 3000;
const LOOK_MS = 50;
const RETRY_MS = 1000;

export interface Taken {
  readonly held: HeldLease;
  readonly fence: number;
  /** False if the mesh shares no volume. */
  readonly hasHandover: boolean;
}

/** Waits for a lock through everything that can end by itself. */
export class LockWaiter {
  readonly #name: string;
  readonly #endMs: number;
  /** Why the lock is not held yet. */
  obstacle = "";
  #hasWarned = false;

  constructor(readonly connectOptions: ConnectOptions, readonly lock: string, readonly timeoutMs: number) {
    this.#name = `lock/${lock}`;
    this.#endMs = uptimeMs() + timeoutMs;
  }

  /** Undefined when the timeout has run out. Resolves only after `ready`, with a lease that is fresh then. */
  async take(ttlMs: number, ready: Promise<unknown>): Promise<Taken | undefined> {
    const firstMs = this.timeoutMs === 0 ? Infinity : Math.max(this.leftMs, FIRST_ANSWER_MS);
    for (let withinMs = firstMs; withinMs > 0; withinMs = this.leftMs) {
      const sentMs = uptimeMs();
      try {
        const { holder, lease, hasHandover = false } = await askAnew(
          this.connectOptions,
          { kind: "take", name: this.#name, ttlMs },
          withinMs,
        );
        if (holder) {
          const held = new HeldLease(this.connectOptions, { name: this.#name, holder }, ttlMs, sentMs);
          await ready;
          if (await isFreshSoon(held)) return { held, fence: lease!.fence, hasHandover };
          await held.release(0);
          throw new Error(`The voters answer too slowly for this --ttl: ${held.trouble}`);
        }
        this.#heldBy(lease);
        // The holder has left since. That is worth one more request, even with no time left.
        if (!lease && this.leftMs <= 0) return await this.take(ttlMs, ready);
      } catch (thrown) {
        await this.#bear(thrown);
      }
      await this.#untilFree();
    }
  }

  /** "renewed" if the holder shows that it is alive, undefined when the timeout has run out. */
  async outlast({ fence, renewal }: LeaseStatus): Promise<"gone" | "renewed" | undefined> {
    while (this.leftMs > 0) {
      try {
        const { lease } = await askAnew(
          this.connectOptions,
          { kind: "wait", name: this.#name, renewal },
          this.leftMs,
        );
        if (lease?.fence !== fence) return "gone";
        if (lease.renewal !== renewal) return "renewed";
        this.#heldBy(lease);
      } catch (thrown) {
        await this.#bear(thrown);
      }
    }
  }

  get leftMs(): number {
    return this.#endMs - uptimeMs();
  }

  /** Asks the own node only, so it adds nothing to the changes that wait for a quorum. */
  async #untilFree(): Promise<void> {
    while (this.leftMs > 0) {
      try {
        const { lease, trouble } = await askAnew(
          this.connectOptions,
          { kind: "wait", name: this.#name },
          this.leftMs,
        );
        if (trouble) this.obstacle = trouble;
        else if (lease) this.#heldBy(lease);
        else return;
        // An answer can also come at once, from a node that is stopping.
        await sleep(LOOK_MS);
      } catch (thrown) {
        await this.#bear(thrown);
      }
    }
  }

  #heldBy(lease: LeaseStatus | undefined): void {
    this.#hasWarned = false;
    progress.tell(this.obstacle = lockText(this.lock, lease));
  }

  async #bear(thrown: unknown): Promise<void> {
    if (this.timeoutMs === 0 || !isPassing(thrown)) throw thrown;
    if (thrown instanceof Unanswered && this.leftMs <= LOOK_MS && this.obstacle) return;
    this.obstacle = reasonOf(thrown);
    if (this.leftMs <= 0) return;
    if (!this.#hasWarned) warn(`Still waiting for the lock ${visible(this.lock)}: ${this.obstacle}`);
    this.#hasWarned = true;
    await sleep(Math.min(RETRY_MS, this.leftMs));
  }
}

export function lockText(name: string, lease: LeaseStatus | undefined): string {
  return visible(lease ? `${name} is held by ${lease.node}, fence ${lease.fence}` : `${name} is free`);
}

/** Taking can have been slow. The first renewal is on its way then. */
export async function isFreshSoon(held: HeldLease): Promise<boolean> {
  for (const endMs = uptimeMs() + held.ttlMs; held.age >= START_AGE; await sleep(LOOK_MS)) {
    if (uptimeMs() > endMs) return false;
  }
  return true;
}
