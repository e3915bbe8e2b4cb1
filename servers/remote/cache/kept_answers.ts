import type { Entry, Message } from "../../../9p/mod.ts";
import { Found, looksStored } from "../../../9p/leases/mod.ts";
import { evictOldest } from "../../../lib/evict_oldest.ts";

/** What the other node has said about one file or directory, beyond its attributes. */
export interface Answers {
  /** All bytes of a small file, which came with an open for reading. */
  bytes?: Uint8Array;
  /** All entries of a directory, which came with an open. */
  entries?: readonly Entry[];
  /** How many of them came with a lease. */
  leased?: number;
  /** The folded names of `entries`, if the other node has said that no mount is left out of them. */
  folded?: ReadonlySet<string>;
  /** Names that a directory lacks, together with their recipes. */
  missing?: Set<string>;
}

const BYTES_MAX = 16 * 1024 * 1024;
/** A generous estimate of the memory for one name or one lease, without its text or bytes. */
const OVERHEAD_BYTES = 256;
/** The missing names of one directory. `make` tries a dozen for each source file. */
const MISSING_MAX = 4096;

/**
 * The answers that mounts with `--allow-stale` may be given again. They are filed under the number of the lease that the file had
 * at the time. Any change ends that lease and the next one has a new number, so outdated answers are never found again.
 */
export class KeptAnswers {
  /** The least recently used first. */
  readonly #byLease = new Map<number, { readonly answers: Answers; cost: number }>();
  #cost = 0;

  get(lease: number): Answers | undefined {
    const kept = this.#byLease.get(lease);
    if (!kept) return undefined;
    this.#byLease.delete(lease);
    this.#byLease.set(lease, kept);
    return kept.answers;
  }

  /** Keeps the contents that came with an open for reading, if they are complete. */
  addOpened({ found, file: [{ lease, attr }], entries, data }: Message<"Rlook">): void {
    if (lease === 0 || attr.length === 0) return;
    if (found & Found.READS_AHEAD && data.length === attr[0].size) {
      const answers = this.#answersUnder(lease);
      if (answers.bytes) return;
      answers.bytes = data.slice();
      this.#charge(lease, data.length);
    } else if (found & Found.END && entries.every(isPlain)) {
      const answers = this.#answersUnder(lease);
      if (answers.entries) return;
      answers.entries = entries.map(({ name, qid, mode, cookie }) => ({
        name,
        qid: { ...qid },
        mode,
        cookie,
      }));
      answers.leased = entries.filter(({ lease }) => lease !== 0).length;
      if (found & Found.HIDES_NO_MOUNT) answers.folded = new Set(entries.map(({ name }) => fold(name)));
      this.#charge(lease, entries.reduce((sum, { name }) => sum + costOf(name), 0));
    }
  }

  /** `lease` is the one that the directory had before the question was sent. */
  addMissing(lease: number, name: string): void {
    const missing = this.#answersUnder(lease).missing ??= new Set();
    if (missing.has(name)) return;
    let cost = costOf(name);
    evictOldest(missing.add(name), MISSING_MAX, (oldest) => {
      missing.delete(oldest);
      cost -= costOf(oldest);
    });
    this.#charge(lease, cost);
  }

  forget(lease: number): void {
    this.#cost -= this.#byLease.get(lease)?.cost ?? 0;
    this.#byLease.delete(lease);
  }

  clear(): void {
    this.#byLease.clear();
    this.#cost = 0;
  }

  #answersUnder(lease: number): Answers {
    const known = this.get(lease);
    if (known) return known;
    const answers: Answers = {};
    this.#byLease.set(lease, { answers, cost: OVERHEAD_BYTES });
    this.#cost += OVERHEAD_BYTES;
    return answers;
  }

  #charge(lease: number, cost: number): void {
    this.#byLease.get(lease)!.cost += cost;
    this.#cost += cost;
    for (const oldest of this.#byLease.keys()) {
      if (this.#cost <= BYTES_MAX) return;
      this.forget(oldest);
    }
  }
}

/**
 * Whether a directory is known to lack the name and its recipe. Of the file systems that get leases, ZFS finds `.zfs` without
 * listing it, and most can be set to find a name in any case or composition. They differ in their rules beyond ASCII, so only
 * the other node can say that such a name is missing.
 */
export function lacks({ missing, folded }: Answers, name: string): boolean {
  if (missing?.has(name)) return true;
  return folded !== undefined && /^[ -~]{1,250}$/.test(name) && fold(name) !== ".ZFS" &&
    !folded.has(fold(name));
}

/** A name that any of those file systems could take for one in ASCII gets that one's result: `Straße` gives `STRASSE`. */
function fold(name: string): string {
  return name.normalize("NFKD").replace(/\p{Default_Ignorable_Code_Point}/gu, "").toLowerCase().toUpperCase();
}

/** The outputs of recipes come and go without a change of their directory. */
function isPlain({ name, qid }: Pick<Entry, "name" | "qid">): boolean {
  return looksStored(qid) && !name.endsWith(".fn");
}

function costOf(name: string): number {
  return OVERHEAD_BYTES + 2 * name.length;
}
