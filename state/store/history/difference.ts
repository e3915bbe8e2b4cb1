import { NineError } from "../../../os/mod.ts";
import { S } from "../../../9p/qid.ts";
import type { ChangeReader, Named, Span } from "./change_reader.ts";
import { isDirectory, type NodeRow, ROOT_INO, sameTime } from "../node_row.ts";
import type { PastReader } from "./past_reader.ts";

/** The change to one name. Paths start at the root of the volume. */
export type Difference =
  | { readonly kind: "added" | "removed"; readonly path: string }
  | { readonly kind: "moved"; readonly from: string; readonly path: string }
  | { readonly kind: "changed"; readonly path: string; readonly what: readonly Aspect[] };

/** The ways in which a file can differ. `kind` means a change of type, such as from a file to a folder. */
export type Aspect = "kind" | "contents" | "target" | "mode" | "owner" | "time" | "attributes";

const NAMES_MAX = 1_000_000;
const DEPTH_MAX = 10_000;

/**
 * The differences between the trees after the earlier record `from` and after `to`, sorted by path. The
 * contents of a new or removed folder are listed, but not those of a moved one. The generator yields often so
 * that other work can run; the past rows that it reads do not change meanwhile. With `tellsReplaced`, a name
 * that leads to another file counts as changed even if the two files are equal.
 */
export function* differences(
  past: PastReader,
  changes: ChangeReader,
  span: Span,
  tellsReplaced = false,
): Generator<void, Difference[]> {
  return yield* new Comparison(past, changes, span, tellsReplaced).run();
}

class Comparison {
  readonly #paths = { from: new Map<number, string>(), to: new Map<number, string>() };

  constructor(
    readonly past: PastReader,
    readonly changes: ChangeReader,
    readonly span: Span,
    readonly tellsReplaced: boolean,
  ) {}

  *run(): Generator<void, Difference[]> {
    const { from, to } = this.span;
    const come: Named[] = [];
    const stayed: { readonly ino: number; readonly before: NodeRow; readonly after: NodeRow }[] = [];
    for (const page of this.changes.files(this.span)) {
      for (const ino of page) {
        const before = this.past.node(ino, from);
        const after = this.past.node(ino, to);
        if (before === undefined || after === undefined) continue;
        if (isDirectory(after)) come.push(...this.changes.come(ino, this.span));
        stayed.push({ ino, before, after });
      }
      checkBound(come.length + stayed.length);
      yield;
    }
    yield* this.#inNewFolders(come);
    const gone = new Map<string, Named>();
    for (const page of this.changes.gone(this.span)) {
      for (const edge of page) gone.set(keyOf(edge), edge);
      checkBound(gone.size);
      yield;
    }
    const found = [...this.#names(come, gone)];
    for (const { ino, before, after } of stayed) {
      const what = aspectsOf(before, after);
      if (!sameAttributes(this.past.xattrs(ino, from), this.past.xattrs(ino, to))) what.push("attributes");
      const name = what.length > 0 ? this.#anyPath(ino) : undefined;
      if (name !== undefined) found.push({ kind: "changed", path: name, what });
    }
    yield;
    return found.sort((a, b) => a.path < b.path ? -1 : a.path > b.path ? 1 : 0);
  }

  /** Extends the list of added names with the contents of new folders. */
  *#inNewFolders(come: Named[]): Generator<void> {
    const { from, to } = this.span;
    // The list grows during the iteration.
    for (const { ino } of come) {
      const after = this.past.node(ino, to);
      if (after === undefined || !isDirectory(after) || this.past.node(ino, from) !== undefined) continue;
      for (const page of this.past.pages(ino, to)) {
        for (const edge of page) come.push({ ...edge, parent: ino });
        checkBound(come.length);
        yield;
      }
    }
  }

