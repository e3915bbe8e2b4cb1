import type { DatabaseSync } from "node:sqlite";
import type { ContentWriter } from "../contents/mod.ts";
import type { ExternalReader, ExternalRows, Leaf } from "../external/mod.ts";
import type { IndexWriter } from "../store/mod.ts";

/** The parts of a volume that the jobs for thin folders work on. */
export interface ThinParts {
  readonly db: DatabaseSync;
  readonly index: IndexWriter;
  readonly contents: ContentWriter;
  readonly rows: ExternalRows;
  readonly external: ExternalReader;
  /** Runs a transaction that changes where chunks are. Peers and vaults then look again at what this replica has. */
  write(act: () => void): void;
  makeDurable(): void;
  /** Called when the volume has got the thin format, in that transaction. */
  onThin(): void;
}

/** A job. It yields between transactions: the bytes in packs that have become garbage, if any. */
export type Steps<Result = void> = Generator<number | void, Result>;

/** A step reads or writes at most this many chunks, which are about 16 MiB. */
export const STEP_CHUNKS = 256;

export function* batchesOf<T>(items: Iterable<T>, max: number = STEP_CHUNKS): Generator<T[]> {
  let batch: T[] = [];
  for (const item of items) {
    if (batch.push(item) < max) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}

export function bytesIn(leaves: Iterable<Leaf>): number {
  return Iterator.from(leaves).reduce((sum, { length }) => sum + length, 0);
}
