import { Buffer } from "node:buffer";
import { Slice } from "../../lib/async/turns.ts";
import { NineError, reasonOf } from "../../os/mod.ts";
import { LINE_BYTES_MAX, type MemberLine, parseLine } from "./line.ts";
import { NameTable } from "./name_table.ts";
import { namesOf, withoutNul } from "./names.ts";

export const LISTING_BYTES_MAX = 256 * 1024 * 1024;
const MEMBERS_MAX = 2_000_000;
const DEPTH_MAX = 512;
const NOTES_MAX = 8;
/** Memory for a name, besides its line. */
const NAME_BYTES = 128;
const LF = 0x0a;

/** The number of the top directory. */
export const ROOT = 0;

export interface Member {
  readonly type: "file" | "directory" | "symlink";
  /** As it was listed. */
  readonly path: string;
  readonly key: string;
  readonly target?: string;
  readonly size?: number;
  readonly mtimeSec?: number;
  readonly executable?: boolean;
  /** Its offset in the input or, with `block`, in the output for that key. */
  readonly at?: number;
  readonly block?: string;
}

/** The values of a name. `LINE` is one more than the offset of its line. A directory without a line has zeros. */
const LINE = 0;
const TYPE = 1;
const SIZE = 2;
const MTIME = 3;
const EXECUTABLE = 4;
const COLUMNS = [LINE, TYPE, SIZE, MTIME, EXECUTABLE];
const TYPES = ["directory", "file", "symlink"] as const;
/** For a size or a time that is not listed. */
const NONE = -1;

/**
 * The tree that a listing describes, as unpacking would leave it: of two members with one path the later counts.
 * Members are numbered. Their attributes are in a table; keys and targets stay in the lines, which are parsed again.
 */
export class Listing {
  /** For the user: members that were renamed, replaced or left out. */
  readonly notes: string[] = [];
  readonly #bytes: Buffer;
  readonly #table: NameTable;
  /** In the order of their lines. */
  readonly #blocks: { readonly offset: number; readonly key: string }[] = [];
  #hasUnlisted = false;

  private constructor(bytes: Uint8Array) {
    this.#bytes = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
    this.#table = new NameTable(bytes.byteLength >> 7, COLUMNS.length);
  }

  /** Reads the output of a run, in pieces. EIO for a line that breaks the interface, E2BIG for too many. */
  static async parse(bytes: Uint8Array): Promise<Listing> {
    const listing = new Listing(bytes);
    const slice = new Slice();
    let offset = 0;
    for (let number = 1; offset < bytes.byteLength; number++) {
      const end = listing.#endOf(offset);
      try {
        listing.#addLine(offset, end);
      } catch (thrown) {
        if (thrown instanceof NineError) throw thrown;
        throw new NineError(
          "EIO",
          `Line ${number} of the listing is invalid: ${reasonOf(thrown).slice(0, 200)}`,
        );
      }
      const turn = number % 32 === 0 || end - offset > 1024 ? slice.yieldIfDue() : undefined;
      if (turn) await turn;
      offset = end + 1;
    }
    return listing;
  }

  /** About as much memory as it takes. */
  get memoryBytes(): number {
    return this.#bytes.byteLength + this.#table.size * NAME_BYTES;
  }

