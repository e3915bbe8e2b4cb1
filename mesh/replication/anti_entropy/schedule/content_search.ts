import { backOffMs } from "../../../../os/mod.ts";

/** The peers that are exchanging with this replica get this long to bring the contents before a search begins. */
const BEGIN_MS = 200;
/** The next holder is asked after this long even if the last one has not answered. */
const STEP_MS = 5000;
/** The first pause between two rounds. It doubles, up to 5 min or a minute for each holder. */
const ROUND_MS = 5000;
const ROUND_MS_MAX = 5 * 60_000;
const HOLDER_MS = 60_000;

/** Asks the holders for missing or damaged contents, one after the other and in rounds, for as long as some are wanted. Pure. */
export class ContentSearch {
  /** When `next` has something to do. */
  dueMs = Infinity;
  /** The holders that are left in this round; undefined between two rounds. */
  #left: string[] | undefined;
  #asked: string | undefined;
  #rounds = 0;
  #holders = 0;

  /** More contents are wanted, or another holder has come. `first` is asked next. */
  begin(nowMs: number, first?: string): void {
    this.#rounds = 0;
    if (this.#left === undefined) this.dueMs = Math.min(this.dueMs, nowMs + BEGIN_MS);
    else if (first !== undefined) this.#left = [first, ...this.#left.filter((key) => key !== first)];
  }

  end(): void {
    this.dueMs = Infinity;
    this.#left = this.#asked = undefined;
  }

  /** An exchange with this holder has ended, or could not begin. */
  answered(key: string, nowMs: number): void {
    if (key === this.#asked) this.dueMs = nowMs;
  }

  /** The holder to ask now. `sources` gives all holders, the likeliest first. */
  next(nowMs: number, sources: () => string[], mayAsk: (key: string) => boolean): string | undefined {
    if (nowMs < this.dueMs) return undefined;
    if (this.#left === undefined) this.#holders = (this.#left = sources()).length;
    do this.#asked = this.#left.shift(); while (this.#asked !== undefined && !mayAsk(this.#asked));
    if (this.#asked !== undefined) this.dueMs = nowMs + STEP_MS;
    else {
      const lastMs = Math.max(ROUND_MS_MAX, this.#holders * HOLDER_MS);
      this.dueMs = nowMs + backOffMs({ firstMs: ROUND_MS, lastMs }, ++this.#rounds);
      this.#left = undefined;
    }
    return this.#asked;
  }
}
