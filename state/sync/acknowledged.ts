import { type Author, compareBytes } from "../tree/mod.ts";
import type { Statement } from "./protocol/statement.ts";
import type { Numbers } from "./protocol/vector.ts";

/** A replica that was admitted to the volume. */
export interface RegisteredCopy {
  readonly key: Uint8Array;
  /** When it was admitted, in seconds since 1970. */
  readonly sinceSec: number;
}

export interface Acknowledged {
  /**
   * The stable version vector: the records that every registered replica has. Authors without any are left
   * out.
   */
  readonly upTo: ReadonlyMap<Author, number>;
  /** The keys of replicas that were silent for the retention time, and are no longer waited for. */
  readonly leftOut: readonly Uint8Array[];
}

export interface AcknowledgedOptions {
  readonly copies: readonly RegisteredCopy[];
  /** Signed by registered replicas: one or more for each incarnation, including this replica's own. */
  readonly statements: readonly Statement[];
  /** This replica's durable version vector. */
  readonly here: Numbers;
  readonly nowSec: number;
  readonly retentionSec: number;
}

/**
 * Computes causal stability: the minimum of all registered replicas' version vectors.
 *
 * A statement counts only once this replica has all records that its speaker had written by then. All of the
 * speaker's writes that are concurrent with a stable record have then arrived, so none can refer to data that
 * is deleted with the record. Until then the speaker's previous statement counts, if the caller passed it.
 */
export function acknowledged(options: AcknowledgedOptions): Acknowledged {
  const { copies, statements, here, nowSec, retentionSec } = options;
  const isRecent = (sec: number) => sec >= nowSec - retentionSec;
  const leftOut: Uint8Array[] = [];
  // Start from this replica's vector. Each other replica can only lower it.
  const upTo = new Map(here);
  for (const { key, sinceSec } of copies) {
    const said = statements.filter((each) => compareBytes(each.key, key) === 0 && isRecent(each.time));
    if (said.length === 0) {
      if (!isRecent(sinceSec)) leftOut.push(key);
      else upTo.clear();
      continue;
    }
    // One key may write as several authors, after a restored backup or in a copied home. Each may be a live
    // replica.
    for (const author of new Set(said.map((each) => each.author))) {
      const counted = said.filter((each) => each.author === author && isWhole(each, here));
      for (const [each, number] of upTo) {
        const has = Math.max(0, ...counted.map(({ numbers }) => numbers.get(each) ?? 0));
        if (has === 0) upTo.delete(each);
        else upTo.set(each, Math.min(number, has));
      }
    }
  }
  return { upTo, leftOut };
}

function isWhole({ author, numbers }: Statement, here: Numbers): boolean {
  return (numbers.get(author) ?? 0) <= (here.get(author) ?? 0);
}
