/**
 * The local file system of github.com/hugelgupf/p9, which p9ufs serves, answers only the first Treaddir of a fid correctly. It
 * counts the offset from where its last read ended, and loses the entries that did not fit into its reply. On a new fid, it
 * begins with the entry at the offset instead of the next one (fsimpl/localfs/readdir.go in v0.5.1).
 */
import { O, type U64 } from "../qid.ts";
import type { Page } from "./dialects/verbs.ts";
import { verbsOf } from "./dialects/verbs_of.ts";
import type { RemoteFile } from "./remote_file.ts";

/** Undefined if the server turns out to be another. */
export async function pageByNewFid(
  dir: RemoteFile,
  at: U64,
  signal?: AbortSignal,
): Promise<Page | undefined> {
  // Other servers refuse to clone an open fid. Any lasting error comes again with the plain request.
  await using fresh = await dir.clone(signal).catch(() => undefined);
  if (!fresh) return undefined;
  await fresh.open(O.RDONLY, signal);
  // The server reads the directory from its start each time, so pages are as large as possible.
  const page = await verbsOf(dir.client).list(fresh.fid, at, dir.client.iounit, signal);
  if (at === 0) return page;
  if (page.entries[0]?.cookie !== at) return undefined;
  return { entries: page.entries.slice(1), next: page.next, isEnd: page.entries.length === 1 };
}
