import type { FileInfo, Files } from "../client/files/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";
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
export async function withLength(
  files: Files,
  info: FileInfo,
  deadline: number,
  purpose: "listing" | "download",
): Promise<MeasuredInfo> {
  const { type, etag, path } = info;
  if (type !== "file" || etag) return info;
  const mode = await statModeOf(files, path);
  // Control files are left alone: reading one may do something.
  if (mode === undefined) return info;
  const isQuick = purpose === "listing" && mode === "quick";
  if (isQuick || performance.now() > deadline) return { ...info, isLengthUnknown: true };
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

/** The node's setting `computed.stat`. Undefined for a file that is not computed. */
async function statModeOf({ tree }: Files, path: string): Promise<string | undefined> {
  await using file = await tree.walk(path, { follow: true });
  const mode = await ignoreErrno(["ENODATA", "EOPNOTSUPP", "EACCES"], file.getxattr(STAT_XATTR));
  return mode && new TextDecoder().decode(mode);
}
