import { NineError } from "../../os/mod.ts";
import type { FileServer, RequestContext } from "../server/file_server.ts";

const READ_BYTES = 64 * 1024;

/** The lines of an open file whose reads wait, until it ends. */
export async function* linesOf(
  server: FileServer<object>,
  node: object,
  handle: unknown,
  call: RequestContext,
): AsyncGenerator<string[]> {
  const into = new Uint8Array(READ_BYTES);
  const decoder = new TextDecoder();
  let rest = "";
  for (let offset = 0;;) {
    const read = await server.read!(node, handle, offset, into, call);
    const bytes = typeof read === "number" ? into.subarray(0, read) : read;
    if (bytes.length === 0) return;
    offset += bytes.length;
    const lines = (rest + decoder.decode(bytes, { stream: true })).split("\n");
    rest = lines.pop()!;
    if (rest.length > READ_BYTES) throw new NineError("EPROTO", `A line of more than ${READ_BYTES} bytes`);
    yield lines;
  }
}
