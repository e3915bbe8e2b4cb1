import { NineError } from "../mod.ts";
import { OPEN } from "./constants.ts";
import { c, errno, failure } from "./libc.ts";

/** Makes all writes to the folder's file system durable. For many new files, that is far quicker than an fsync of each. */
export async function syncFileSystem(folder: string): Promise<void> {
  const fd = c.open(new TextEncoder().encode(`${folder}\0`), OPEN.DIRECTORY | OPEN.CLOEXEC, 0);
  if (fd < 0) throw failure(errno(), `Open ${folder}`);
  const result = await c.syncfsInThread(fd).finally(() => c.close(fd));
  if (result < 0) {
    throw new NineError(
      "EIO",
      `The disk of ${folder} has not stored all files: check whether it is full or failing`,
    );
  }
}
