/** History may list a version whose contents never arrived, and the node restores without reading. */
import { S } from "../../../9p/client_only.ts";
import type { Tree } from "../../../9p/mod.ts";
import { Errno, errnoOf, ignoreErrno, isWithin, joinPath, NineError, reasonOf } from "../../../os/mod.ts";
import { reasonOfReply } from "../control/mod.ts";
import { differencesOf } from "./differences.ts";

const PIECE_BYTES = 1 << 20;

/** Reads, and so fetches, `version` of the file `path`. */
export async function checkReadable(tree: Tree, version: string, path: string, advice = ""): Promise<void> {
  const attr = await ignoreErrno(["ENOENT", "ENOTDIR"], tree.stat(version, { follow: false }));
  if (!attr || (attr.mode & S.IFMT) !== S.IFREG) return;
  try {
    await using file = await tree.open(version);
    for (let at = 0;;) {
      const { length } = await file.readBytes(at, PIECE_BYTES);
      if (length === 0) break;
      at += length;
    }
  } catch (thrown) {
    if (errnoOf(thrown) !== Errno.EIO) throw thrown;
    const reason = await reasonOfReply(tree, thrown) ?? reasonOf(thrown);
    throw new NineError(
      "EIO",
      `Nothing was restored, as that version of ${path} cannot be read: ${reason}${advice}`,
    );
  }
}

/** Reads the file `inside` of a snapshot, or the versions below it that would replace a file. */
export async function checkSnapshotContents(
  tree: Tree,
  volume: string,
  moment: string,
  inside: string,
): Promise<void> {
  // The restore takes more changes than a diff can list.
  const differences = await differencesOf(tree, volume, moment, "@now").catch(() => []);
  const origins = new Map<string, string>();
  for (const one of differences) if (one.kind === "moved") origins.set(one.path, one.from);
  const paths = new Set([inside, ...origins.keys()]);
  for (const one of differences) {
    if (one.kind === "changed" && (one.what.includes("contents") || one.what.includes("kind"))) {
      paths.add(earlierPath(one.path, origins));
    }
  }
  for (const path of paths) {
    if (!isWithin(path, inside)) continue;
    const advice = ". lux9 snapshot restore --force restores it without its contents";
    await checkReadable(tree, `/snap/${volume}/${moment}${path}`, path, advice).catch((thrown) => {
      // The restore has its own reasons for a wrong path or user.
      if (errnoOf(thrown) === Errno.EIO) throw thrown;
    });
  }
}

function earlierPath(path: string, origins: ReadonlyMap<string, string>): string {
  for (let above = path; above !== "/"; above = joinPath(above, "..")) {
    if (origins.has(above)) return origins.get(above) + path.slice(above.length);
  }
  return path;
}
