import { Buffer } from "node:buffer";
import { NineError, pathOfBytes, type Source, type Timestamp } from "../../9p/mod.ts";
import { otherFormat } from "./compression.ts";
import {
  BLOCK,
  LONG_BYTES_MAX,
  PAX_BYTES_MAX,
  type Sparse,
  type TarEntry,
  type TarKind,
  TYPES,
} from "./entry.ts";
import { decodeHeader, type Header } from "./header.ts";
import { decodePax, type PaxRecords, paxText } from "./pax.ts";
import { checkMap, parseMap, readGnuMap, readLeadingMap } from "./sparse.ts";
import { xattrsOf } from "./xattrs.ts";

const BUFFER = 64 * 1024;
/** Bytes after the end of the archive are read up to this, so that its writer does not block. */
const TRAILER_BYTES_MAX = 1024 * 1024;
/** The path of pax headers in archives that version 0.1.0 has stored, which have the names of attributes as they are. */
const PLAIN_PATH = "PaxHeaders/records";
const KINDS = new Map<string, TarKind>([
  ...Object.entries(TYPES).map(([kind, type]) => [type, kind as TarKind] as const),
  ["\0", "file"],
  ["7", "file"],
  ["S", "file"],
]);

/** A member that cannot be taken, and why. The next one may be. */
export interface Refused {
  readonly refused: string;
  readonly path: string;
}

/** Reads an archive from its beginning to its end, and holds no more of it than a header and what the caller asks for. */
export class TarReader implements Source {
  readonly #source: Source;
  readonly #buffer = new Uint8Array(BUFFER);
  #start = 0;
  #end = 0;
  #isEnd = false;
  /** Bytes that were taken so far. */
  #at = 0;
  /** Of the present member: what is left of its contents, and how much stands behind them. */
  #left = 0;
  #padding = 0;
  #name = "";
  readonly #global: PaxRecords = new Map();
  #globalBytes = 0;
  #peeked: { readonly member: TarEntry | Refused | undefined } | undefined;

  readonly #names: TextDecoder | undefined;

  /** `names` decodes names that are not UTF-8. Without it their bytes are written out, as `gr\xf6\xdfe.txt`. */
  constructor(source: Source, names?: TextDecoder) {
    this.#names = names;
    this.#source = source;
  }

