/** Looks in a volume's history for the versions that a path had before it was deleted or moved away. */
import { Slice } from "../../../../lib/async/turns.ts";
import { filesAt } from "../../../../servers/volume/mod.ts";
import { decodeDescriptor, type Descriptor, EMPTY, splitTail } from "../../../../state/chunks/mod.ts";
import type { VolumeStore } from "../../../../state/volume/mod.ts";
import { kindOf } from "../entry.ts";
import type { Entry } from "../types.ts";

/** A version by the ids of its chunks, which are known even if the chunks have not arrived or were evicted. */
export interface FormerVersion {
  readonly target: string;
  readonly body: Descriptor;
  /** The chunks that were appended to the body. */
  readonly tail: readonly { readonly length: number; readonly id: Uint8Array | undefined }[];
}

/** A folder's directory in its volume. */
export interface Top {
  readonly ino: number;
  readonly names: readonly string[];
}

/** Of each file that has had the path, so many of the last states are looked at. */
const ROWS_MAX = 500;
const VERSIONS_MAX = 1000;

/** Those of the paths that history has had. */
export async function formerPaths(store: VolumeStore, top: Top, paths: readonly string[]): Promise<string[]> {
  await store.lag();
  const slice = new Slice();
  const found: string[] = [];
  for (const path of paths) {
    if (filesOf(store, top, path).length > 0) found.push(path);
    await slice.yieldIfDue();
  }
  return found;
}

/** The distinct versions of a path that have this kind and, if they are regular files, this size. */
export async function formerVersions(
  store: VolumeStore,
  top: Top,
  path: string,
  { kind, size }: Pick<Entry, "kind" | "size">,
  signal: AbortSignal,
): Promise<FormerVersion[]> {
  await store.lag();
  const slice = new Slice();
  const seen = new Set<string>();
  const versions: FormerVersion[] = [];
  for (const [ino, until] of filesOf(store, top, path)) {
    for (
      const { node: { mode, target, content, ...row } } of store.index.past.history(ino, ROWS_MAX, { until })
    ) {
      const key = content?.toHex() ?? target;
      if (kindOf(mode) !== kind || kind === "file" && row.size !== size || seen.has(key)) continue;
      seen.add(key);
      const body = content ? decodeDescriptor(content) : EMPTY;
      versions.push({ target, body, tail: [] });
      const tailed = content && await tailOf(store, content, signal);
      if (tailed?.tail.length) versions.push({ target, ...tailed });
    }
    if (versions.length >= VERSIONS_MAX) break;
    await slice.yieldIfDue();
  }
  return versions;
}

/** The top may have been renamed, or another directory may have been at its path. Both pasts count. */
function filesOf({ index: { past } }: VolumeStore, top: Top, path: string): [ino: number, until: number][] {
  const names = path.split("/");
  const below = filesAt(past, names, undefined, top.ino);
  return top.names.length === 0
    ? [...below]
    : [...new Map([...below, ...filesAt(past, [...top.names, ...names])])];
}

/** Equal bytes have equal descriptors, unless they were appended. Only the lists of chunks show that. */
async function tailOf(
  store: VolumeStore,
  content: Uint8Array,
  signal: AbortSignal,
): Promise<Omit<FormerVersion, "target"> | undefined> {
  function split(): Omit<FormerVersion, "target"> {
    const { body, tail } = splitTail(store.contents, decodeDescriptor(content));
    // A body of one chunk has a list around it only when it has a tail.
    const list = tail.length > 0 && body.depth === 1 && body.id &&
      store.contents.list(body.id, body.size).list;
    return { body: list && list.count === 1 ? { ...body, depth: 0, id: list.id(0)?.slice() } : body, tail };
  }
  return await Promise.try(split).catch(() => store.fetch(content, 0, 0, signal, true).then(split)).catch(
    (thrown) => {
      // The folder asks again. But lists that are lost for good must not keep a file from being sent.
      if (store.isArriving) throw thrown;
      return undefined;
    },
  );
}
