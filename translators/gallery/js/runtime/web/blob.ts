/** Blob and File of the File API. */
import { bytesOf, isBytes, joined, TextDecoder, TextEncoder } from "../encoding.ts";
import { library } from "./library.ts";

interface Options {
  readonly type?: string;
  readonly endings?: string;
  readonly lastModified?: number;
}

export class Blob {
  readonly #bytes: Uint8Array;
  readonly #type: string;

  constructor(parts: Iterable<unknown> = [], options: Options | null = null) {
    if (typeof parts !== "object") throw new TypeError("The parts of a Blob must be in an array");
    this.#bytes = joined([...parts].map((part) => {
      if (part instanceof Blob) return part.#bytes;
      if (isBytes(part)) return bytesOf(part);
      return new TextEncoder().encode(
        options?.endings === "native" ? `${part}`.replaceAll("\r\n", "\n") : `${part}`,
      );
    }));
    const type = `${options?.type ?? ""}`;
    this.#type = /[^ -~]/.test(type) ? "" : type.toLowerCase();
  }

  get size(): number {
    return this.#bytes.length;
  }

  get type(): string {
    return this.#type;
  }

  slice(start?: number, end?: number, type?: string): Blob {
    return new Blob([this.#bytes.subarray(start, end)], { type });
  }

  bytes(): Promise<Uint8Array> {
    return Promise.resolve(this.#bytes.slice());
  }

  arrayBuffer(): Promise<ArrayBuffer> {
    return Promise.resolve(this.#bytes.slice().buffer);
  }

  text(): Promise<string> {
    return Promise.resolve(new TextDecoder().decode(this.#bytes));
  }

  stream(): ReadableStream<Uint8Array> {
    return new (library("streams").ReadableStream)({
      type: "bytes",
      start: (controller) => {
        if (this.size > 0) controller.enqueue(this.#bytes.slice());
        controller.close();
      },
    });
  }
}

export class File extends Blob {
  readonly #name: string;
  readonly #lastModified: number;

  constructor(parts: Iterable<unknown>, name: string, options?: Options) {
    super(parts, options);
    if (name === undefined) throw new TypeError("A File needs a name");
    this.#name = `${name}`.toWellFormed();
    this.#lastModified = Number(options?.lastModified ?? Date.now()) || 0;
  }

  get name(): string {
    return this.#name;
  }

  get lastModified(): number {
    return this.#lastModified;
  }
}
