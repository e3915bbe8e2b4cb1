/** Maps of sparse members, in the four formats of GNU tar's manual, "Storing Sparse Files". bsdtar writes PAX 1.0. */
import type { Extent, Sparse } from "./entry.ts";
import { NineError } from "../../os/mod.ts";
import { numberOf } from "./header.ts";

const EXTENTS_MAX = 1_000_000;
const DIGITS_MAX = 20;
const FIELD_BYTES = 12;
const ascii = new TextDecoder("latin1");

type NextBlock = () => Promise<Uint8Array>;

/** Old GNU format: four extents in the header, and 21 in each further block. `at` is the header's offset. */
export async function readGnuMap(header: Uint8Array, at: number, next: NextBlock): Promise<Sparse> {
  const numbers: number[] = [];
  // The byte after a table says whether another follows.
  for (let table = header.subarray(386, 483);; table = (await next()).subarray(0, 505)) {
    for (let i = 0; i + FIELD_BYTES < table.length && table[i] !== 0; i += FIELD_BYTES) {
      numbers.push(numberOf(table.subarray(i, i + FIELD_BYTES), at));
    }
    checkCount(numbers.length / 2);
    if (table.at(-1) === 0) {
      return { size: numberOf(header.subarray(483, 495), at), extents: paired(numbers) };
    }
  }
}

/** PAX 1.0: the contents begin with a count, then offsets and lengths, one number a line, padded to a block. */
export async function readLeadingMap(next: NextBlock): Promise<Extent[]> {
  let text = "";
  const number = async () => {
    if (!text.includes("\n")) text += ascii.decode(await next());
    const [line] = text.split("\n", 1);
    text = text.slice(line.length + 1);
    return decimal(line);
  };
  const count = await number();
  checkCount(count);
  const extents: Extent[] = [];
  while (extents.length < count) extents.push({ offset: await number(), length: await number() });
  return extents;
}

/** PAX 0.0 and 0.1: `OFFSET,LENGTH,…`. */
export function parseMap(text: string): Extent[] {
  return text === "" ? [] : paired(text.split(",").map(decimal));
}

/** EINVAL unless the extents are in order, within the file, and together as long as what is stored. */
export function checkMap({ size, extents }: Sparse, storedBytes: number): void {
  let end = 0;
  let sum = 0;
  for (const { offset, length } of extents) {
    if (offset < end || length < 0) throw invalid(`${length} bytes at ${offset} come after byte ${end}`);
    end = offset + length;
    sum += length;
  }
  if (end > size) throw invalid(`it reaches to byte ${end} in a file of ${size}`);
  if (sum !== storedBytes) throw invalid(`it lists ${sum} bytes, and ${storedBytes} are stored`);
}

function paired(numbers: readonly number[]): Extent[] {
  if (numbers.length % 2 !== 0) throw invalid("an offset has no length");
  return Array.from(
    { length: numbers.length / 2 },
    (_, i) => ({ offset: numbers[2 * i], length: numbers[2 * i + 1] }),
  );
}

function decimal(text: string): number {
  if (text.length <= DIGITS_MAX && /^\d+$/.test(text) && Number.isSafeInteger(Number(text))) {
    return Number(text);
  }
  throw invalid(`${JSON.stringify(text.slice(0, DIGITS_MAX))} is no number`);
}

function checkCount(count: number): void {
  if (count > EXTENTS_MAX) throw invalid(`it has ${count} extents; the limit is ${EXTENTS_MAX}`);
}

function invalid(why: string): NineError {
  return new NineError("EINVAL", `The archive has an invalid map of a sparse file: ${why}`);
}
