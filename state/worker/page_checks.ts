import type { DatabaseGuard } from "../guard/mod.ts";
import { Errno, reasonOf } from "../../os/mod.ts";
import { errorMessage } from "./error_message.ts";
import { wrongRows } from "../verify/mod.ts";

/**
 * Pages are checked for this long before the database opens. The rest of a large one is checked between
 * transactions.
 */
const CHECK_MS = 1000;
const CHECK_PART_MS = 20;
const CHECK_PAUSE_MS = 200;
/**
 * After a failure that damage may have caused, all pages are checked again, but at most once per this
 * interval.
 */
const MEND_MS = 60_000;

export interface PageChecksOptions {
  readonly guard: DatabaseGuard;
  readonly folder: string;
  /** Called with the damage that was found, repaired or not. */
  onFound(damage: readonly string[]): void;
  onChecked(): void;
  /** Whether the volume is closing, which stops the check. */
  isClosing(): boolean;
}

/**
 * Schedules the checks of the database's pages: on opening, between transactions, and after a suspicious
 * failure.
 */
export class PageChecks {
  readonly #options: PageChecksOptions;
  #mendedMs = -Infinity;

  constructor(options: PageChecksOptions) {
    this.#options = options;
  }

  /**
   * Checks pages for a while before the database is opened, and returns the problems. Pages that cannot be
   * repaired may still be valid, if another program wrote them.
   */
  open(isSuccessor = false): string[] {
    const { guard, folder } = this.#options;
    try {
      // Clients wait for a successor, and its predecessor has checked pages a moment ago.
      return guard.open(isSuccessor ? CHECK_PART_MS : CHECK_MS);
    } catch (thrown) {
      if (errorMessage(thrown).errno !== Errno.EIO || wrongRows(folder).length > 0) throw thrown;
      guard.rebuild();
      return [`${reasonOf(thrown)}; all rows are valid, so the pages were accepted as they are`];
    }
  }

  /** Continues checking a large database in the background. */
  continueLater(): void {
    setTimeout(() => this.#checkPart(), CHECK_PAUSE_MS);
  }

  /** Checks all pages again in the background. */
  again(): void {
    this.#options.guard.restartCheck();
    this.continueLater();
  }

  /**
   * Checks all pages at once after an EIO, which a newly damaged page may have caused. Returns false for
   * other errors, or if it did so recently.
   */
  mend(thrown: unknown): boolean {
    if (errorMessage(thrown).errno !== Errno.EIO || performance.now() < this.#mendedMs + MEND_MS) {
      return false;
    }
    this.#mendedMs = performance.now();
    this.#options.guard.restartCheck();
    this.#check(Infinity);
    return true;
  }

  #checkPart(): void {
    const { guard, isClosing, onChecked } = this.#options;
    if (guard.isChecked || isClosing()) return;
    this.#check(CHECK_PART_MS);
    if (guard.isChecked) return onChecked();
    this.continueLater();
  }

  #check(millisecondsMax: number): void {
    const found: string[] = [];
    try {
      this.#options.guard.check(millisecondsMax, found);
    } catch (thrown) {
      found.push(reasonOf(thrown));
    }
    if (found.length > 0) this.#options.onFound(found);
  }
}
