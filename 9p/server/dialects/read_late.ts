import type { Fid } from "../fid.ts";
import type { FileServer, RequestContext } from "../file_server.ts";
import { readAfterLate } from "../late_read.ts";

/**
 * Reads after the late result of a flushed read, if there is one.
 * Apart from `readFile`, which would otherwise allocate a closure's context for every read.
 */
export function readLate(
  server: FileServer,
  fid: Fid,
  offset: number,
  count: number,
  call: RequestContext,
): Promise<Uint8Array> {
  return readAfterLate(
    fid,
    { offset, count },
    call.signal,
    (into) => server.read!(fid.node, fid.handle, offset, into, call),
  );
}
