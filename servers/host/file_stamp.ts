import { path as cString } from "./libc/cstring.ts";
import { wordsOf } from "./libc/statx.ts";
import type { Times } from "../../lib/time/clock_grain.ts";

/** Detects whether a file was changed or replaced, at a fifth of the cost of Deno's stat. */
export class FileStamp {
  readonly #path: Uint8Array<ArrayBuffer>;
  /** All zeros for a file that is not there. */
  readonly #last = new Uint32Array(WORDS.length);

  /** `path` is absolute; symlinks are followed. */
  constructor(path: string) {
    const shared = cString(path);
    this.#path = shared.slice(0, shared.indexOf(0) + 1);
  }

  /** Whether the file's identity, size and times, or its absence, are the same as at the last call. */
  isSame(): boolean {
    const words = wordsOf(this.#path);
    let isSame = true;
    for (let i = 0; i < WORDS.length; i++) {
      const now = words ? words[WORDS[i]] : 0;
      if (now === this.#last[i]) continue;
      this.#last[i] = now;
      isSame = false;
    }
    return isSame;
  }

  /** The file's times at the last call of `isSame`. Deno's own stat drops the fraction of the ctime. */
  get times(): Times {
    const [ctimeSec, , ctimeNsec, mtimeSec, , mtimeNsec] = this.#last.subarray(WORDS.indexOf(24));
    return { ctimeSec, ctimeNsec, mtimeSec, mtimeNsec };
  }
}

/** Words of `struct statx`: type and mode, inode, size, times of change, device. */
const WORDS = [7, 8, 9, 10, 11, 24, 25, 26, 28, 29, 30, 34, 35];
