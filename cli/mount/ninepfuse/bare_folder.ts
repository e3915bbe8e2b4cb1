import { c, errno, failure, OPEN } from "../../../os/libc/mod.ts";
import { bytesOfPath } from "../../../9p/mod.ts";

/**
 * The folder underneath a mount. fusermount can replace a dead mount only in two steps, and a program that keeps trying may
 * write into the folder in the milliseconds between them. The new mount must not hide its files.
 */
export class BareFolder implements Disposable {
  readonly #fd: number;
  /** The user was warned at the start that these are hidden. */
  readonly #known: ReadonlySet<string>;

  /** Call it before the folder is mounted. */
  constructor(readonly path: string) {
    this.#fd = c.open(Uint8Array.of(...bytesOfPath(path), 0), OPEN.RDONLY | OPEN.CLOEXEC, 0);
    if (this.#fd < 0) throw failure(errno(), `Cannot open ${path}`);
    this.#known = new Set(this.#names());
  }

  /** Moves files that have appeared underneath the mount into a new folder beside it, and returns its path if there were any. */
  rescue(): string | undefined {
    const names = this.#names().filter((name) => !this.#known.has(name));
    if (names.length === 0) return undefined;
    const beside = `${this.path}.recovered-${new Date().toISOString().replaceAll(":", "")}`;
    Deno.mkdirSync(beside, { mode: 0o700 });
    for (const name of names) Deno.renameSync(`/proc/self/fd/${this.#fd}/${name}`, `${beside}/${name}`);
    return beside;
  }

  #names(): string[] {
    return Array.from(Deno.readDirSync(`/proc/self/fd/${this.#fd}`), ({ name }) => name);
  }

  [Symbol.dispose](): void {
    c.close(this.#fd);
  }
}
