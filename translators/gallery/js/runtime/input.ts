import { decode, joined } from "./encoding.ts";
import { host, STDERR } from "./host.ts";

const CHUNK_BYTES = 64 * 1024;
const NEWLINE = 10;

/** The bytes of a descriptor, in the forms that programs want. translators/sdk/script/lux9.d.txt describes it to users. */
export class Input {
  readonly #fd: number;
  /** Where each of several files begins and ends. A line end may have been put between them. */
  readonly #ranges: readonly number[][];
  #bytes: Uint8Array | undefined;
  #isStreamed = false;

  constructor(fd: number, ranges: readonly number[][] = []) {
    this.#fd = fd;
    this.#ranges = ranges;
  }

  static of(bytes: Uint8Array): Input {
    const input = new Input(-1);
    input.#bytes = bytes;
    return input;
  }

  get size(): number {
    return this.#bytes?.length ?? host.size(this.#fd) ?? this.bytes().length;
  }

  bytes(): Uint8Array {
    if (this.#bytes) return this.#bytes;
    const parts = [...this.chunks()];
    return this.#bytes = parts.length === 1 ? parts[0] : joined(parts);
  }

  text(): string {
    const texts = this.files().map((file) => fileText(file.bytes())).filter((text) => text !== "");
    // A file's last line must not run into the next file's first.
    return texts.map((text, i) => i === texts.length - 1 || text.endsWith("\n") ? text : `${text}\n`).join(
      "",
    );
  }

  files(): Input[] {
    const bytes = this.bytes();
    if (this.#ranges.length < 2) return [Input.of(bytes)];
    return this.#ranges.map(([start, end]) => Input.of(bytes.subarray(start, end)));
  }

  json(): unknown {
    return JSON.parse(this.text());
  }

  read(offset: number, length: number): Uint8Array {
    if (!(Number.isSafeInteger(offset) && Number.isSafeInteger(length) && offset >= 0 && length >= 0)) {
      throw new RangeError(`Cannot read ${length} bytes at ${offset}: both must be whole numbers, 0 or more`);
    }
    const size = this.#bytes ? undefined : host.size(this.#fd);
    if (size === undefined) return this.bytes().slice(offset, offset + length);
    return this.#fill(new Uint8Array(Math.max(0, Math.min(length, size - offset))), offset);
  }

  *chunks(): Generator<Uint8Array> {
    if (this.#bytes) return yield this.#bytes;
    const isFile = host.size(this.#fd) !== undefined;
    if (this.#isStreamed && !isFile) {
      throw new Error("The input is a stream, and was read already: call bytes() or text() first to keep it");
    }
    this.#isStreamed = true;
    // A small input touches few pages of memory, each of which costs microseconds.
    for (let offset = 0;;) {
      const length = offset === 0 ? 4096 : CHUNK_BYTES;
      const chunk = this.#fill(new Uint8Array(length), isFile ? offset : undefined);
      if (chunk.length > 0) yield chunk;
      if (chunk.length < length) return;
      offset += length;
    }
  }

  *lines(): Generator<string> {
    for (const text of this.#ranges.length > 1 ? [this.text()] : this.#blocks()) {
      const lines = text.split("\n");
      if (lines.at(-1) === "") lines.pop();
      for (const line of lines) yield line.endsWith("\r") ? line.slice(0, -1) : line;
    }
  }

  /** The text in pieces that end with a line. */
  *#blocks(): Generator<string> {
    let rest: Uint8Array[] = [];
    let textOf = fileText;
    let isWide: boolean | undefined;
    for (const chunk of this.chunks()) {
      isWide ??= wideEncoding(chunk) !== undefined;
      const end = isWide ? 0 : chunk.lastIndexOf(NEWLINE) + 1;
      if (end > 0) {
        yield textOf(joined([...rest, chunk.subarray(0, end)]));
        [rest, textOf] = [[], narrowText];
      }
      rest.push(chunk.subarray(end));
    }
    yield textOf(joined(rest));
  }

  #fill(into: Uint8Array, offset: number | undefined): Uint8Array {
    let filled = 0;
    while (filled < into.length) {
      const count = host.read(
        this.#fd,
        into.subarray(filled),
        offset === undefined ? offset : offset + filled,
      );
      if (count === 0) return into.slice(0, filled);
      filled += count;
    }
    return into;
  }
}

function wideEncoding([first, second]: Uint8Array): "utf-16le" | "utf-16be" | undefined {
  if (first === 0xff && second === 0xfe) return "utf-16le";
  if (first === 0xfe && second === 0xff) return "utf-16be";
}

/** Without its byte order mark. */
function fileText(bytes: Uint8Array): string {
  const wide = wideEncoding(bytes);
  if (wide) return decode(bytes.subarray(2), wide);
  return narrowText(bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf ? bytes.subarray(3) : bytes);
}

let isNoted = false;

/** As the gallery's other modules do, it takes the lines that are not UTF-8 for windows-1252. */
function narrowText(bytes: Uint8Array): string {
  const whole = host.decode(bytes);
  if (whole !== undefined) return whole;
  if (!isNoted) host.write(STDERR, "The input is not UTF-8 and was read as windows-1252\n");
  isNoted = true;
  const lines: string[] = [];
  for (let at = 0; at < bytes.length;) {
    const line = bytes.subarray(at, at = bytes.indexOf(NEWLINE, at) + 1 || bytes.length);
    lines.push(host.decode(line) ?? decode(line, "windows-1252"));
  }
  return lines.join("");
}
