import { NineError, Qt, type Tree } from "../../../9p/mod.ts";
import { type Moments, MOMENTS_XATTR } from "../../../servers/volume/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { isRefusal, isWithout, versionsOf } from "./versions.ts";
import { askHistory } from "./queries.ts";

export interface Version {
  readonly time: string;
  readonly source: string;
  readonly by?: string;
  /** The machine that wrote it. */
  readonly node?: string;
  readonly size?: number;
  readonly isAbsent?: boolean;
}

export interface History {
  readonly type: "file" | "directory";
  /** Newest first. `source` is the path below `/snap` where the version can be read. */
  readonly versions: Version[];
  /** There are older ones. */
  readonly more: boolean;
  /** The versions of a file that lost a conflict, and were then dropped. */
  readonly dropped?: Version[];
  /** `dropped` is incomplete. */
  readonly moreDropped?: boolean;
}

/** Like `historyOf`, but also with machines and dropped versions, and with removed files for users other than the owner. */
export async function fullHistoryOf(tree: Tree, path: string): Promise<History> {
  const known = await ignoreErrno(["ENOENT", "ENOTDIR"], historyOf(tree, path));
  if (known?.type === "directory") return known;
  const question = { about: "versions", path, onlyDropped: known !== undefined && !known.more };
  const asked = await ignoreErrno(
    ["EOPNOTSUPP", "ENOENT", "EACCES"],
    askHistory<Omit<History, "type"> & { ownName: string; isOnlyCopy: boolean }>(
      tree,
      question,
    ),
  );
  const longest = asked && asked.versions.length > (known?.versions.length ?? 0) ? asked : known;
  if (!longest) throw new NineError("ENOENT", `There is no file ${path}, and history has none`);
  const named = (version: Version): Version =>
    asked && (asked.isOnlyCopy || version.node === "here") ? { ...version, node: asked.ownName } : version;
  return {
    type: "file",
    versions: longest.versions.map(named),
    more: longest.more,
    dropped: asked?.dropped?.length ? asked.dropped.map(named) : undefined,
    ...asked?.moreDropped && { moreDropped: true },
  };
}

/** The past of a file, a removed file or a folder. EOPNOTSUPP outside the node's own volumes. */
export async function historyOf(tree: Tree, path: string): Promise<History> {
  // Another node's numbers would name other files in this node's /snap.
  if (path.startsWith("/n/")) throw noHistory(path);
  const attr = await ignoreErrno(["ENOENT", "ENOTDIR"], tree.stat(path, { follow: true }));
  if (attr && attr.qid.type & Qt.DIR) return await momentsOf(tree, path);
  try {
    const { volume, versions: found, more } = await versionsOf(tree, path);
    // Only the owner without a scope reaches @diff, and versions by their number.
    await tree.stat(`/snap/${volume}/@diff`);
    const versions = found.map(({ time, by, node, size, at, isAbsent }) => ({
      time,
      by,
      node,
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

/** The history of an existing path, by sources that include the folders above it. */
export async function momentsOf(tree: Tree, path: string): Promise<History> {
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
