import { mayHaveLost } from "../../../lib/contents/mod.ts";
import { type MaybePromise, NineError, type RequestContext, S, type User } from "../../../9p/mod.ts";
import {
  type IndexReader,
  isPartName,
  type NameTarget,
  type NodeRow,
  type PastNode,
  type PastReader,
  ROOT_INO,
} from "../../../state/store/mod.ts";
import type { Dentry } from "../tree/dentry.ts";
import type { VolumeTree } from "../tree/tree.ts";
import { filesOf, lineageOf } from "./lineage.ts";
import { Slice } from "../../../lib/async/turns.ts";
import { STORED_BYTES_MAX } from "../../../state/store/thin_rows.ts";

/**
 * The read-only, unlisted attribute that holds a file's versions as JSON. With `/PATH` appended, it holds the
 * versions at that relative path, even if the file is gone. `lux9.history@N` continues with the versions
 * before N, if they do not fit into one value.
 */
export const HISTORY_XATTR = "lux9.history";
/** Even with the longest names, this many fit the 128 KiB that clients accept. */
const VERSIONS_MAX = 300;
/**
 * The most rows read per file, since reading blocks other requests. Changes of attributes give one version
 * several rows.
 */
const ROWS_MAX = 1500;
/** The most files, latest first, that are followed for one path. */
const FILES_MAX = 1000;

/** A smaller version under a hidden name is whole, as the text that a folder had before a merge. */
const PART_BYTES_MIN = 1 << 20;

/** A version is searched for absent chunks in steps of this size. A huge sparse file gets larger steps. */
const STEP_BYTES = 64 << 20;
const STEPS_MAX = 16_384;

export interface FileVersion {
  /** The version's number. Later versions have higher ones. */
  readonly version: number;
  /** When it was written, and by whom. */
  readonly time: string;
  readonly by: string;
  /**
   * The node that wrote it, if the volume has other replicas. Unknown if the stored version has no author.
   */
  readonly node?: string;
  readonly size: number;
  /** The name under which it can be read in the volume's directory of snapshots. */
  readonly at: string;
  /** A version above 1 MiB whose contents are not all on this node. A peer or vault may have them. */
  readonly isAbsent?: boolean;
}

/** The attribute's JSON. */
export interface FileVersions {
  readonly volume: string;
  /** Newest first. */
  readonly versions: readonly FileVersion[];
  /** Whether older versions exist. */
  readonly more: boolean;
  /** Too many files have had the path to follow them all. Unlike with `more`, no further page has their versions. */
  readonly isCut?: true;
}

/** Parses the name of a history attribute. Undefined for any other attribute. */
export function parseHistoryXattr(name: string): { before: number; path: string | undefined } | undefined {
  const [whole, before, path] = /^lux9\.history(?:@(\d{1,15}))?(?:\/(.*))?$/s.exec(name) ?? [];
  return whole === undefined ? undefined : { before: before === undefined ? Infinity : Number(before), path };
}

/**
 * The kept versions of a file, newest first. History covers every file that had this path, up to when it left
 * the path. Only the node's owner and the file's owner may read it.
 */
export function historyOf(
  tree: VolumeTree,
  dentry: Dentry,
  before: number,
  call: RequestContext,
): MaybePromise<Uint8Array> {
  const { user } = call;
  const { inode } = dentry;
  // No version is before 0, so any writer may use that to wait for the index.
  if (before > 0 && user.standing !== "owner" && user.name !== inode.uid) {
    throw new NineError("EACCES", `Only ${inode.uid} may read the history of file ${inode.ino}`);
  }
  // Only the index knows versions, and it may lag behind acknowledged changes.
  const lag = tree.store.lag();
  if (lag !== undefined) return lag.then(() => shownHistory(tree, dentry, before, call));
  return shownHistory(tree, dentry, before, call);
}

function shownHistory(
  tree: VolumeTree,
  dentry: Dentry,
  before: number,
  { user }: RequestContext,
): MaybePromise<Uint8Array> {
  const { inode } = dentry;
  const { files, isCut } = filesFor(tree.store.index, dentry.removed ? undefined : namesTo(dentry), user);
  // Include all versions of this file, whatever names it had.
  files.set(inode.ino, Infinity);
  const mayRead = ({ uid }: NodeRow) => user.standing === "owner" || user.name === uid;
  const found = versionsOf(tree, files, before, mayRead);
  if (found.versions.length === 0 && inode.isDirectory) {
    throw new NineError("ENODATA", `${dentry.path} is a directory, which has no versions`);
  }
  return encodeVersions(tree, { ...found, isCut });
}

/**
 * Like `historyOf`, for a path relative to `dentry` that may no longer exist. Only the node's owner may read
 * it.
 */
export async function historyBelow(
  tree: VolumeTree,
  dentry: Dentry,
  path: string,
  before: number,
  { user }: RequestContext,
): Promise<Uint8Array> {
  if (user.standing !== "owner") {
    throw new NineError("EACCES", "Only the owner may read the versions of removed files");
  }
  // A recent removal may not be in the index yet.
  await tree.store.lag();
  const names = [...namesTo(dentry), ...path.split("/")];
  const { files, isCut } = filesFor(tree.store.index, dentry.removed ? undefined : names, user);
  const found = versionsOf(tree, files, before, () => true);
  if (found.versions.length === 0 && !found.more && !isCut) {
    throw new NineError("ENODATA", `There are no versions of a file at ${dentry.pathTo(path)}`);
  }
  return encodeVersions(tree, { ...found, isCut });
}

