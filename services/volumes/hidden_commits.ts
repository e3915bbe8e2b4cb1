/**
 * Keeps the commits that a merge of two replicas hides in a git repository. Otherwise git would prune them two weeks later.
 *
 *     A: commits to main, and runs git gc, which moves main into packed-refs
 *     B: commits to main
 *     Both show: B's main, and A's commit as main.conflict-…
 *
 * Only the replica whose own file is involved acts, so that a branch that the user has deleted does not come back from a third one.
 */
import { O, type RequestContext, S } from "../../9p/mod.ts";
import { Slice } from "../../lib/async/turns.ts";
import { ESSENTIAL } from "../../lib/git_layout.ts";
import { conflictRef, newlyPacked, PACKED_REFS, refsIn } from "../../lib/git_refs.ts";
import type { Namespace } from "../../namespace/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";
import { filesAt, inoAfter } from "../../servers/volume/mod.ts";
import { type IndexReader, type NodeRow, ownAuthor, ROOT_INO, type Span } from "../../state/store/mod.ts";
import type { Author } from "../../state/tree/mod.ts";
import type { VolumeStore } from "../../state/volume/mod.ts";

const READ_BYTES_MAX = 16 << 20;
const DEPTH_MAX = 1000;
/** So many earlier values of a branch are compared with its packed one. */
const VALUES_MAX = 200;

/** A ref to create, by its names from the root of the volume, with the owner and mode of the file `like`. */
interface KeptRef {
  readonly names: readonly string[];
  readonly id: string;
  readonly like: NodeRow;
}

/** Call it after the records of `span` were merged. The volume is mounted at `place`. */
export async function keepHiddenCommits(
  store: VolumeStore,
  span: Span,
  { namespace, place, call }: { namespace: Namespace; place: string; call: RequestContext },
): Promise<void> {
  for (const dir of await changedRepositories(store, span)) {
    const repository = new Repository(store, dir, span, call.signal);
    for (const ref of [...await repository.hiddenByLooseRefs(), ...await repository.lostWithPackedRefs()]) {
      // A ref that is in the way is this one, or a newer one.
      await ignoreErrno(["EEXIST", "ENOTDIR", "ENAMETOOLONG", "EROFS"], create(namespace, place, ref, call));
    }
  }
}

/** The directories of the repositories whose `packed-refs` may have changed. */
async function changedRepositories(store: VolumeStore, span: Span): Promise<number[]> {
  const found = new Set<number>();
  const slice = new Slice();
  for (const page of store.index.changes.files(span)) {
    for (const ino of page) {
      const { index } = store;
      if (index.edge(ino, PACKED_REFS)) found.add(ino);
      for (const { parent, name } of index.changes.namesOf(ino, span.to)) {
        if (name === PACKED_REFS) found.add(parent);
      }
      await slice.yieldIfDue();
    }
  }
  return [...found].filter((dir) => ESSENTIAL.every((name) => store.index.edge(dir, name)));
}

class Repository {
  readonly #top: readonly string[];

  constructor(
    readonly store: VolumeStore,
    readonly dir: number,
    readonly span: Span,
    readonly signal: AbortSignal,
  ) {
    this.#top = namesAfter(store.index, dir, span.to);
  }

