import { concatenate } from "../../lib/concatenate.ts";

/** The line that ends a batch of records. `hash` is the SHA-256 of `"BATCH PREVIOUS\n"` and the batch's lines. */
export interface Seal {
  readonly batch: number;
  /** The hash of the batch before it. */
  readonly previous: string;
  readonly hash: string;
}

/** The start of the chain, before the first batch. */
export const NO_SEAL: Seal = { batch: 0, previous: "", hash: "0".repeat(64) };
export const SEAL_START = '{"batch":';
/** No batch is longer. */
export const BATCH_BYTES_MAX = 64 * 1024 * 1024;

/** The seal of the batch that follows `last`. The hash is computed on another thread. */
export async function sealOf(last: Omit<Seal, "previous">, lines: Uint8Array): Promise<Seal> {
  const batch = last.batch + 1;
  const previous = last.hash;
  const bytes = concatenate([new TextEncoder().encode(`${batch} ${previous}\n`), lines]);
  return { batch, previous, hash: new Uint8Array(await crypto.subtle.digest("SHA-256", bytes)).toHex() };
}

/** Undefined for a line that is no seal. The line has its newline. */
export function parseSeal(line: string): Seal | undefined {
  return /^\{"batch":[1-9]\d{0,14},"previous":"[0-9a-f]{64}","hash":"[0-9a-f]{64}"\}\n$/.test(line)
    ? JSON.parse(line)
    : undefined;
}
