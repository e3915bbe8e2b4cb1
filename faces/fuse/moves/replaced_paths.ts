import type { FileSystem } from "../file_system.ts";
import type { Inode } from "../inodes.ts";
import { UNINTERRUPTED } from "../kernel/request.ts";
import { OutdatedPaths } from "./outdated_paths.ts";

/**
 * Keeps a name from being called missing in the wrong directory of a local node: the kernel may have come by a name that another
 * directory has by now. Only that case is refused, because the kernel does not repeat mkdir, link and symlink after ESTALE.
 */
export class ReplacedPaths {
  readonly #outdated = new OutdatedPaths();
  readonly #walks = new Set<Promise<void>>();

  constructor(readonly fs: FileSystem) {}

  /** Defined while a changed name is being looked up. Wait for it before `check`. */
  get pending(): Promise<unknown> | undefined {
    return this.#walks.size > 0 ? Promise.all(this.#walks) : undefined;
  }

  /** Call when another client has changed the name that `dir` has in `above`. That may also be the late news of its creation. */
  changed(above: Inode, name: string, dir: Inode): void {
    const walk = Promise.try(() => this.fs.server.walk(above.node, name, UNINTERRUPTED))
      .then((node) => {
        if (this.fs.server.qid(node).path !== dir.attr.qid.path) this.#outdated.movedAgain(dir);
      })
      // If the name leads nowhere, nothing is found below it either.
      .catch(() => {})
      .then(() => void this.#walks.delete(walk));
    this.#walks.add(walk);
  }

  /** Throws ESTALE once for each thread that may have reached `dir` by a replaced name. */
  check(pid: number, dir: Inode): void {
    this.#outdated.check(pid, dir);
  }
}
