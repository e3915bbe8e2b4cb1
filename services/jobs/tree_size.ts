import { S } from "../../9p/client_only.ts";
import { ignoreErrno } from "../../os/mod.ts";

interface TreeLocation {
  readonly path: string;
  readonly side: {
    entries(dir: string): AsyncIterable<{ name: string; isDirectory?: boolean }>;
    stat(path: string, follows: false): Promise<{ mode: number | null; size: number } | undefined>;
  };
}

/** This machine's files. Unlike a host server, it holds no descriptor that a job's Worker would leave open in the node. */
export const LOCAL_FILES: TreeLocation["side"] = {
  entries: (dir) => Deno.readDir(dir),
  stat: (path) => ignoreErrno(["ENOENT"], Deno.lstat(path)),
};

/** A shorter copy shows no time left, and is not slowed by a second walk. */
const AFTER_MS = 1000;

/** Adds up the files below a path while they are copied, for the time left. Nothing is counted unless that is shown. */
export class TreeSize implements Disposable {
  /** Undefined until all are counted. */
  bytes: number | undefined;
  #isOver = false;
  #names = 0;
  readonly #timer: ReturnType<typeof setTimeout> | undefined;

  /** With a file named `rules`, some files may not be copied, and the size stays unknown. */
  constructor(placeOf: () => TreeLocation, readonly rules?: string, isShown = Deno.stderr.isTerminal()) {
    if (!isShown) return;
    // The copy itself reports a file that cannot be read.
    const count = async () => this.bytes = await this.#sizeOf(placeOf()) || undefined;
    this.#timer = setTimeout(() => count().catch(() => {}), AFTER_MS);
  }

  async #sizeOf({ side, path: dir }: TreeLocation): Promise<number> {
    let bytes = 0;
    for await (const { name, isDirectory } of side.entries(dir)) {
      this.#isOver ||= name === this.rules;
      if (this.#isOver) return NaN;
      const path = `${dir}/${name}`;
      const attr = isDirectory ? undefined : await side.stat(path, false);
      if (isDirectory) bytes += await this.#sizeOf({ side, path });
      else if (attr?.mode && (attr.mode & S.IFMT) === S.IFREG) bytes += attr.size;
      // This machine's side answers at once, and would give the copy no turn.
      if (++this.#names % 256 === 0) await new Promise((next) => setTimeout(next));
    }
    return bytes;
  }

  [Symbol.dispose](): void {
    this.#isOver = true;
    clearTimeout(this.#timer);
  }
}
