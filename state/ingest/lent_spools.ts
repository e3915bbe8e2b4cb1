import { NineError } from "../../os/mod.ts";
import type { Log } from "../log/mod.ts";

/** An empty file of a volume's log, for a `SpoolWriter`. */
export interface LentSpool {
  readonly spool: number;
  /** The volume's folder, and the file in it. */
  readonly folder: string;
  readonly path: string;
}

/**
 * The spools that other isolates fill. Each is lent, filled, sealed, named by operations, and released. Recovery does not
 * read them, so a spool must be durable before the first operation names it.
 */
export class LentSpools {
  readonly #states = new Map<number, "lent" | "sealed" | "used">();

  constructor(readonly folder: string, readonly log: Log) {}

  lend(): LentSpool {
    const { segment, path } = this.log.spools.lend();
    this.#states.set(segment, "lent");
    return { spool: segment, folder: this.folder, path };
  }

  async seal(spool: number): Promise<void> {
    if (this.#states.get(spool) !== "lent") return;
    await this.log.spools.syncLent(spool);
    if (this.#states.get(spool) === "lent") this.#states.set(spool, "sealed");
  }

  /** Call before logging an operation that names the spool. */
  use(spool: number): void {
    if ((this.#states.get(spool) ?? "lent") === "lent") {
      throw new NineError("ESTALE", "The copy into the volume was interrupted");
    }
    this.#states.set(spool, "used");
  }

  release(spool: number): void {
    const isUsed = this.#states.get(spool) === "used";
    if (this.#states.delete(spool)) this.log.spools.release(spool, isUsed ? this.log.last : undefined);
  }

  close(): void {
    for (const spool of this.#states.keys()) this.release(spool);
  }
}
