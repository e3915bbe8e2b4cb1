const BYTES_MAX = 4096;
const QUOTE = 0x22;
const BACKSLASH = 0x5c;
/** `[` and `{`, `]` and `}` differ in this bit alone. */
const CURLY = 0x20;
const OPEN = 0x7b;
const CLOSE = 0x7d;

/** The top level of a JSON message that is too long to keep. Clients write the id before or behind the parameters. */
export class Outline {
  readonly #kept: number[] = [];
  #depth = 0;
  #isInString = false;
  #isEscaped = false;

  add(bytes: Uint8Array): void {
    for (const byte of bytes) {
      const depth = this.#depth;
      if (this.#isEscaped) this.#isEscaped = false;
      else if (byte === QUOTE) this.#isInString = !this.#isInString;
      else if (this.#isInString) this.#isEscaped = byte === BACKSLASH;
      else if ((byte | CURLY) === OPEN) this.#depth++;
      else if ((byte | CURLY) === CLOSE) this.#depth--;
      if (Math.min(depth, this.#depth) < 2 && this.#kept.length < BYTES_MAX) this.#kept.push(byte);
    }
  }

  get id(): string | number | undefined {
    try {
      const { id } = JSON.parse(new TextDecoder().decode(Uint8Array.from(this.#kept)));
      return typeof id === "string" || typeof id === "number" ? id : undefined;
    } catch {
      return undefined;
    }
  }
}
