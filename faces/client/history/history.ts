import { NineError, Qt, type Tree } from "../../../9p/mod.ts";
import { type Moments, MOMENTS_XATTR } from "../../../servers/volume/mod.ts";
import { unless } from "../../../os/mod.ts";
import { isRefusal, isWithout, versionsOf } from "./versions.ts";

export interface History {
  readonly type: "file" | "directory";
  /** Newest first. `source` is the path below `/snap` where the version can be read. */
  readonly versions: { time: string; source: string; by?: string; size?: number; isAbsent?: boolean }[];
  /** There are older ones. */
  readonly more: boolean;
}

/** The past of a file, a removed file or a folder. EOPNOTSUPP outside the node's own volumes. */
export async function historyOf(tree: Tree, path: string): Promise<History> {
  // Another node's numbers would name other files in this node's /snap.
  if (path.startsWith("/n/")) throw noHistory(path);
  const attr = await unless(["ENOENT", "ENOTDIR"], tree.stat(path, { follow: true }));
  if (attr && attr.qid.type & Qt.DIR) return await momentsOf(tree, path);
  try {
    const { volume, versions: found, more } = await versionsOf(tree, path);
    // Only the owner without a scope reaches @diff, and versions by their number.
    await tree.stat(`/snap/${volume}/@diff`);
    const versions = found.map(({ time, by, size, at, isAbsent }) => ({
      time,
      by,
      size,
      ...isAbsent && { isAbsent },
      source: `/snap/${volume}/${at}`,
    }));
    return { type: "file", versions, more };
  } catch (thrown) {
    // Others read a version through the folders above it, which may refuse them.
    if (isRefusal(thrown)) return await momentsOf(tree, path);
    throw isWithout(thrown) ? noHistory(path) : thrown;
  }
}

async function momentsOf(tree: Tree, path: string): Promise<History> {
  await using file = await tree.walk(path, { follow: true });
  const bytes = await file.getxattr(MOMENTS_XATTR).catch((thrown) => {
    throw isWithout(thrown) ? noHistory(path) : thrown;
  });
  const { volume, path: inside, moments, more }: Moments = JSON.parse(new TextDecoder().decode(bytes));
  const versions = moments.map(({ record, path: then = inside, ...rest }) => ({
    ...rest,
    source: `/snap/${volume}/@${record}${then}`,
  }));
  return { type: file.isDirectory ? "directory" : "file", versions, more };
}

function noHistory(path: string): NineError {
  return new NineError(
    "EOPNOTSUPP",
    `${path} has no history: only what is stored in a volume of this node has one`,
  );
}
