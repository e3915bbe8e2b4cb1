import { decode, joined } from "./encoding.ts";
import { host, STDERR, STDIN, variable } from "./host.ts";
import { parseJson } from "./numbers.ts";
import { flushWhole } from "./output.ts";

const CHUNK_BYTES = 64 * 1024;
const NEWLINE = 10;

/** The bytes of a descriptor, in the forms that programs want. translators/sdk/script/lux9.d.txt describes it to users. */
export class Input {
  readonly #fd: number;
  /** Where each of several files begins and ends. A line end may have been put between them. */
  readonly #ranges: readonly number[][];
  #bytes: Uint8Array | undefined;
  #isStreamed = false;
  /** One for each file, if the translator has asked for names. */
  #names: readonly string[] | undefined;
  #further: Map<string, Input> | undefined;

  constructor(fd: number, ranges: readonly number[][] = []) {
    this.#fd = fd;
    this.#ranges = ranges;
  }

  static of(bytes: Uint8Array, name?: string): Input {
    const input = new Input(-1);
    input.#bytes = bytes;
    if (name !== undefined) input.#names = [name];
    return input;
  }

  /** The input of this run. A recipe's further inputs come first in the stream, and are set aside here. */
  static standard(): Input {
    const ranges = variable("LUX9_INPUTS")?.split(",").map((range) => range.split("-").map(Number)) ?? [];
    const keys: string[] = JSON.parse(variable("LUX9_USING") ?? "[]");
    const furtherBytes = ranges[keys.length]?.[0] ?? 0;
    const input = new Input(
      STDIN,
      ranges.slice(keys.length).map((range) => range.map((at) => at - furtherBytes)),
    );
    const further = input.#fill(new Uint8Array(furtherBytes), undefined);
    input.#further = new Map(keys.map((key, i) => [key, Input.of(further.subarray(...ranges[i]))]));
    const names = variable("LUX9_NAMES");
    if (names !== undefined) input.#names = JSON.parse(names);
    return input;
  }

  get name(): string {
    if (this.#names?.length === 1) return this.#names[0];
    if (this.#names) {
      throw new Error(
        `The input consists of ${this.#names.length} files: take the name of each of input.files()`,
      );
    }
    throw new Error(
      "The input has no name. Ask for names with `names: true` in manifest.yaml, or `export const names = true` " +
        "in a script without a manifest. Only the files of a recipe or of a path below /x have names. " +
        "In cases.yaml, give the case an `inputName`",
    );
  }

  using(key: string): Input {
    return Input.#find(key, () => this.#further?.get(key));
  }

  /** A further input for a preparation, which runs before standard input is read. */
  static further(key: string): Input {
    const singles: string[] = JSON.parse(variable("LUX9_USING") ?? "[]");
    return Input.#find(key, () => singles.includes(key) ? readFile(`/using/${key}`) : undefined);
  }

  static #find(key: string, single: () => Input | undefined): Input {
    const paths: string[] = JSON.parse(variable("LUX9_USING_FILES") ?? "[]");
    const wanted = paths.filter((path) => path === key || path.startsWith(`${key}/`));
    const input = wanted.length > 0 ? Input.#ofFolder(wanted) : single();
    if (input) return input;
    const [folder] = key.split("/");
    if (paths.some((path) => path.startsWith(`${folder}/`))) {
      throw new Error(`The further input ${folder} has no file ${key.slice(folder.length + 1)}`);
    }
    throw new Error(`There is no further input ${key}: add \`using: {${folder}: PATH}\` to the recipe`);
  }

