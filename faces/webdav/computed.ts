import type { FileInfo, Files } from "../files/mod.ts";
import { unless } from "../../os/mod.ts";
import { STAT_XATTR } from "../../servers/computed/xattrs.ts";

/** How long one request waits for computed files. davfs2 gives up after 30 s. */
export const COMPUTE_MS_MAX = 20_000;
/** A read here is answered when the run has ended. */
const BEYOND_THE_END = 2 ** 50;

export interface MeasuredInfo extends FileInfo {
  /** Its size says nothing, and must not be sent. */
  readonly isLengthUnknown?: true;
}

/**
 * Computes an output whose length is not known yet. Such a file has the size 0, and clients would copy it as an empty one.
 * At `deadline` (as `performance.now()`) the length stays unknown. Throws why the run failed.
 */
export async function withLength(files: Files, info: FileInfo, deadline: number): Promise<MeasuredInfo> {
  const { type, etag, path } = info;
  // Control files are left alone: reading one may do something.
  if (type !== "file" || etag || !await isComputed(files, path)) return info;
  if (performance.now() > deadline) return { ...info, isLengthUnknown: true };
  const signal = AbortSignal.timeout(Math.max(1, Math.ceil(deadline - performance.now())));
  try {
    await using file = await files.tree.open(path, undefined, signal);
    await file.readBytes(BEYOND_THE_END, 1, signal);
    const { size } = await file.getattr(signal);
    return { ...await files.stat(path), size };
  } catch (thrown) {
    if (signal.aborted) return { ...info, isLengthUnknown: true };
    throw thrown;
  }
}

async function isComputed({ tree }: Files, path: string): Promise<boolean> {
  await using file = await tree.walk(path, { follow: true });
  return await unless(["ENODATA", "EOPNOTSUPP", "EACCES"], file.getxattr(STAT_XATTR)) !== undefined;
}
