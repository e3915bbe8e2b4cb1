import { OPEN, SYS } from "./constants.ts";
import { c, errno, failure, interrupted } from "./libc.ts";

const BUFFER_BYTES = 8192;
/** The offsets of `d_reclen` and `d_name` in a `linux_dirent64` of getdents(2). */
const LENGTH_AT = 16;
const NAME_AT = 19;

/**
 * The names in a directory. Use it where a missing name has consequences: if reading the directory fails,
 * `Deno.readDirSync` and `readdirSync` return the names so far, and no error. Their asynchronous forms do throw.
 */
export function listDirectory(path: string): string[] {
  const fd = c.open(new TextEncoder().encode(`${path}\0`), OPEN.DIRECTORY | OPEN.CLOEXEC, 0);
  if (fd < 0) throw failure(errno(), `List ${path}`);
  try {
    const names: string[] = [];
    const buffer = new Uint8Array(BUFFER_BYTES);
    const view = new DataView(buffer.buffer);
    const decoder = new TextDecoder();
    for (;;) {
      const length = c.getdents64(SYS.getdents64, fd, buffer, buffer.length);
      if (interrupted(length)) continue;
      if (length < 0) throw failure(errno(), `List ${path}`);
      if (length === 0) return names;
      for (let at = 0; at < length; at += view.getUint16(at + LENGTH_AT, true)) {
        const name = decoder.decode(buffer.subarray(at + NAME_AT, buffer.indexOf(0, at + NAME_AT)));
        if (name !== "." && name !== "..") names.push(name);
      }
    }
  } finally {
    c.close(fd);
  }
}