  *#names(come: readonly Named[], gone: Map<string, Named>): Generator<Difference> {
    const { from, to } = this.span;
    const left = new Map<number, Named[]>();
    const arrived: Named[] = [];
    for (const edge of come) {
      // A name that was removed and added again is unchanged.
      if (!gone.delete(keyOf(edge))) arrived.push(edge);
    }
    for (const edge of gone.values()) left.set(edge.ino, [...left.get(edge.ino) ?? [], edge]);
    const added = new Map<string, Named>();
    for (const edge of arrived) {
      const source = left.get(edge.ino)?.pop();
      const path = this.#path("to", edge);
      if (source === undefined) added.set(path, edge);
      else yield { kind: "moved", from: this.#path("from", source), path };
    }
    for (const edge of [...left.values()].flat()) {
      const path = this.#path("from", edge);
      const other = added.get(path);
      if (other === undefined) {
        yield { kind: "removed", path };
        continue;
      }
      // Many programs save by renaming a new file over the old one.
      added.delete(path);
      const before = this.past.node(edge.ino, from);
      const after = this.past.node(other.ino, to);
      if (before === undefined || after === undefined) continue;
      const what = aspectsOf(before, after);
      const old = this.past.xattrs(edge.ino, from);
      const now = this.past.xattrs(other.ino, to);
      if (!sameAttributes(old, now)) what.push("attributes");
      if (what.length > 0 || this.tellsReplaced) yield { kind: "changed", path, what };
    }
    for (const path of added.keys()) yield { kind: "added", path };
  }

  #anyPath(ino: number): string | undefined {
    if (ino === ROOT_INO) return "/";
    const [edge] = this.changes.namesOf(ino, this.span.to);
    return edge && this.#path("to", edge);
  }

  #path(side: "from" | "to", { parent, name }: Named): string {
    const folder = this.#folder(side, parent, 0);
    return folder === "/" ? `/${name}` : `${folder}/${name}`;
  }

  #folder(side: "from" | "to", ino: number, depth: number): string {
    if (ino === ROOT_INO) return "/";
    const known = this.#paths[side].get(ino);
    if (known !== undefined) return known;
    const [edge] = this.changes.namesOf(ino, this.span[side]);
    if (edge === undefined || depth > DEPTH_MAX) return "?";
    const above = this.#folder(side, edge.parent, depth + 1);
    const path = above === "/" ? `/${edge.name}` : `${above}/${edge.name}`;
    this.#paths[side].set(ino, path);
    return path;
  }
}

function checkBound(names: number): void {
  if (names <= NAMES_MAX) return;
  throw new NineError(
    "EFBIG",
    `More than ${NAMES_MAX} names differ: compare snapshots with less time between them`,
  );
}

function keyOf({ parent, name, ino }: Named): string {
  return `${parent}/${ino}/${name}`;
}

function aspectsOf(before: NodeRow, after: NodeRow): Aspect[] {
  if ((before.mode & S.IFMT) !== (after.mode & S.IFMT)) return ["kind"];
  const what: Aspect[] = [];
  if (!sameContents(before, after)) what.push("contents");
  if (before.target !== after.target || before.rdev !== after.rdev) what.push("target");
  if (before.mode !== after.mode || before.flags !== after.flags) what.push("mode");
  if (before.uid !== after.uid || before.gid !== after.gid) what.push("owner");
  // Do not report an mtime that is implied: by a directory's added and removed names, or by new contents.
  const isImplied = isDirectory(after) || what.includes("contents");
  if (!isImplied && !sameTime(before.mtime, after.mtime)) what.push("time");
  return what;
}

/** Whether two files have the same bytes, judged by their content descriptors. */
export function sameContents(a: NodeRow, b: NodeRow): boolean {
  return isDirectory(a) || a.size === b.size && sameBytes(a.content, b.content);
}

export function sameAttributes(
  a: ReadonlyMap<string, Uint8Array>,
  b: ReadonlyMap<string, Uint8Array>,
): boolean {
  return a.size === b.size && [...a].every(([name, value]) => sameBytes(value, b.get(name) ?? null));
}

export function sameBytes(a: Uint8Array | null, b: Uint8Array | null): boolean {
  if (a === null || b === null) return a === b;
  return a.length === b.length && a.every((byte, i) => byte === b[i]);
}
