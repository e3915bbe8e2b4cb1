import { Buffer } from "node:buffer";
import { existsSync } from "node:fs";
import { copyFile, readFile } from "node:fs/promises";
import { basename, dirname } from "node:path";
import { crc32 } from "node:zlib";
import type { Entry } from "../protocol/mod.ts";
import { Slice } from "../../../lib/async/turns.ts";
import { isPresent, NineError } from "../../../os/mod.ts";
import { type Disk, type DiskFile, realDisk } from "../../../state/disk/mod.ts";
import { JOURNAL_FORMAT, journalHeader } from "../../home/mod.ts";

/** The journal is written anew when it has doubled and grown by this much. */
const GROWTH_BYTES = 8 * 1024 * 1024;
const WRITE_LENGTH = 256 * 1024;
const SUM_DIGITS = 8;
const MORE = "+";
const LAST = ".";

export interface Found {
  readonly entries: Entry[];
  /** The journal was started when the mesh was founded, and has no entry yet. */
  readonly isFresh: boolean;
  readonly damage?: string | undefined;
}

/**
 * A replica's file: a header, then a line for each entry with its CRC-32, a mark and JSON. The mark tells the last entry of a
 * write, so that a write counts whole or not at all.
 */
export class Journal {
  readonly #disk: Disk;
  readonly #name: string;
  /** Undefined while the file cannot be continued. */
  #file: DiskFile | undefined;
  #bytes = 0;
  #bytesMax = GROWTH_BYTES;

  constructor(readonly path: string) {
    this.#disk = realDisk(dirname(path));
    this.#name = basename(path);
  }

  /** Whether the next write has to be `replace`. */
  get isSpent(): boolean {
    return this.#file === undefined || this.#bytes > this.#bytesMax;
  }

  /** Throws EINVAL for the file of a later version. */
  async read(): Promise<Found> {
    if (!isPresent(this.path)) return { entries: [], isFresh: false };
    const bytes = await readFile(this.path);
    const start = bytes.indexOf("\n") + 1;
    const header = bytes.toString("latin1", 0, start);
    if (/^lux9 agreed \d+ /.test(header) && !header.startsWith(`${JOURNAL_FORMAT} `)) {
      throw new NineError("EINVAL", `${this.path} is of a later version of lux9: start that one`);
    }
    const { entries, end, isDamaged } = await parse(bytes, start);
    const isOriginal = header === journalHeader(this.path);
    if (isDamaged) await copyFile(this.path, `${this.path}.damaged`);
    if (isDamaged || !isOriginal) entries.push({ kind: "forgotten" });
    else if (entries.length > 0 && end === bytes.length) {
      this.#file = this.#disk.open(this.#name);
      this.#bytes = end;
      // The last process may have died before its sync. This one is about to repeat what it reads.
      await Promise.all([this.#file.sync(), this.#disk.syncFolder("")]);
    }
    const damage = `${this.path} is damaged after byte ${end}, and is kept as ${this.#name}.damaged. ` +
      "Only other members or a backup have what followed";
    return { entries, isFresh: entries.length === 0, damage: isDamaged ? damage : undefined };
  }

  /** Resolves when the entries are on disk; with `canWait`, the next write syncs them. After a failure the journal is spent. */
  async append(entries: readonly Entry[], canWait = false): Promise<void> {
    const file = this.#file!;
    const slice = new Slice();
    try {
      let text = "";
      for (const [at, entry] of entries.entries()) {
        const isLast = at === entries.length - 1;
        const line = (isLast ? LAST : MORE) + JSON.stringify(entry);
        text += `${sumOf(line)}${line}\n`;
        if (!isLast && text.length < WRITE_LENGTH) continue;
        this.#write(text);
        text = "";
        if (!isLast) await slice.yieldIfDue();
      }
      if (!canWait) await file.sync();
    } catch (thrown) {
      this.close();
      throw thrown;
    }
  }

  async replace(entries: readonly Entry[]): Promise<void> {
    const next = `${this.#name}.new`;
    this.close();
    try {
      this.#disk.makeFolder("");
      this.#file = this.#disk.open(next, { create: true });
      this.#file.truncate(this.#bytes = 0);
      this.#write(journalHeader(`${this.path}.new`));
      await this.append(entries);
      this.#disk.rename(next, this.#name);
      await this.#disk.syncFolder("");
      this.#bytesMax = 2 * this.#bytes + GROWTH_BYTES;
    } catch (thrown) {
      this.close();
      if (existsSync(`${this.path}.new`)) this.#disk.remove(next);
      throw thrown;
    }
  }

  close(): void {
    this.#file?.close();
    this.#file = undefined;
  }

  #write(text: string): void {
    const bytes = Buffer.from(text);
    this.#file!.pwrite(bytes, this.#bytes);
    this.#bytes += bytes.length;
  }
}

/** A write that was cut short has no last line. A whole line with a wrong sum is damage. */
async function parse(bytes: Buffer, start: number) {
  const entries: Entry[] = [];
  const slice = new Slice();
  let end = start;
  let count = 0;
  let isDamaged = false;
  for (let [at, stop] = [start, 0]; (stop = bytes.indexOf(0x0a, at)) >= 0; at = stop + 1) {
    const line = bytes.toString("utf8", at + SUM_DIGITS, stop);
    isDamaged = line === "" || bytes.toString("latin1", at, at + SUM_DIGITS) !== sumOf(line);
    if (isDamaged) break;
    entries.push(JSON.parse(line.slice(1)));
    if (line[0] === LAST) {
      end = stop + 1;
      count = entries.length;
    }
    await slice.yieldIfDue();
  }
  // The first write is never cut short: it is on disk before the file gets its name.
  return {
    entries: entries.slice(0, count),
    end,
    isDamaged: isDamaged || count === 0 && bytes.length > start,
  };
}

function sumOf(line: string): string {
  return crc32(line).toString(16).padStart(SUM_DIGITS, "0");
}