  /**
   * The next member; undefined at the end. What was not read of the one before is passed over. EINVAL for what is no
   * archive, EIO where it ends in the middle.
   */
  async next(): Promise<TarEntry | Refused | undefined> {
    if (this.#peeked !== undefined) {
      const { member } = this.#peeked;
      this.#peeked = undefined;
      return member;
    }
    await this.#skip(this.#left + this.#padding);
    this.#left = this.#padding = 0;
    const local: PaxRecords = new Map();
    let localBytes = 0;
    let isPlain = false;
    let gnuMap: Sparse | undefined;
    for (;;) {
      const at = this.#at;
      const block = await this.#block();
      if (block === undefined) {
        await this.#drain();
        return undefined;
      }
      const header = at === 0 ? firstHeader(block) : decodeHeader(block, at);
      if (!Number.isSafeInteger(header.size) || header.size < 0) {
        throw new NineError("EINVAL", `The member at byte ${at} has ${header.size} bytes`);
      }
      switch (header.type) {
        case "x":
        case "g":
          isPlain = nameOf(header.path) === PLAIN_PATH;
          for (const [key, value] of decodePax(await this.#whole(header.size, PAX_BYTES_MAX))) {
            (header.type === "x" ? local : this.#global).set(key, value);
          }
          // Records add up over any number of headers.
          if (header.type === "x") localBytes += header.size;
          else this.#globalBytes += header.size;
          if (Math.max(localBytes, this.#globalBytes) > PAX_BYTES_MAX) {
            throw new NineError(
              "EINVAL",
              `The archive has too many bytes of pax records at byte ${at}; the limit is ${PAX_BYTES_MAX}`,
            );
          }
          if (this.#global.size > 1000) {
            throw new NineError("EINVAL", "The archive has too many global records");
          }
          continue;
        case "L":
        case "K": {
          const name = await this.#whole(header.size, LONG_BYTES_MAX);
          const end = name.indexOf(0);
          local.set(header.type === "L" ? "path" : "linkpath", end < 0 ? name : name.subarray(0, end));
          continue;
        }
        case "S":
          gnuMap = await readGnuMap(block, at, () => this.#whole(BLOCK, BLOCK));
          break;
        case "V":
          await this.#skip(padded(header.size));
          continue;
      }
      return await this.#entry(header, new Map([...this.#global, ...local]), isPlain, gnuMap);
    }
  }

  /** Throws where there is no archive. What comes first is still to come. */
  async peek(): Promise<void> {
    this.#peeked ??= { member: await this.next() };
  }

  /** Contents of the present member; null at their end. */
  async read(into: Uint8Array): Promise<number | null> {
    if (this.#left === 0) return null;
    const count = await this.#take(into.subarray(0, Math.min(into.length, this.#left)));
    if (count === 0) throw this.#torn();
    this.#left -= count;
    return count;
  }

  async #entry(
    header: Header,
    pax: PaxRecords,
    isPlain: boolean,
    gnuMap?: Sparse,
  ): Promise<TarEntry | Refused> {
    const text = (key: string) => {
      const value = pax.get(key);
      return value && (nameOf(value) ?? new TextDecoder().decode(value));
    };
    const number = (key: string, other: number) => {
      const value = text(key);
      if (value === undefined) return other;
      if (/^\d{1,15}$/.test(value)) return Number(value);
      throw new NineError(
        "EINVAL",
        `The archive has the invalid ${key} ${JSON.stringify(value.slice(0, 40))}`,
      );
    };
    const size = number("size", header.size);
    const kind = KINDS.get(header.type);
    // Some programs say sizes of what has no contents.
    const follows = kind === undefined || kind === "file" || kind === "link" ? size : 0;
    this.#left = follows;
    this.#padding = padded(follows) - follows;
    const pathBytes = pax.get("GNU.sparse.name") ?? pax.get("path") ?? header.path;
    const [path, target] = [pathBytes, pax.get("linkpath") ?? header.target].map((bytes) =>
      this.#pathOf(bytes)
    );
    this.#name = path ?? "?";
    if (path === undefined || target === undefined) {
      return {
        refused: "its name is not UTF-8, and too long to be written out: pass --encoding",
        path: new TextDecoder().decode(pathBytes),
      };
    }
    const major = number("GNU.sparse.major", 0);
    if (major > 1) return { refused: `its sparse format is ${major}; this version reads 0 and 1`, path };
    let sparse = gnuMap;
    if (major === 1 || pax.has("GNU.sparse.size")) {
      sparse = {
        size: number("GNU.sparse.realsize", number("GNU.sparse.size", 0)),
        extents: major === 1
          ? await readLeadingMap(() => this.#mapBlock())
          : parseMap(text("GNU.sparse.map") ?? ""),
      };
    }
    if (sparse) checkMap(sparse, this.#left);
    if (kind === undefined) {
      return {
        refused: `its type is ${JSON.stringify(header.type)}, which this version does not support`,
        path,
      };
    }
    return {
      // Before there was a type for directories, a slash said so.
      kind: kind === "file" && path.endsWith("/") ? "directory" : kind,
      path,
      target,
      size: this.#left,
      xattrs: xattrsOf(pax, isPlain),
      ...(sparse && { sparse }),
      mode: header.mode,
      major: header.major,
      minor: header.minor,
      uid: number("uid", header.uid),
      gid: number("gid", header.gid),
      uname: text("uname") ?? header.uname,
      gname: text("gname") ?? header.gname,
      mtime: timestamp(text("mtime")) ?? { sec: header.mtime, nsec: 0 },
      atime: timestamp(text("atime")),
    };
  }

  /** Name by name, since a folder in UTF-8 may hold a file in Latin-1. */
  #pathOf(bytes: Uint8Array): string | undefined {
    const text = nameOf(bytes);
    if (text !== undefined) return text;
    const decoder = this.#names;
    if (decoder === undefined) return pathOfBytes(bytes);
    const names = Buffer.from(bytes).toString("latin1").split("/").map((name) => Buffer.from(name, "latin1"));
    return names.map((name) => nameOf(name) ?? decoder.decode(name)).join("/");
  }

  /** A block of the map with which a sparse member begins. */
  async #mapBlock(): Promise<Uint8Array> {
    if (this.#left < BLOCK) {
      throw new NineError(
        "EINVAL",
        `The map of the sparse file ${JSON.stringify(this.#name)} is longer than its member`,
      );
    }
    this.#left -= BLOCK;
    return await this.#whole(BLOCK, BLOCK);
  }

  /** The next header; undefined at the end of the archive. */
  async #block(): Promise<Uint8Array | undefined> {
    const block = new Uint8Array(BLOCK);
    const count = await this.#fill(block);
    if (count === 0) {
      if (this.#at === 0) throw new NineError("EINVAL", "The input is empty: a tar archive was expected");
      return undefined;
    }
    if (count < BLOCK) throw (this.#at === count ? otherFormat(block) : undefined) ?? this.#torn();
    return block.every((byte) => byte === 0) ? undefined : block;
  }

  async #whole(size: number, most: number): Promise<Uint8Array> {
    if (size > most) {
      throw new NineError("EINVAL", `The archive has a header of ${size} bytes; the limit is ${most}`);
    }
    const bytes = new Uint8Array(size);
    if (await this.#fill(bytes) < size) throw this.#torn();
    await this.#skip(padded(size) - size);
    return bytes;
  }

  async #skip(count: number): Promise<void> {
    const into = new Uint8Array(Math.min(count, BUFFER));
    for (let left = count; left > 0;) {
      const taken = await this.#take(into.subarray(0, Math.min(left, into.length)));
      if (taken === 0) throw this.#torn();
      left -= taken;
    }
  }

  async #drain(): Promise<void> {
    const into = new Uint8Array(BUFFER);
    for (let left = TRAILER_BYTES_MAX; left > 0;) {
      const taken = await this.#take(into);
      if (taken === 0) return;
      left -= taken;
    }
  }

  async #fill(into: Uint8Array): Promise<number> {
    let done = 0;
    while (done < into.length) {
      const count = await this.#take(into.subarray(done));
      if (count === 0) break;
      done += count;
    }
    return done;
  }

  /** At least one byte, or 0 at the end. */
  async #take(into: Uint8Array): Promise<number> {
    if (this.#start === this.#end) {
      if (this.#isEnd) return 0;
      let count: number | null = 0;
      while (count === 0) count = await this.#source.read(this.#buffer);
      this.#isEnd = count === null;
      this.#start = 0;
      this.#end = count ?? 0;
    }
    const count = Math.min(into.length, this.#end - this.#start);
    into.set(this.#buffer.subarray(this.#start, this.#start + count));
    this.#start += count;
    this.#at += count;
    return count;
  }

  #torn(): NineError {
    const where = this.#name === "" ? "" : `, in or after ${JSON.stringify(this.#name)}`;
    return new NineError("EIO", `The archive is truncated after ${this.#at} bytes${where}`);
  }
}

/** Other formats are looked for only after tar, as a member's name may begin with any bytes. */
function firstHeader(block: Uint8Array): Header {
  try {
    return decodeHeader(block, 0);
  } catch (thrown) {
    throw otherFormat(block) ?? thrown;
  }
}

/** Undefined for what is no UTF-8. */
function nameOf(bytes: Uint8Array): string | undefined {
  try {
    return paxText(bytes);
  } catch {
    return undefined;
  }
}

function padded(size: number): number {
  return Math.ceil(size / BLOCK) * BLOCK;
}

/** `1700000000.123456789`, of which more digits than nine are left out. */
function timestamp(text: string | undefined): Timestamp | undefined {
  if (text === undefined) return undefined;
  const [, sign, whole, part = ""] = /^(-?)(\d{1,12})(?:\.(\d*))?$/.exec(text) ?? [];
  if (whole === undefined) {
    throw new NineError("EINVAL", `The archive has the invalid time ${JSON.stringify(text.slice(0, 40))}`);
  }
  const nsec = Number(part.slice(0, 9).padEnd(9, "0"));
  if (sign === "") return { sec: Number(whole), nsec };
  return nsec === 0 ? { sec: -Number(whole), nsec } : { sec: -Number(whole) - 1, nsec: 1_000_000_000 - nsec };
}
