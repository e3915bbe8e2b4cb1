import type { FileInfo, Files } from "../files/mod.ts";
import { unless } from "../../os/mod.ts";

/** How long one request waits for computed files. davfs2 gives up after 30 s. */
export const COMPUTE_MS_MAX = 20_000;
/** A read here is answered when the run has ended. */
const BEYOND_THE_END = 2 ** 50;

/**
 * Computes an output whose length is not known yet. Such a file has the size 0, and clients would copy it as an empty one.
 * At `deadline` (as `performance.now()`) the info stays as it is. Throws why the run failed.
 */
export async function withLength(files: Files, info: FileInfo, deadline: number): Promise<FileInfo> {
  const { type, etag, path } = info;
  if (type !== "file" || etag || performance.now() > deadline) return info;
  const signal = AbortSignal.timeout(Math.max(1, Math.ceil(deadline - performance.now())));
  try {
    // Control files are left alone: reading one may do something.
    if (!path.startsWith("/x/") && !await unless(["EACCES"], files.find(`${path}.fn`))) return info;
    await using file = await files.tree.open(path, undefined, signal);
    await file.readBytes(BEYOND_THE_END, 1, signal);
    const { size } = await file.getattr(signal);
    return { ...await files.stat(path), size };
  } catch (thrown) {
    if (signal.aborted) return info;
    throw thrown;
  }
}
