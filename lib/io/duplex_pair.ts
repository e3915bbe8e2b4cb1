/** Bytes buffered in one direction before a write waits. */
const HELD_BYTES_MAX = 256 * 1024;

/** One direction of a stream in memory. */
class Pipe {
  #parts: Uint8Array[] = [];
  #held = 0;
  #isClosed = false;
  #wake: (() => void)[] = [];

  async write(bytes: Uint8Array): Promise<number> {
    while (!this.#isClosed && this.#held >= HELD_BYTES_MAX) await this.#news();
    if (this.#isClosed) throw new Error("The stream is closed");
    this.#parts.push(bytes.slice());
    this.#held += bytes.byteLength;
    this.#tell();
    return bytes.byteLength;
  }

  async read(into: Uint8Array): Promise<number | null> {
    while (this.#parts.length === 0) {
      if (this.#isClosed) return null;
      await this.#news();
    }
    const count = Math.min(into.byteLength, this.#parts[0].byteLength);
    into.set(this.#parts[0].subarray(0, count));
    this.#parts[0] = this.#parts[0].subarray(count);
    if (this.#parts[0].byteLength === 0) this.#parts.shift();
    this.#held -= count;
    this.#tell();
    return count;
  }

  close(): void {
    this.#isClosed = true;
    this.#tell();
  }

  #news(): Promise<void> {
    return new Promise((wake) => this.#wake.push(wake));
  }

  #tell(): void {
    for (const wake of this.#wake.splice(0)) wake();
  }
}

type End = Pick<Pipe, "read" | "write" | "close">;

/** Both ends of a stream in memory, each a `Duplex` of 9p/. */
export function duplexPair(): [End, End] {
  const there = new Pipe();
  const back = new Pipe();
  const close = () => {
    there.close();
    back.close();
  };
  return [
    { read: (into) => back.read(into), write: (bytes) => there.write(bytes), close },
    { read: (into) => there.read(into), write: (bytes) => back.write(bytes), close },
  ];
}