function encodeVersions(
  { name, store }: VolumeTree,
  found: Omit<FileVersions, "volume">,
): MaybePromise<Uint8Array> {
  const encode = (versions: readonly FileVersion[]) => {
    const all: FileVersions = { volume: name, ...found, versions };
    return new TextEncoder().encode(JSON.stringify(all));
  };
  const isInDoubt = store.hasAbsent && mayHaveLost(store.mode);
  return isInDoubt ? markAbsent(store, found.versions).then(encode) : encode(found.versions);
}

async function markAbsent(
  store: VolumeTree["store"],
  versions: readonly FileVersion[],
): Promise<FileVersion[]> {
  const slice = new Slice();
  const marked: FileVersion[] = [];
  for (const one of versions) {
    const { at, version, size } = one;
    const ino = parseInt(at.slice(1));
    const content = size > STORED_BYTES_MAX && store.index.past.version(ino, version)?.content;
    const step = Math.max(STEP_BYTES, Math.ceil(size / STEPS_MAX));
    let isAbsent = false;
    for (let start = 0; content && start < size && !isAbsent; start += step) {
      isAbsent = store.lacks(content, start, start + step);
      await slice.yieldIfDue();
    }
    marked.push(isAbsent ? { ...one, isAbsent } : one);
  }
  return marked;
}

export function namesTo(dentry: Dentry): string[] {
  const names: string[] = [];
  for (let at = dentry; !at.isRoot; at = at.parent) names.unshift(at.name);
  return names;
}

/** Former paths may lie in folders that are closed to other users, or outside a token's scopes. */
export function followsRenames(user: User): boolean {
  return user.standing === "owner" && user.scopes === undefined;
}

/** The files that have had a path. A removed file has no `names`. */
function filesFor(
  index: IndexReader,
  names: readonly string[] | undefined,
  user: User,
): { files: Map<number, number>; isCut?: true } {
  if (names === undefined) return { files: new Map() };
  let isCut: true | undefined;
  const onCut = () => isCut = true;
  const files = followsRenames(user)
    ? filesOf(lineageOf(index, names, onCut))
    : filesAt(index.past, names, onCut);
  return { files, isCut };
}

/** Maps each file that was ever at a path to the record at which it last left the path, or Infinity. The path begins at `top`. */
export function filesAt(
  past: PastReader,
  names: readonly string[],
  onCut?: () => void,
  top: number = ROOT_INO,
): Map<number, number> {
  let at: readonly NameTarget[] = [{ ino: top, since: 0, until: Infinity }];
  for (const name of names) {
    at = at.flatMap((folder) =>
      past.led(folder.ino, name, FILES_MAX).flatMap(({ ino, ...led }) => {
        const since = Math.max(folder.since, led.since);
        const until = Math.min(folder.until, led.until);
        return since < until ? [{ ino, since, until }] : [];
      })
    ).sort((a, b) => b.since - a.since).slice(0, FILES_MAX);
    if (at.length === FILES_MAX) onCut?.();
  }
  return filesOf(at);
}

/**
 * Whether the row describes a new, still empty file. It depends on timing whether the index ever had such a
 * row, so it counts as a version only if nothing was written later.
 */
function isUnwritten({ size, btime, mtime }: NodeRow): boolean {
  return size === 0 && btime.sec === mtime.sec && btime.nsec === mtime.nsec;
}

/** The versions that a large file got while it was still being filled under a hidden name. */
function unfinishedAmong({ changes }: IndexReader, rows: readonly PastNode[]): Set<number> {
  const hidden = rows.filter(({ node, since }) =>
    node.size > PART_BYTES_MIN &&
    [since - 1, since].some((seq) => changes.namesOf(node.ino, seq).some(({ name }) => isPartName(name)))
  );
  return new Set(hidden.flatMap(({ node }) => node.size < hidden[0].node.size ? [node.version] : []));
}

/** The versions below `before` that each of the files had before its record in `files`. */
function versionsOf(
  { store }: VolumeTree,
  files: ReadonlyMap<number, number>,
  before: number,
  isVisible: (node: NodeRow) => boolean,
): Omit<FileVersions, "volume"> {
  const { past } = store.index;
  const names = store.nodeNames();
  const versions = new Map<string, FileVersion>();
  /** Versions below this one may be incomplete, because some file hit ROWS_MAX. */
  let oldest = 0;
  for (const [ino, until] of files) {
    const rows = past.history(ino, ROWS_MAX, { before, until });
    const unfinished = unfinishedAmong(store.index, rows);
    for (const { node, sec } of rows) {
      const { version, muid: by, size } = node;
      if ((node.mode & S.IFMT) !== S.IFREG || !isVisible(node) || unfinished.has(version)) continue;
      if (isUnwritten(node) && version !== rows[0].node.version) continue;
      const at = `@${ino}.${version}`;
      // A version may have several rows, and the oldest, which comes last, has the time of writing. The mtime
      // is not used, because anyone may set it to anything.
      const time = new Date(sec * 1000).toISOString();
      versions.set(at, { version, time, by, node: names.get(node.author ?? ""), size, at });
    }
    if (rows.length < ROWS_MAX) continue;
    // The last version may have older rows, so leave it for the next page, unless it is the only one.
    const last = rows[rows.length - 1].node.version;
    oldest = Math.max(oldest, rows[0].node.version === last ? last : last + 1);
  }
  const sorted = [...versions.values()].filter(({ version }) => version >= oldest)
    .sort((a, b) => b.version - a.version);
  return { versions: sorted.slice(0, VERSIONS_MAX), more: oldest > 0 || sorted.length > VERSIONS_MAX };
}
