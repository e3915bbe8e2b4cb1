/** The streams of the Encoding and Compression Standards. */
import { bytesOf, TextDecoder, TextEncoder } from "../encoding.ts";
import { missing } from "../missing.ts";
import { library } from "./library.ts";

/** zlib adds 16 for gzip's header. */
const WINDOW_BITS = new Map([["gzip", 15 + 16], ["deflate", 15], ["deflate-raw", 15]]);

class Transform<In, Out extends { length: number }> {
  readonly readable: ReadableStream<Out>;
  readonly writable: WritableStream<In>;

  /** At the end of the stream, `convert` gets `empty`. */
  constructor(empty: In, convert: (chunk: In, isLast: boolean) => Out[]) {
    const pass = (pieces: Out[], to: TransformStreamDefaultController<Out>) => {
      for (const piece of pieces) if (piece.length > 0) to.enqueue(piece);
    };
    // As in Node, a write ends without a reader.
    const { readable, writable } = new (library("streams").TransformStream)<In, Out>(
      {
        transform: (chunk, to) => pass(convert(chunk, false), to),
        flush: (to) => pass(convert(empty, true), to),
      },
      undefined,
      { highWaterMark: 16 },
    );
    this.readable = readable;
    this.writable = writable;
  }
}

export class TextEncoderStream extends Transform<string, Uint8Array> {
  readonly encoding = "utf-8";

  constructor() {
    let half = "";
    super("", (chunk, isLast) => {
      const text = half + chunk;
      half = !isLast && /[\ud800-\udbff]/.test(text.slice(-1)) ? text.slice(-1) : "";
      return [new TextEncoder().encode(text.slice(0, text.length - half.length))];
    });
  }
}

export class TextDecoderStream extends Transform<Uint8Array, string> {
  constructor(...args: ConstructorParameters<typeof TextDecoder>) {
    const decoder = new TextDecoder(...args);
    super(new Uint8Array(), (chunk, isLast) => [decoder.decode(chunk, { stream: !isLast })]);
    Object.assign(this, decoder);
  }
}

export class CompressionStream extends Transform<Uint8Array, Uint8Array> {
  constructor(format: string) {
    super(new Uint8Array(), zlibConverter("Deflate", format));
  }
}

export class DecompressionStream extends Transform<Uint8Array, Uint8Array> {
  constructor(format: string) {
    super(new Uint8Array(), zlibConverter("Inflate", format));
  }
}

function zlibConverter(
  kind: "Deflate" | "Inflate",
  format: string,
): (chunk: Uint8Array, isLast: boolean) => Uint8Array[] {
  if (format === "brotli") missing("brotli");
  const windowBits = WINDOW_BITS.get(format);
  if (!windowBits) throw new TypeError(`There is no format ${format}, only gzip, deflate and deflate-raw`);
  const pieces: Uint8Array[] = [];
  const start = () =>
    Object.assign(new (library("zlib")[kind])({ windowBits, raw: format === "deflate-raw" }), {
      onData: (piece: Uint8Array) => void pieces.push(piece.slice()),
    });
  let zlib = start();
  return (chunk, isLast) => {
    const bytes = bytesOf(chunk);
    // A gzip file may have several members, and zeros behind them.
    if (zlib.ended && format === "gzip" && bytes[0]) zlib = start();
    if (!zlib.ended && (isLast || bytes.length > 0)) zlib.push(bytes, isLast);
    if (zlib.err || isLast && !zlib.ended) {
      throw new TypeError(`The data is not valid ${format}: ${zlib.msg || "it ends early"}`);
    }
    return pieces.splice(0);
  };
}
