import { concatenate } from "../../../lib/concatenate.ts";
import { NineError } from "../../../os/mod.ts";
import { type SignedRecord, unpackRecord } from "../../../state/record/mod.ts";
import type { Head } from "../head/mod.ts";
import type { Objects } from "../objects/mod.ts";

/** The last bundle is written again with the new records while it is smaller than this, which keeps the head short. */
const TAIL_BYTES = 64 * 1024;
/** With one more record, a bundle still fits a message of the sync protocol. */
const BUNDLE_BYTES = 512 * 1024;

type Has = (author: string) => number;

/** The records of the log that a replica lacks, bundle by bundle. Throws Damaged. */
export async function* recordsBeyond(
  objects: Objects,
  log: Head["log"],
  has: Has,
): AsyncGenerator<Uint8Array[]> {
  for (const { ref, upTo } of log) {
    if (upTo.every(([author, number]) => number <= has(author))) continue;
    const records = unpackBundle(await objects.need(ref, "A bundle of changes"));
    const lacking = records.filter((bytes) => {
      const { author, number } = unpackRecord(bytes).record;
      return number > has(author);
    });
    if (lacking.length > 0) yield lacking;
  }
}

/** Appends records to a log. A bundle is `length[4] record`, repeated. */
export class LogWriter {
  readonly #log: Head["log"];
  #parts: Uint8Array[] = [];
  #bytes = 0;
  #upTo = new Map<string, number>();

  constructor(readonly objects: Objects, log: Head["log"]) {
    this.#log = [...log];
  }

  async add({ record: { author, number } }: SignedRecord, bytes: Uint8Array): Promise<void> {
    const length = new Uint8Array(4);
    new DataView(length.buffer).setUint32(0, bytes.length, true);
    this.#parts.push(length, bytes);
    this.#upTo.set(author, number);
    if ((this.#bytes += 4 + bytes.length) >= BUNDLE_BYTES) await this.#write();
  }

  async finish(): Promise<Head["log"]> {
    if (this.#parts.length === 0) return this.#log;
    const tail = this.#log.at(-1);
    const before = tail && tail.ref.bytes < TAIL_BYTES ? await this.objects.read(tail.ref) : undefined;
    if (before) {
      this.#parts.unshift(before);
      this.#upTo = new Map([...this.#log.pop()!.upTo, ...this.#upTo]);
    }
    await this.#write();
    return this.#log;
  }

  async #write(): Promise<void> {
    const { objects } = this;
    const bundle = concatenate(this.#parts);
    this.#log.push({
      // Without compression, not even a large bundle may reveal whether it would fit half of its length.
      ref: await (objects.compresses() ? objects.writeTable(bundle) : objects.writeMetadata(bundle)),
      upTo: [...this.#upTo],
    });
    this.#parts = [];
    this.#bytes = 0;
    this.#upTo = new Map();
  }
}

function unpackBundle(bytes: Uint8Array): Uint8Array[] {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const records: Uint8Array[] = [];
  for (let at = 0; at < bytes.length;) {
    const end = at + 4 <= bytes.length ? at + 4 + view.getUint32(at, true) : Infinity;
    if (end > bytes.length) throw new NineError("EINVAL", "A bundle of the vault ends within a record");
    records.push(bytes.subarray(at + 4, end));
    at = end;
  }
  return records;
}
