import {
  NineError,
  O,
  Qt,
  readPage,
  type RemoteEntry,
  type RemoteFile,
  type Tree,
  type U64,
} from "../../../9p/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { childPath, describe, type FileInfo, stat } from "./info.ts";
import { mapConcurrently } from "../../../lib/async/slots.ts";
import { isPartName } from "./part.ts";
import { unsearchedPaths } from "./unsearched_paths.ts";
import { nameMatcher } from "./name_matcher.ts";

export interface Listing {
  readonly entries: FileInfo[];
  /** The cursor of the next page. The last page has none. */
  readonly next?: string;
}

export interface Found {
  readonly entries: FileInfo[];
  /** False if the search stopped at its limit of results or of time. */
  readonly complete: boolean;
}

const STATS_AT_ONCE = 32;
const PAGE_BYTES = 32 * 1024;
const SEARCH_MS_MAX = 10_000;

/** A page of a directory, in the server's order. A cursor stays valid while the directory changes. */
export async function list(tree: Tree, path: string, cursor: string, limit: number): Promise<Listing> {
  let at = cookieOf(cursor);
  await using dir = await tree.walk(path, { follow: true });
  if (!dir.isDirectory) throw new NineError("ENOTDIR", `${path} is not a directory`);
  await using opened = await dir.clone();
  await opened.open(O.RDONLY);
  const names: RemoteEntry[] = [];
  while (names.length <= limit) {
    const page = await readPage(opened, at, PAGE_BYTES);
    if (page.isEnd) break;
    names.push(...page.entries.filter(({ name }) => !isPartName(name)));
    at = page.next;
  }
  return {
    entries: await describeAll(dir, path, names.slice(0, limit)),
    next: names.length > limit ? String(names[limit - 1].cookie) : undefined,
  };
}

/** A page in the order that people expect. Each reads all names, and keeps only those that may be on it. */
export async function listSorted(
  tree: Tree,
  path: string,
  cursor: string | undefined,
  limit: number,
  isShown: (name: string) => boolean = () => true,
): Promise<Listing> {
  if (cursor !== undefined && !/^[df]\//.test(cursor)) throw badCursor();
  const collator = new Intl.Collator("en", { numeric: true });
  const keyOf = ({ name, qid }: RemoteEntry) => `${qid.type & Qt.DIR ? "d" : "f"}/${name}`;
  // The collator takes `01` and `1` for equal, and a cursor needs a total order.
  const compare = (a: string, b: string) => collator.compare(a, b) || Number(a > b) - Number(a < b);
  await using dir = await tree.walk(path, { follow: true });
  if (!dir.isDirectory) throw new NineError("ENOTDIR", `${path} is not a directory`);
  await using opened = await dir.clone();
  const names: { key: string; entry: RemoteEntry }[] = [];
  const trim = () => names.sort((a, b) => compare(a.key, b.key)).splice(limit + 1);
  for await (const entry of (await opened.open(O.RDONLY)).list()) {
    const key = keyOf(entry);
    if (isPartName(entry.name) || !isShown(entry.name)) continue;
    if (cursor !== undefined && compare(key, cursor) <= 0) continue;
    if (names.push({ key, entry }) > 4 * limit) trim();
  }
  trim();
  return {
    entries: await describeAll(dir, path, names.slice(0, limit).map(({ entry }) => entry)),
    next: names.length > limit ? names[limit - 1].key : undefined,
  };
}

/** A name whose attributes cannot be had stays in the listing: a client that mirrors it would else delete its copy. */
async function describeEntry(
  dir: RemoteFile,
  above: string,
  { name, qid }: RemoteEntry,
): Promise<FileInfo | undefined> {
  const path = childPath(above, name);
  try {
    return await ignoreErrno(["ENOENT"], dir.walk([name]).then((file) => describe(path, file)));
  } catch (thrown) {
    if (dir.client.end) throw thrown;
    const type = qid.type & Qt.DIR ? "directory" : "file";
    return { path, name, type, size: 0, mode: 0, owner: "", group: "", modified: new Date(0).toISOString() };
  }
}

async function describeAll(dir: RemoteFile, above: string, entries: RemoteEntry[]): Promise<FileInfo[]> {
  const infos = await mapConcurrently(entries, STATS_AT_ONCE, (entry) => describeEntry(dir, above, entry));
  return infos.filter((info) => info !== undefined);
}

function cookieOf(cursor: string): U64 {
  if (!/^\d{1,20}$/.test(cursor) || BigInt(cursor) >= 2n ** 64n) throw badCursor();
  return Number.isSafeInteger(Number(cursor)) ? Number(cursor) : BigInt(cursor);
}

function badCursor(): NineError {
  return new NineError("EINVAL", 'The cursor is not valid: pass the "next" of the page before');
}

/** Files whose names match `text`, nearest first. Links are not followed. */
export async function search(
  tree: Tree,
  top: string,
  text: string,
  limit: number,
  signal?: AbortSignal,
): Promise<Found> {
  const matches = nameMatcher(text);
  const deadline = performance.now() + SEARCH_MS_MAX;
  const entries: FileInfo[] = [];
  const dirs = [top];
  const closed = top === "/" ? await unsearchedPaths(tree) : [];
  /** False when the search has to stop. */
  async function scan(dir: string): Promise<boolean> {
    for await (const { name, qid } of tree.list(dir, signal)) {
      if (performance.now() > deadline) return false;
      const path = childPath(dir, name);
      if (isPartName(name) || closed.includes(path)) continue;
      if (qid.type & Qt.DIR) dirs.push(path);
      if (!matches(name)) continue;
      if (entries.length === limit) return false;
      const info = await ignoreErrno(["ENOENT", "EACCES"], stat(tree, path, false));
      if (info) entries.push(info);
    }
    return performance.now() <= deadline;
  }
  for (const dir of dirs) {
    const goesOn = await ignoreErrno(dir === top ? [] : ["EACCES", "ENOENT", "ENOTDIR"], scan(dir));
    if (goesOn === false) return { entries, complete: false };
  }
  return { entries, complete: true };
}
