import { stretched } from "../../../../lib/time/slowdown.ts";
import { redialMs } from "../../overlay/mod.ts";

export interface RediallerOptions {
  /** Whether the member is to dial first. */
  readonly isSecond: boolean;
  /** Resolves when there is a link. With `onlyDirect`, it is to replace a relayed one. */
  dial(signal: AbortSignal, onlyDirect: boolean): Promise<void>;
  onFail(thrown: unknown): void;
}

/** A link that lasted this long is redialled without back-off when it ends. */
const GOOD_MS = 5000;

/** Dials one member with back-off, for as long as a link is wanted and there is no direct one. */
export class Redialler {
  readonly #options: RediallerOptions;
  #isWanted = false;
  #link: "none" | "relayed" | "direct" = "none";
  #changedAt = -Infinity;
  #lostAt = performance.now();
  #failures = 0;
  #dueAt = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;
  #dialling: AbortController | undefined;

  constructor(options: RediallerOptions) {
    this.#options = options;
  }

  get isDialling(): boolean {
    return this.#dialling !== undefined;
  }

  /** Whether the member is not dialled by itself, and its back-off is over. */
  get isIdle(): boolean {
    return !this.#isWanted && this.#link === "none" && !this.#dialling && performance.now() >= this.#dueAt;
  }

  want(isWanted: boolean): void {
    if (isWanted === this.#isWanted) return;
    this.#isWanted = isWanted;
    this.#schedule();
  }

  setLink(link: "none" | "relayed" | "direct"): void {
    if (link === this.#link) return;
    const now = performance.now();
    this.#failures = link === "none" && now - this.#changedAt < GOOD_MS ? 1 : 0;
    if (link === "none") this.#lostAt = now;
    this.#link = link;
    this.#changedAt = now;
    this.#schedule();
  }

  /** Ends the back-off: another address or relay is known, or the machine has woken up. */
  retry(): void {
    if (this.#failures === 0) return;
    this.#failures = 0;
    this.#schedule();
  }

  /** Dials once, wanted or not. */
  async dial(): Promise<void> {
    if (this.#dialling) return;
    const dialling = this.#dialling = new AbortController();
    try {
      await this.#options.dial(dialling.signal, this.#link === "relayed");
    } catch (thrown) {
      if (!dialling.signal.aborted) this.#options.onFail(thrown);
    }
    // A dial whose link is gone already has failed too.
    if (this.#link !== "direct") this.#failures++;
    this.#dialling = undefined;
    this.#schedule();
  }

  close(): void {
    this.want(false);
    this.#dialling?.abort();
  }

  #schedule(): void {
    clearTimeout(this.#timer);
    if (this.#link === "direct" || this.#dialling) return;
    const now = performance.now();
    const waitMs = stretched(redialMs({
      failures: this.#failures,
      awayMs: now - this.#lostAt,
      isSecond: this.#options.isSecond,
      isRelayed: this.#link === "relayed",
    }, Math.random()));
    this.#dueAt = now + waitMs;
    if (this.#isWanted) this.#timer = setTimeout(() => this.dial(), waitMs);
  }
}