  /** The values that another replica has packed without having seen that this one wrote the ref's own file. */
  async hiddenByLooseRefs(): Promise<KeptRef[]> {
    const { store, span: { from, to } } = this;
    const packed = this.#fileAt(PACKED_REFS, to);
    const before = this.#fileAt(PACKED_REFS, from);
    const own = ownAuthor(store.index);
    if (!packed?.author || packed.author === own || packed.content?.toHex() === before?.content?.toHex()) {
      return [];
    }
    const packing = { author: packed.author as Author, seq: from + 1 };
    const found: KeptRef[] = [];
    const slice = new Slice();
    for (const [ref, id] of newlyPacked(await this.#read(before), await this.#read(packed))) {
      await slice.yieldIfDue();
      const loose = this.#fileAt(ref, to);
      if (loose?.author !== own) continue;
      // A synced folder sends the deletion of a packed ref a moment after `packed-refs`. That is no conflict.
      if (!store.index.areConcurrent({ author: own, seq: this.#writtenAt(ref, loose) }, packing)) continue;
      if (await this.#hadValue(ref, id)) continue;
      found.push({ names: this.#namesOf(conflictRef(ref, id)), id, like: loose });
    }
    return found;
  }

  /** The refs of this replica's `packed-refs`, if that has just become a conflict file. git reads no file of that name. */
  async lostWithPackedRefs(): Promise<KeptRef[]> {
    const { store, dir, span: { from, to } } = this;
    const found: KeptRef[] = [];
    for (const { name } of store.index.numberedNames(dir, `${PACKED_REFS}.conflict-`)) {
      const lost = this.#fileAt(name, to);
      if (lost?.author !== ownAuthor(store.index) || this.#fileAt(name, from)) continue;
      const winner = await this.#read(this.#fileAt(PACKED_REFS, to));
      const kept = refsIn(winner);
      for (const [ref, id] of newlyPacked(winner, await this.#read(lost))) {
        // A synced folder gives these refs the same names.
        const names = this.#namesOf(kept.has(ref) ? ref + name.slice(PACKED_REFS.length) : ref);
        found.push({ names, id, like: lost });
      }
    }
    return found;
  }

  /** The record since which the ref has had the contents of `loose`. A merge can write the row again. */
  #writtenAt(ref: string, loose: NodeRow): number {
    const rows = this.#historyOf(ref).filter(({ node }) =>
      node.author === loose.author && node.content?.toHex() === loose.content?.toHex()
    );
    return rows.findLast(({ since }) => since <= this.span.from)?.since ?? 0;
  }

  /** A value that the branch has had here is no new work: the other replica has only packed it. */
  async #hadValue(ref: string, id: string): Promise<boolean> {
    for (const { node } of this.#historyOf(ref)) {
      if (node.size !== id.length + 1 || !node.content || this.store.lacks(node.content, 0, node.size)) {
        continue;
      }
      if (new TextDecoder().decode(await this.#read(node)).trim() === id) return true;
    }
    return false;
  }

  /** Newest first. */
  #historyOf(ref: string): { since: number; node: NodeRow }[] {
    const { past } = this.store.index;
    return filesAt(past, this.#namesOf(ref)).keys().flatMap((ino) => past.history(ino, VALUES_MAX))
      .take(VALUES_MAX).toArray().sort((a, b) => b.since - a.since);
  }

  #namesOf(path: string): string[] {
    return [...this.#top, ...path.split("/")];
  }

  #fileAt(path: string, seq: number): NodeRow | undefined {
    const { index } = this.store;
    const ino = inoAfter(index, this.#namesOf(path), seq);
    const row = ino === undefined ? undefined : index.past.node(ino, seq);
    return row && (row.mode & S.IFMT) === S.IFREG && row.size <= READ_BYTES_MAX ? row : undefined;
  }

  async #read(row: NodeRow | undefined): Promise<Uint8Array> {
    if (!row?.content) return new Uint8Array();
    const { store } = this;
    const { content, size } = row;
    if (store.lacks(content, 0, size)) await store.fetch(content, 0, size, this.signal);
    const bytes = new Uint8Array(size);
    store.openContent(content).read(0, bytes);
    return bytes;
  }
}

function namesAfter({ changes }: IndexReader, dir: number, seq: number): string[] {
  const names: string[] = [];
  for (let ino = dir; ino !== ROOT_INO && names.length < DEPTH_MAX;) {
    const [edge] = changes.namesOf(ino, seq);
    if (edge === undefined) break;
    names.unshift(edge.name);
    ino = edge.parent;
  }
  return names;
}

/** Goes through the namespace, so that mounts and synced folders hear of the new file. It follows no symlink. */
async function create(
  namespace: Namespace,
  place: string,
  { names, id, like: { uid, gid, mode } }: KeptRef,
  call: RequestContext,
): Promise<void> {
  const { server } = namespace;
  let dir = await namespace.walkPath(place, call);
  for (const name of names.slice(0, -1)) {
    const parent = dir;
    dir = await ignoreErrno(["ENOENT"], Promise.try(() => server.walk(parent, name, call))) ??
      await server.make!(parent, name, { mode: S.IFDIR | 0o755, uid, gid }, call);
  }
  const creation = { mode: S.IFREG | mode & 0o666, uid, gid };
  const { node, handle } = await server.create!(dir, names.at(-1)!, creation, O.WRONLY, call);
  server.hold?.(node);
  try {
    await server.write!(node, handle, 0, new TextEncoder().encode(`${id}\n`), call);
  } finally {
    await Promise.try(() => server.close!(node, handle, call)).finally(() => server.drop?.(node));
  }
}
