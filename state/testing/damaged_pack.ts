import { Buffer } from "node:buffer";
import { PACKS } from "../guard/mod.ts";

/** Shorter than any chunk but a content's last. */
const SOUGHT_BYTES = 2000;

/**
 * Flips a bit in the first chunk of `contents`, for tests; a second call mends it. The chunk is sought by its bytes, as the order
 * of chunks in a pack depends on timing.
 */
export function flipStored(folder: string, contents: Uint8Array): void {
  for (const { name } of Deno.readDirSync(`${folder}/${PACKS}`)) {
    const path = `${folder}/${PACKS}/${name}`;
    const pack = Buffer.from(Deno.readFileSync(path));
    const at = pack.indexOf(contents.subarray(1, SOUGHT_BYTES)) - 1;
    if (at < 0) continue;
    using file = Deno.openSync(path, { write: true });
    file.seekSync(at, Deno.SeekMode.Start);
    file.writeSync(Uint8Array.of(pack[at] ^ 1));
    return;
  }
  throw new Error(`No pack of ${folder} has these contents`);
}