  /** Each path is `KEY/NAME`. */
  static #ofFolder(paths: readonly string[]): Input {
    const contents = paths.map((path) => readFile(`/using/${path}`).bytes());
    let end = 0;
    const input = new Input(-1, contents.map(({ length }) => [end, end += length]));
    input.#bytes = joined(contents);
    input.#names = paths.map((path) => path.slice(path.indexOf("/") + 1));
    return input;
  }

  get size(): number {
    return this.#bytes?.length ?? this.#seekableSize() ?? this.bytes().length;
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
    if (this.#ranges.length < 2) return [Input.of(bytes, this.#names?.[0])];
    return this.#ranges.map(([start, end], i) => Input.of(bytes.subarray(start, end), this.#names?.[i]));
  }

  json(): unknown {
    return parseJson(this.text());
  }

  read(offset: number, length: number): Uint8Array {
    if (!(Number.isSafeInteger(offset) && Number.isSafeInteger(length) && offset >= 0 && length >= 0)) {
      throw new RangeError(`Cannot read ${length} bytes at ${offset}: both must be whole numbers, 0 or more`);
    }
    const size = this.#bytes ? undefined : this.#seekableSize();
    if (size === undefined) return this.bytes().slice(offset, offset + length);
    return this.#fill(new Uint8Array(Math.max(0, Math.min(length, size - offset))), offset);
  }

  *chunks(): Generator<Uint8Array> {
    if (this.#bytes) return yield this.#bytes;
    const isFile = this.#seekableSize() !== undefined;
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
    if (this.#ranges.length > 1) {
      for (const file of this.files()) yield* file.lines();
      return;
    }
    let lineEnd: string | undefined;
    for (const text of this.#blocks()) {
      // Only a file without any LF has lines that end with CR.
      lineEnd ??= text.includes("\n") ? "\n" : "\r";
      const lines = text.split(lineEnd);
      if (lines.at(-1) === "") lines.pop();
      for (const line of lines) yield line.endsWith("\r") ? line.slice(0, -1) : line;
    }
  }

  /** The text in pieces that end with a line. */
  *#blocks(): Generator<string> {
    let rest: Uint8Array[] = [];
    let textOf: typeof narrowText = fileText;
    const earlier: Uint8Array[] = [];
    let isWide: boolean | undefined;
    for (const chunk of this.chunks()) {
      isWide ??= wideEncoding(chunk) !== undefined;
      const end = isWide ? 0 : chunk.lastIndexOf(NEWLINE) + 1;
      if (end > 0) {
        yield textOf(joined([...rest, chunk.subarray(0, end)]), earlier);
        [rest, textOf] = [[], narrowText];
      }
      rest.push(chunk.subarray(end));
    }
    yield textOf(joined(rest), earlier);
  }

  /** Undefined for a stream. Behind further inputs the offsets would be wrong, so the rest is read as a stream too. */
  #seekableSize(): number | undefined {
    return this.#further?.size ? undefined : host.size(this.#fd);
  }

  #fill(into: Uint8Array, offset: number | undefined): Uint8Array {
    // If an earlier stage has failed, the read ends this run. The next stage may need no more than the output so far.
    if (offset === undefined) flushWhole();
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

export function readFile(path: string): Input {
  const fd = host.open(path);
  try {
    return Input.of(new Input(fd).bytes());
  } finally {
    host.close(fd);
  }
}

function wideEncoding([first, second]: Uint8Array): "utf-16le" | "utf-16be" | undefined {
  if (first === 0xff && second === 0xfe) return "utf-16le";
  if (first === 0xfe && second === 0xff) return "utf-16be";
}

/** Without its byte order mark. */
function fileText(bytes: Uint8Array, earlier: Uint8Array[] = []): string {
  const wide = wideEncoding(bytes);
  if (wide) return decode(bytes.subarray(2), wide);
  return narrowText(
    bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf ? bytes.subarray(3) : bytes,
    earlier,
  );
}

const SAMPLE_PIECES_MAX = 16;
let isNoted = false;

/** As in the gallery's other modules, an encoding other than UTF-8 is detected. `earlier` collects the file's pieces that have told it. */
function narrowText(bytes: Uint8Array, earlier: Uint8Array[]): string {
  const whole = host.decode(bytes);
  if (whole !== undefined) return whole;
  if (earlier.length < SAMPLE_PIECES_MAX) earlier.push(bytes);
  const answer = host.decodeLegacy(joined(earlier), bytes);
  const name = answer.slice(0, answer.indexOf("\n"));
  if (!isNoted) host.write(STDERR, `The input is not UTF-8 and was read as ${name}\n`);
  isNoted = true;
  return answer.slice(name.length + 1);
}
