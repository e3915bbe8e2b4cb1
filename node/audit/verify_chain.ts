import { concatenate } from "../../lib/concatenate.ts";
import { NineError } from "../../os/mod.ts";
import { BATCH_BYTES_MAX, parseSeal, type Seal, sealOf } from "./seal.ts";

export interface Verified {
  readonly records: number;
  /** The numbers of the first and the last batch; 0 in an empty log. */
  readonly firstBatch: number;
  readonly lastBatch: number;
  /** The hash of the last batch, which vouches for all before it. */
  readonly head: string | null;
  /** Lines that say that records were lost, by a crash or a full disk. */
  readonly gaps: number;
}

/** Checks every batch of a log, and that the earlier head `known` is in it. EIO, with the lines, where it was changed. */
export async function verifyChain(pieces: AsyncIterable<Uint8Array>, known?: string): Promise<Verified> {
  const decoder = new TextDecoder("utf-8", { ignoreBOM: true });
  let number = 0;
  let records = 0;
  let gaps = 0;
  let firstBatch = 0;
  let batchBytes = 0;
  let batch: Uint8Array[] = [];
  let last: Seal | undefined;
  let isKnown = known === undefined;
  for await (const line of linesOf(pieces)) {
    number++;
    const text = decoder.decode(line);
    const seal = parseSeal(text);
    if (seal === undefined) {
      batch.push(line);
      if (/^\{"time":"[^"]*","lost/.test(text)) gaps++;
      if ((batchBytes += line.byteLength) > BATCH_BYTES_MAX) break;
      continue;
    }
    const lines = `Lines ${number - batch.length} to ${number}`;
    if (last && (seal.batch !== last.batch + 1 || seal.previous !== last.hash)) {
      throw broken(`${lines}: batch ${seal.batch} does not follow batch ${last.batch}`);
    }
    const { hash } = await sealOf({ batch: seal.batch - 1, hash: seal.previous }, concatenate(batch));
    if (hash !== seal.hash) throw broken(`${lines}: batch ${seal.batch} does not match its hash`);
    isKnown ||= known === seal.hash || known === seal.previous;
    firstBatch ||= seal.batch;
    records += batch.length;
    last = seal;
    batch = [];
    batchBytes = 0;
  }
  if (batch.length > 0) throw broken(`Lines ${number - batch.length + 1} to ${number} have no seal`);
  if (!isKnown) {
    throw new NineError(
      "EIO",
      `No batch has the hash ${known}: the log was cut or rewritten, or has rotated past it`,
    );
  }
  return { records, firstBatch, lastBatch: last?.batch ?? 0, head: last?.hash ?? null, gaps };
}

function broken(what: string): NineError {
  return new NineError("EIO", `${what}: the audit log was changed or damaged`);
}

/** Each line with its newline. One that is longer than any batch comes in parts. */
async function* linesOf(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let parts: Uint8Array[] = [];
  let length = 0;
  for await (const piece of pieces) {
    let end: number;
    for (let at = 0; at < piece.byteLength; at = end) {
      end = piece.indexOf(0x0a, at) + 1 || piece.byteLength;
      parts.push(piece.slice(at, end));
      length += end - at;
      if (piece[end - 1] !== 0x0a && length <= BATCH_BYTES_MAX) continue;
      yield parts.length === 1 ? parts[0] : concatenate(parts);
      parts = [];
      length = 0;
    }
  }
  if (length > 0) yield concatenate(parts);
}
