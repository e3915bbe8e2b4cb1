import { O, pieces, READS_XATTR, type RemoteFile, type Tree } from "../../../9p/client_only.ts";
import { concatenate } from "../../../lib/concatenate.ts";
import { errnoOf, ignoreErrno, NineError } from "../../../os/mod.ts";

export interface Query {
  /** All must occur. `"two words"` is a phrase, and `word*` a prefix. */
  readonly words: string;
  /** The folder to search. Default: the whole tree. */
  readonly path?: string;
  /** Default: 20. */
  readonly limit?: number;
}

export interface Hit {
  readonly path: string;
  readonly name: string;
  readonly type: "file" | "directory" | "symlink" | "other";
  readonly size: number;
  /** ISO 8601. */
  readonly modified: string;
  /** A line of the text around the words. Empty if they are only in the name. */
  readonly excerpt: string;
  /** Start and end of each match in the excerpt, in UTF-16 units. */
  readonly marks: [number, number][];
}

export interface Hits {
  /** Matches of the name come first, and then the best matches of the contents. */
  readonly hits: Hit[];
  /** There are more hits than the limit. */
  readonly more: boolean;
  /** False while the index catches up with the files, and if `trouble` says why hits may be missing. */
  readonly complete: boolean;
  readonly trouble?: string;
  /** At least so many files were searched only by name, as their contents are not on the node. */
  readonly absent?: number;
  /** At least so many files were searched only in their first 4 MiB of text. */
  readonly cut?: number;
}

export const HITS_MAX = 1000;
export const WORDS_LENGTH_MAX = 500;
const QUERY_PATH = "/search/query";

/** The files that match, of those that the tree's user may read. */
export async function search(tree: Tree, { words, path, limit }: Query): Promise<Hits> {
  await using file = await queryFile(tree);
  try {
    await file.open(O.RDWR);
    await file.write(0, new TextEncoder().encode(`${JSON.stringify({ words, path, limit })}\n`));
  } catch (thrown) {
    // It would slow the start of `lux9 search`.
    const { reasonOnPath }: typeof import("../control/mod.ts") = await import(
      import.meta.resolve("../control/mod.ts")
    );
    const reason = await reasonOnPath(tree, QUERY_PATH, thrown);
    throw reason === undefined ? thrown : new NineError(errnoOf(thrown), reason);
  }
  const parts: Uint8Array[] = [];
  for await (const piece of pieces(file)) parts.push(piece.slice());
  return JSON.parse(new TextDecoder().decode(concatenate(parts)));
}

/** Only a control file has the attribute. A user's own file at that path must not be written to. */
async function queryFile(tree: Tree): Promise<RemoteFile> {
  const file = await ignoreErrno(["ENOENT", "ENOTDIR"], tree.walk(QUERY_PATH));
  if (await file?.getxattr(READS_XATTR).catch(() => undefined)) return file!;
  file?.letGo();
  throw new NineError(
    "EOPNOTSUPP",
    "The node has no search: restart it if it is older than this program, or move the mount at /search",
  );
}
