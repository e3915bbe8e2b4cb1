import { exists, ignoreErrnoSync, removeQuietly, statIfThere } from "../../os/mod.ts";

export interface Mismatch {
  /** Relative to the thin folder. */
  readonly path: string;
  /** The descriptor of the expected version, in base64. */
  readonly content: string;
  /** The file's ctime after the read, as `SECONDS.NANOSECONDS`. It tells damage from an edit. */
  readonly ctime: string;
}

/** Further mismatches are noted by the next read, once the folder has taken these. */
const NOTES_BYTES_MAX = 256 << 10;

/**
 * Tells a thin folder which of its files did not have a chunk. The readers are the state Worker, a backup's Worker and
 * `lux9 volume verify`, which may run while the node is stopped. So they leave notes in a file in the volume's directory.
 */
export class MismatchNotes {
  readonly #file: string;

  /** `volume` is the volume's directory, and `root` its number for the thin folder. */
  constructor(volume: string, root: number) {
    this.#file = `${volume}/mismatches-${root}`;
  }

  get isEmpty(): boolean {
    return !exists(this.#file);
  }

  add({ path, content, ctime }: Mismatch): void {
    const line = `\n${JSON.stringify([path, content, ctime])}`;
    try {
      if ((statIfThere(this.#file)?.size ?? 0) > NOTES_BYTES_MAX || this.#read().includes(line)) return;
      Deno.writeTextFileSync(this.#file, line, { append: true });
    } catch {
      // The disk may be full or read-only. The failed read still reports its error.
    }
  }

  /** Returns the notes, and removes them. */
  take(): Mismatch[] {
    const text = this.#read();
    removeQuietly(this.#file);
    return text.split("\n").flatMap((line) => {
      try {
        const [path, content, ctime] = JSON.parse(line);
        return [{ path: String(path), content: String(content), ctime: String(ctime) }];
      } catch {
        // The line is empty, or was cut short.
        return [];
      }
    });
  }

  #read(): string {
    return ignoreErrnoSync(["ENOENT", "EACCES"], () => Deno.readTextFileSync(this.#file)) ?? "";
  }
}
