import { O, type RemoteFile, splitPath, type Tree } from "../../../9p/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { childPath } from "./info.ts";

/** Notes unfinished files, so that those which a crash leaves can be removed. */
export interface PartJournal {
  /** Disposing of the result takes the note back. */
  note(part: string): Disposable;
}

/** Whether a name belongs to a file that is still being written. Listings leave these out. */
export function isPartName(name: string): boolean {
  return /^\.lux9-part-[0-9a-f]{24}$/.test(name);
}

/** A new hidden path in the directory of `path`. */
export function partBeside(path: string): string {
  return childPath(splitPath(path).dir, `.lux9-part-${crypto.getRandomValues(new Uint8Array(12)).toHex()}`);
}

/** A hidden name for a file or directory that is being made. Disposing removes it, unless it was committed. */
export class Part implements AsyncDisposable {
  isCommitted = false;

  private constructor(
    readonly tree: Tree,
    readonly dir: RemoteFile,
    readonly path: string,
    readonly note: Disposable | undefined,
  ) {}

  static async beside(tree: Tree, journal: PartJournal | undefined, target: string): Promise<Part> {
    const path = partBeside(target);
    using failing = new DisposableStack();
    const note = failing.use(journal?.note(path));
    const dir = await tree.walk(splitPath(path).dir, { follow: true });
    failing.move();
    return new Part(tree, dir, path, note);
  }

  async commit(target: string): Promise<void> {
    await this.tree.rename(this.path, target);
    this.isCommitted = true;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    using _noted = this.note;
    if (!this.isCommitted) await removePart(this.dir, splitPath(this.path).name).catch(() => {});
    this.dir.letGo();
  }
}

/** It goes by fids, since somebody may have moved the directory while the part grew. */
export async function removePart(dir: RemoteFile, name: string): Promise<void> {
  await using file = await ignoreErrno(["ENOENT"], dir.walk([name]));
  if (!file) return;
  if (file.isDirectory) {
    // The copy of a read-only directory is read-only.
    await file.setattr({ mode: 0o700 }).catch(() => {});
    await using opened = await file.clone();
    const inside = await Array.fromAsync((await opened.open(O.RDONLY)).list());
    // An output goes with its recipe.
    for (const entry of inside) await removePart(file, entry.name).catch(() => {});
  }
  await file.remove();
}
