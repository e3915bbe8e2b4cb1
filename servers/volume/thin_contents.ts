import { NineError, type RequestContext } from "../../9p/mod.ts";
import { STORED_BYTES_MAX } from "../../state/store/thin_rows.ts";
import type { Contents } from "./contents.ts";
import type { VolumeStore } from "./store.ts";

/** A version is made at the file's close, which follows at once. */
const SETTLE_TRIES = 4;

/** Reads a large version that a thin volume does not have in its packs. Undefined for any other read. */
export function readThin(
  { thin }: VolumeStore,
  content: Uint8Array | null,
  size: number,
  [offset, count]: readonly [number, number],
  call: RequestContext,
): Promise<Uint8Array> | undefined {
  if (size <= STORED_BYTES_MAX || content === null || !thin?.isOn) return undefined;
  return thin.reads.read(content, offset, count, call.signal);
}

/** Waits until a file that a thin folder has just sent has its version, since the log has none of its bytes. */
export async function awaitVersion(store: VolumeStore, contents: Contents): Promise<void> {
  for (let tries = 0; tries < SETTLE_TRIES && contents.isInThinFolder; tries++) await store.caughtUp();
  if (contents.isInThinFolder) {
    throw new NineError("EAGAIN", "The file is still being read from a thin folder");
  }
}
