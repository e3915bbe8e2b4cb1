const TILDE = 0x7e;
const CR = 0x0d;
const LF = 0x0a;
const ESCAPES: Readonly<Record<string, Escape>> = { ".": "hang up", d: "detach" };

export type Escape = "hang up" | "detach";

/** Finds the escapes of ssh in typed bytes: at the start of a line, `~.` hangs up, `~d` detaches, and `~~` is one tilde. */
export class Escapes {
  #isAtLineStart = true;
  #holdsTilde = false;

  /** The bytes for the job, up to the first escape. */
  scan(typed: Uint8Array): { bytes: Uint8Array; escape?: Escape } {
    const passed: number[] = [];
    for (const byte of typed) {
      if (this.#holdsTilde) {
        this.#holdsTilde = false;
        const escape = ESCAPES[String.fromCharCode(byte)];
        if (escape) return { bytes: Uint8Array.from(passed), escape };
        if (byte !== TILDE) passed.push(TILDE);
      } else if (this.#isAtLineStart && byte === TILDE) this.#holdsTilde = true;
      if (!this.#holdsTilde) passed.push(byte);
      this.#isAtLineStart = byte === CR || byte === LF;
    }
    return { bytes: Uint8Array.from(passed) };
  }
}
