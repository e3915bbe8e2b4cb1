import type { CopySide } from "../../../9p/client/copy/side.ts";
import { S } from "../../../9p/qid.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { partName } from "./part_name.ts";

/** `made`: the folder has yet to get its rights. `opened`: it was read-only, and has yet to become so again. */
type Mark = "made" | "opened";

/**
 * Notes on the disk what a restore still owes to the folders above the restored paths. Without that, the next attempt would take
 * them for the user's own, and leave them as they are. A mark lies beside its folder, so that removing it keeps the folder's time.
 */
export class FolderMarks {
  readonly #present = new Set<string>();

  constructor(readonly side: CopySide) {}

  /** Finds the marks that an earlier attempt has left. */
  async load(folder: string): Promise<void> {
    for (const name of [nameOf(folder, "made"), nameOf(folder, "opened")]) {
      if (await this.side.stat(name)) this.#present.add(name);
    }
  }

  has(folder: string, mark: Mark): boolean {
    return this.#present.has(nameOf(folder, mark));
  }

  /** Call before the change. */
  async add(folder: string, mark: Mark): Promise<void> {
    // A restore into a volume is never continued.
    if (this.side.isRemote || this.has(folder, mark)) return;
    await this.side.make(nameOf(folder, mark), { mode: S.IFDIR | 0o700 });
    this.#present.add(nameOf(folder, mark));
  }

  async clear(folder: string): Promise<void> {
    if (this.#present.size === 0) return;
    for (const name of [nameOf(folder, "made"), nameOf(folder, "opened")]) {
      if (this.#present.delete(name)) await ignoreErrno(["ENOENT"], this.side.remove(name));
    }
  }
}

/** No file has a NUL in its name, so no part of a file has this name. */
function nameOf(folder: string, mark: Mark): string {
  return partName(`${folder}\0${mark}`);
}