  /** The number of the member at these names. */
  find(names: readonly string[]): number | undefined {
    let at = ROOT;
    for (const name of names) if ((at = this.#table.find(at, name)) === 0) return undefined;
    return at;
  }

  /** The first directory on the way to these names whose members another run lists: its key, and how many names lead to it. */
  unlistedOnWay(names: readonly string[]): { key: string; count: number } | undefined {
    let at = ROOT;
    for (let count = 1; this.#hasUnlisted && count < names.length; count++) {
      if ((at = this.#table.find(at, names[count - 1])) === 0) return undefined;
      const offset = this.#table.value(at, LINE) - 1;
      const line = offset < 0 ? undefined : this.#lineAt(offset);
      if (line?.unlisted && line.type === "directory") return { key: line.key ?? "", count };
    }
  }

  /** The member of a directory that was listed after `previous`, or its first for 0; 0 if there is none. */
  next(directory: number, previous: number): number {
    return this.#table.next(directory, previous);
  }

  name(number: number): string {
    return this.#table.name(number);
  }

  member(number: number): Member {
    return new TableMember(this.#table, number, this.#lineAt);
  }

  readonly #lineAt = (offset: number): ParsedLine => {
    const line: MemberLine = JSON.parse(this.#bytes.toString("utf8", offset, this.#endOf(offset)));
    return { ...line, block: line.at === undefined ? undefined : this.#blockBefore(offset) };
  };

  #endOf(offset: number): number {
    const end = Uint8Array.prototype.indexOf.call(this.#bytes, LF, offset);
    return end < 0 ? this.#bytes.byteLength : end;
  }

  #addLine(offset: number, end: number): void {
    if (end - offset > LINE_BYTES_MAX) {
      throw new Error(`it has ${end - offset} bytes; the limit is ${LINE_BYTES_MAX}`);
    }
    const text = this.#bytes.toString("utf8", offset, end);
    if (text.trim() === "") return;
    const line = parseLine(text);
    if ("block" in line) this.#blocks.push({ offset, key: line.block });
    else this.#addMember(line, offset);
    if (this.#table.size + this.#blocks.length > MEMBERS_MAX) {
      throw new NineError("E2BIG", `The tree has more than ${MEMBERS_MAX} members, which is the limit`);
    }
  }

  #addMember(line: MemberLine, offset: number): void {
    const { path, type, target } = line;
    const table = this.#table;
    const names = namesOf(path);
    const isDirectory = type === "directory";
    this.#hasUnlisted ||= line.unlisted === true;
    if (names.length === 0) return isDirectory ? undefined : this.#note(path, "has no name, and is left out");
    if (names.length > DEPTH_MAX) {
      return this.#note(path, `is more than ${DEPTH_MAX} levels deep, and is left out`);
    }
    if (path[0] === "/" || path.includes("..") && path.split("/").includes("..")) {
      this.#note(path, `is shown as ${quoted(names.join("/"))}`);
    }
    const linked = type === "hardlink" ? this.find(namesOf(target!)) ?? ROOT : undefined;
    if (linked !== undefined && !this.#isLeaf(linked)) {
      return this.#note(path, `links to the missing ${quoted(target!)}, and is left out`);
    }
    const values = linked === undefined
      ? valuesOf(line, offset)
      : COLUMNS.map((column) => table.value(linked, column));
    let at = ROOT;
    for (const name of names) {
      if (this.#isLeaf(at)) {
        this.#note(path, `makes a directory of the earlier file ${quoted(table.name(at))}`);
        table.setValues(at, COLUMNS.map(() => 0));
      }
      at = table.findOrAdd(at, name);
    }
    if (!isDirectory && table.next(at, 0) !== 0) {
      return this.#note(path, "is a directory already, and stays one");
    }
    if (this.#isLeaf(at)) this.#note(path, "occurs more than once; the last is shown");
    table.setValues(at, values);
  }

  #isLeaf(number: number): boolean {
    return TYPES[this.#table.value(number, TYPE)] !== "directory";
  }

  #note(path: string, text: string): void {
    if (this.notes.length < NOTES_MAX) this.notes.push(`${quoted(path)} ${text}`);
    else this.notes[NOTES_MAX] = "There are more such members";
  }

  #blockBefore(offset: number): string | undefined {
    let low = 0;
    let high = this.#blocks.length;
    while (low < high) {
      const middle = low + high >> 1;
      if (this.#blocks[middle].offset < offset) low = middle + 1;
      else high = middle;
    }
    return this.#blocks[low - 1]?.key;
  }
}

function valuesOf({ type = "file", size = NONE, mtime, executable }: MemberLine, offset: number): number[] {
  // 9P2000 has 32 bits without a sign for a time.
  const mtimeSec = mtime === undefined ? NONE : Math.min(Math.max(0, Math.floor(mtime)), 2 ** 32 - 2);
  return [offset + 1, TYPES.indexOf(type as Member["type"]), size, mtimeSec, Number(executable === true)];
}

type ParsedLine = MemberLine & { readonly block?: string };

/** Its line is parsed when a field is first needed that the table lacks, so a directory is listed without that. */
class TableMember implements Member {
  readonly type: Member["type"];
  readonly size: number | undefined;
  readonly mtimeSec: number | undefined;
  readonly executable: boolean;
  readonly #offset: number;
  readonly #lineAt: (offset: number) => ParsedLine;
  #parsed: ParsedLine | undefined;

  constructor(table: NameTable, row: number, lineAt: (offset: number) => ParsedLine) {
    this.#offset = table.value(row, LINE) - 1;
    this.#lineAt = lineAt;
    const listed = (value: number) => value === NONE || this.#offset < 0 ? undefined : value;
    this.type = TYPES[table.value(row, TYPE)];
    this.size = listed(table.value(row, SIZE));
    this.mtimeSec = listed(table.value(row, MTIME));
    this.executable = table.value(row, EXECUTABLE) === 1;
  }

  get #line(): ParsedLine {
    return this.#parsed ??= this.#offset < 0 ? { path: "" } : this.#lineAt(this.#offset);
  }

  get path(): string {
    return withoutNul(this.#line.path);
  }

  get key(): string {
    return this.#line.key ?? "";
  }

  get target(): string | undefined {
    return this.type === "symlink" ? withoutNul(this.#line.target!).toWellFormed() : undefined;
  }

  get at(): number | undefined {
    return this.#line.at;
  }

  get block(): string | undefined {
    return this.#line.block;
  }
}

function quoted(path: string): string {
  return JSON.stringify(path.length > 200 ? `${path.slice(0, 200)}…` : path);
}
