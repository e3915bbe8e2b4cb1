/** Checks the CRC of a large uncompressed zip member. It is read in place, so the translator never sees its bytes. */
import { crc32 } from "node:zlib";
import { NineError } from "../../../9p/mod.ts";
import { Serial } from "../../../lib/async/serial.ts";
import { type Input, piecesOf } from "../inputs/input.ts";

/** The key that the built-in `zip` gives to an uncompressed member: offset, packed size, size, CRC and method. */
const STORED_KEY = /^\d+ \d+ \d+ (\d+) 0$/;

/**
 * Once as many bytes were read as the member has, a wrong CRC fails that read and all later ones. So a copy fails, and a program
 * that looks at a few places does not wait for the whole member.
 */
export function withZipCrc(input: Input, key: string): Input {
  const expected = Number(STORED_KEY.exec(key)?.[1]);
  if (Number.isNaN(expected)) return input;
  const serial = new Serial();
  let crc = 0;
  let checkedBytes = 0;
  let readBytes = 0;

  function add(bytes: Uint8Array): void {
    crc = crc32(bytes, crc);
    checkedBytes += bytes.length;
  }

  async function check(offset: number, bytes: Uint8Array): Promise<void> {
    if (offset <= checkedBytes && checkedBytes < offset + bytes.length) {
      add(bytes.subarray(checkedBytes - offset));
    }
    readBytes += bytes.length;
    if (readBytes < input.size) return;
    // Reads that came out of order have left a rest.
    const start = checkedBytes;
    const rest = piecesOf({ size: input.size - start, read: (at, into) => input.read(start + at, into) });
    for await (const piece of rest) add(piece);
    if (crc === expected) return;
    await input.verify();
    throw new NineError(
      "EIO",
      `${input.path} is corrupt: its CRC is ${crc.toString(16)} and should be ${expected.toString(16)}`,
    );
  }

  return {
    ...input,
    async read(offset, into) {
      // The reads overlap, and are checked in the order in which they were asked for.
      const reading = Promise.resolve(input.read(offset, into));
      const checking = serial.run(async () => await check(offset, into.subarray(0, await reading)));
      const [count] = await Promise.all([reading, checking]);
      return count;
    },
  };
}
