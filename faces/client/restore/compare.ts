import { Buffer } from "node:buffer";
import { ignoreErrno, isWithin, NineError } from "../../../os/mod.ts";
import type { FileInfo, Files } from "../files/mod.ts";
import { RESTORE_POINTS } from "../history/mod.ts";
import { CONTENT_XATTR } from "../../../9p/mod.ts";

/** A name that differs. The side that lacks it is absent. */
export interface Difference {
  /** Below the compared folders, with a slash in front. */
  readonly path: string;
  readonly from?: FileInfo;
  readonly to?: FileInfo;
}

/** Of both folders together. */
const NAMES_MAX = 100_000;
const PIECE_BYTES = 256 * 1024;

/** The differences of two folders below `/snap`, a folder before what is in it. E2BIG for very large ones. */
export async function compare(
  files: Files,
  fromRoot: string,
  toRoot: string,
  signal?: AbortSignal,
): Promise<Difference[]> {
  const roots = await Promise.all([files.stat(fromRoot), files.stat(toRoot)]);
  const file = roots.find(({ type }) => type !== "directory");
  if (file) throw new NineError("ENOTDIR", `${file.path} is not a folder`);
  return (await compareEntries(files, ...roots, signal)).filter(({ path }) => path !== "");
}

/** The same for two entries of any type, of which one may be absent. Their own difference has an empty path. */
export async function compareEntries(
  files: Files,
  from?: FileInfo,
  to?: FileInfo,
  signal?: AbortSignal,
): Promise<Difference[]> {
  const differences: Difference[] = [];
  let count = 0;

  async function entriesOf(folder: FileInfo | undefined): Promise<Map<string, FileInfo>> {
    const entries = new Map<string, FileInfo>();
    if (folder?.type !== "directory") return entries;
    for await (const entry of files.entries(folder.path)) {
      signal?.throwIfAborted();
      if (++count > NAMES_MAX) {
        throw new NineError(
          "E2BIG",
          `The two folders have more than ${NAMES_MAX} names: choose a smaller one, or use lux9 snapshot`,
        );
      }
      entries.set(entry.name, entry);
    }
    // The output of a recipe is not stored.
    return new Map([...entries].filter(([name, { mode }]) => mode & 0o222 || !entries.has(`${name}.fn`)));
  }

  async function descend(above: string, ...folders: (FileInfo | undefined)[]): Promise<void> {
    const [before, after] = await Promise.all(folders.map(entriesOf));
    for (const name of [...new Set([...before.keys(), ...after.keys()])].sort()) {
      const path = `${above}/${name}`;
      const from = before.get(name);
      const to = after.get(name);
      if (!from || !to || !await isEqual(files, from, to, signal)) differences.push({ path, from, to });
      await descend(path, from, to);
    }
  }

  if (!from || !to || !await isEqual(files, from, to, signal)) differences.push({ path: "", from, to });
  if (from?.path !== to?.path) await descend("", from, to);
  return differences;
}

/** Whether two places of one volume show the same write. Its number is the middle of an etag, and no client sets it. */
export function isSameVersion(a: FileInfo, b: FileInfo): boolean {
  return a.size === b.size && a.modified === b.modified && a.etag?.split("-")[1] === b.etag?.split("-")[1];
}

export async function isEqual(
  { tree }: Files,
  a: FileInfo,
  b: FileInfo,
  signal?: AbortSignal,
): Promise<boolean> {
  if (a.type !== b.type || a.target !== b.target) return false;
  // A restore point may show a narrower mode than the file had, and does not number its versions.
  const isBackup = isWithin(a.path, RESTORE_POINTS);
  if (a.type !== "file") return isBackup || a.mode === b.mode;
  if (a.size !== b.size || a.mode !== b.mode && !(isBackup && a.modified === b.modified)) return false;
  if (isBackup ? await hasSameDescriptor(tree, a, b) : isSameVersion(a, b)) return true;
  // A version whose contents are lost differs. The restore then names it, and the rest of a folder can still be compared.
  return await ignoreErrno(["EIO"], hasSameBytes(tree, a, b, signal)) ?? false;
}

/** Saves downloading the whole backup. Files with different descriptors may still have the same bytes. */
async function hasSameDescriptor(tree: Files["tree"], a: FileInfo, b: FileInfo): Promise<boolean> {
  const [one, other] = await Promise.all([a, b].map(async ({ path }) => {
    await using file = await tree.walk(path);
    return (await ignoreErrno(["ENODATA", "EOPNOTSUPP"], file.getxattr(CONTENT_XATTR)))?.toHex();
  }));
  return Boolean(one) && one === other;
}

async function hasSameBytes(
  tree: Files["tree"],
  a: FileInfo,
  b: FileInfo,
  signal?: AbortSignal,
): Promise<boolean> {
  await using one = await tree.open(a.path);
  await using other = await tree.open(b.path);
  for (let at = 0;;) {
    const [left, right] = await Promise.all(
      [one, other].map((file) => file.readBytes(at, PIECE_BYTES, signal)),
    );
    const count = Math.min(left.length, right.length);
    if (count === 0) return left.length === right.length;
    if (Buffer.compare(left.subarray(0, count), right.subarray(0, count)) !== 0) return false;
    at += count;
  }
}
