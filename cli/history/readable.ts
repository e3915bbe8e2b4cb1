/** History may list a version whose contents never arrived, and the node restores without reading. */
import { S } from "../../9p/client_only.ts";
import type { Tree } from "../../9p/mod.ts";
import { Errno, errnoOf, isWithin, joinPath, reasonOf, unless } from "../../os/mod.ts";
import { Exit } from "../exit.ts";
import { visible } from "../output.ts";
import { differencesOf } from "./diff.ts";

const PIECE_BYTES = 1 << 20;

/** Reads, and so fetches, `version` of the file `path`. */
export async function checkReadable(tree: Tree, version: string, path: string, advice = ""): Promise<void> {
  const attr = await unless(["ENOENT", "ENOTDIR"], tree.stat(version, { follow: false }));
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
    throw new Exit(
      "failed",
      `Nothing was restored, as that version of ${visible(path)} cannot be read: ${
        reasonOf(thrown)
      }${advice}`,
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
  const differences = await differencesOf(tree, volume, moment, "@now");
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
    const advice = ". --force restores it without its contents";
    await unless(["EACCES"], checkReadable(tree, `/snap/${volume}/${moment}${path}`, path, advice));
  }
}

function earlierPath(path: string, origins: ReadonlyMap<string, string>): string {
  for (let above = path; above !== "/"; above = joinPath(above, "..")) {
    if (origins.has(above)) return origins.get(above) + path.slice(above.length);
  }
  return path;
}
