import { writeAll } from "../../../lib/io/write_all.ts";
import { type Duplex, NineError } from "../../../9p/mod.ts";

const LINE_BYTES_MAX = 16 * 1024;
const NEWLINE = 10;

/** Lines of JSON on a stream. Where both ends take turns, the stream can carry another protocol afterwards. */
export class JsonLines<In, Out> {
  readonly #bytes = new Uint8Array(LINE_BYTES_MAX);
  #length = 0;

  constructor(readonly duplex: Duplex) {}

  async send(message: Out): Promise<void> {
    const bytes = new TextEncoder().encode(`${JSON.stringify(message)}\n`);
    await writeAll(this.duplex, bytes);
  }

  /** Undefined at the end of the stream. */
  async receive(): Promise<In | undefined> {
    for (;;) {
      const end = this.#bytes.subarray(0, this.#length).indexOf(NEWLINE);
      if (end >= 0) return this.#take(end);
      if (this.#length === LINE_BYTES_MAX) {
        throw new NineError("EPROTO", `A line of more than ${LINE_BYTES_MAX} bytes`);
      }
      const count = await this.duplex.read(this.#bytes.subarray(this.#length)).catch(() => null);
      if (count === null) return undefined;
      this.#length += count;
    }
  }

  #take(end: number): In {
    const line = new TextDecoder().decode(this.#bytes.subarray(0, end));
    this.#bytes.copyWithin(0, end + 1, this.#length);
    this.#length -= end + 1;
    return JSON.parse(line);
  }
}
