/**
 * What a file tree is, in the simplest words: the other side of the model test. It shares nothing with the servers.
 *
 * An operation first collects all that is wrong with it. Nothing wrong: it happens. Something: nothing happens, and the
 * server must refuse it for one of those reasons.
 */

export type Kind = "file" | "dir" | "link";

export interface ModelFile {
  readonly id: number;
  readonly kind: Kind;
  mode: number;
  data: Uint8Array;
  readonly target: string;
  /** Of a directory. */
  readonly children: Map<string, Dentry>;
  readonly xattrs: Map<string, string>;
  names: number;
  /** Grows with each change of the contents. */
  changes: number;
  /** Grows with each change of anything else: a server may count that as a new version, or not. */
  touches: number;
}

/** One name of one file: what fids stand for. */
export interface Dentry {
  name: string;
  /** Undefined for the root. */
  parent: Dentry | undefined;
  readonly file: ModelFile;
  isRemoved: boolean;
}

export interface ModelFid {
  readonly place: Dentry;
  access: "r" | "w" | "rw" | undefined;
  isRemovedAtClunk: boolean;
}

/** Reasons to refuse, by the names of errnos. */
export type Problems = string[];

export class TreeModel {
  readonly root: Dentry;
  #lastId = 0;
  /** Names in the tree, without the root's. */
  size = 0;

  constructor(rootMode: number) {
    this.root = { name: "/", parent: undefined, file: this.#file("dir", rootMode, ""), isRemoved: false };
  }

  #file(kind: Kind, mode: number, target: string): ModelFile {
    const children = new Map<string, Dentry>();
    const data = new Uint8Array(0);
    return {
      id: ++this.#lastId,
      kind,
      mode,
      target,
      data,
      children,
      xattrs: new Map(),
      names: 0,
      changes: 0,
      touches: 0,
    };
  }

  /** Where the names lead, as far as they do; why not farther. */
  walk(from: Dentry, names: readonly string[]): { steps: Dentry[]; problems: Problems } {
    const steps: Dentry[] = [];
    let at = from;
    for (const name of names) {
      const problems: Problems = [];
      const next = name === ".." ? at.parent ?? at : at.file.children.get(name);
      if (name === "" || name.includes("/")) problems.push("EINVAL");
      if (at.file.kind !== "dir") problems.push("ENOTDIR");
      else if (!next) problems.push("ENOENT");
      if (problems.length > 0) return { steps, problems };
      steps.push(at = next!);
    }
    return { steps, problems: [] };
  }

  /** What keeps a new name from being made in a directory. */
  makeProblems(dir: Dentry, name: string): Problems {
    const problems: Problems = [];
    if (name === "" || name === "." || name === ".." || name.includes("/")) problems.push("EINVAL");
    if (dir.file.kind !== "dir") problems.push("ENOTDIR");
    if (dir.isRemoved) problems.push("ENOENT");
    if (dir.file.children.has(name)) problems.push("EEXIST");
    return problems;
  }

  make(dir: Dentry, name: string, kind: Kind, mode: number, target = ""): Dentry {
    return this.#put(dir, name, this.#file(kind, mode, target));
  }

  link(file: ModelFile, dir: Dentry, name: string): Dentry {
    return this.#put(dir, name, file);
  }

  #put(dir: Dentry, name: string, file: ModelFile): Dentry {
    const place = { name, parent: dir, file, isRemoved: false };
    dir.file.children.set(name, place);
    file.names++;
    file.touches++;
    this.size++;
    return place;
  }

  removeProblems(dentry: Dentry): Problems {
    const problems: Problems = [];
    if (!dentry.parent) problems.push("EBUSY");
    if (dentry.isRemoved) problems.push("ENOENT");
    if (dentry.file.children.size > 0) problems.push("ENOTEMPTY");
    return problems;
  }

  remove(dentry: Dentry): void {
    dentry.parent!.file.children.delete(dentry.name);
    dentry.isRemoved = true;
    dentry.file.names--;
    dentry.file.touches++;
    this.size--;
  }

  renameProblems(dentry: Dentry, dir: Dentry, name: string): Problems {
    const problems: Problems = [];
    if (name === "" || name === "." || name === ".." || name.includes("/")) problems.push("EINVAL");
    if (!dentry.parent) problems.push("EBUSY");
    if (dentry.isRemoved || dir.isRemoved) problems.push("ENOENT");
    if (dir.file.kind !== "dir") problems.push("ENOTDIR");
    for (let at: Dentry | undefined = dir; at; at = at.parent) if (at === dentry) problems.push("EINVAL");
    const onto = dir.file.children.get(name);
    if (!onto || onto.file === dentry.file) return problems;
    const from = dentry.file.kind === "dir";
    const to = onto.file.kind === "dir";
    if (to && !from) problems.push("EISDIR");
    if (from && !to) problems.push("ENOTDIR");
    if (onto.file.children.size > 0) problems.push("ENOTEMPTY");
    return problems;
  }

  rename(dentry: Dentry, dir: Dentry, name: string): void {
    const onto = dir.file.children.get(name);
    // rename(2): two names of one file stay as they are.
    if (onto?.file === dentry.file) return;
    if (onto) this.remove(onto);
    dentry.parent!.file.children.delete(dentry.name);
    dentry.parent = dir;
    dentry.name = name;
    dentry.file.touches++;
    dir.file.children.set(name, dentry);
  }

  read({ data }: ModelFile, offset: number, count: number): Uint8Array {
    return data.slice(offset, offset + count);
  }

  write(file: ModelFile, offset: number, bytes: Uint8Array): void {
    if (bytes.byteLength > 0 && offset + bytes.byteLength > file.data.byteLength) {
      const longer = new Uint8Array(offset + bytes.byteLength);
      longer.set(file.data);
      file.data = longer;
    }
    if (bytes.byteLength > 0) file.data.set(bytes, offset);
    file.changes++;
  }

  truncate(file: ModelFile, size: number): void {
    file.touches++;
    if (size === file.data.byteLength) return;
    const other = new Uint8Array(size);
    other.set(file.data.subarray(0, size));
    file.data = other;
    file.changes++;
  }

  /** Every place below a directory, by its path. */
  *below(dir: Dentry, path = ""): Generator<[string, Dentry]> {
    for (const [name, dentry] of dir.file.children) {
      yield [`${path}/${name}`, dentry];
      yield* this.below(dentry, `${path}/${name}`);
    }
  }
}
