import { writeAll } from "../../../lib/io/write_all.ts";
import type { Duplex } from "../../../9p/mod.ts";

/** The size of the copy buffer. */
const CHUNK_BYTES = 256 * 1024;

/** Carries bytes both ways until either end closes; then both are closed. */
export async function splice(one: Duplex, other: Duplex): Promise<void> {
  await Promise.allSettled([carry(one, other), carry(other, one)]);
}

async function carry(from: Duplex, to: Duplex): Promise<void> {
  const bytes = new Uint8Array(CHUNK_BYTES);
  try {
    for (let count; (count = await from.read(bytes)) !== null;) await writeAll(to, bytes.subarray(0, count));
  } finally {
    from.close();
    to.close();
  }
}
