import { Buffer } from "node:buffer";
import { basename, dirname, join } from "node:path";
import { isPresent, syncFile } from "../../os/mod.ts";
import { concatenate } from "../../lib/concatenate.ts";
import { diskFull, roomAt } from "../../state/disk/mod.ts";
import { NO_SEAL, parseSeal, type Seal, SEAL_START, sealOf } from "./seal.ts";
import { listDirectory } from "../../os/libc/mod.ts";

/** The log may use this part of the disk's reserve, so that it records the removals on a full disk. */
const RESERVE_PART = 1 / 16;

/** How many files are kept by default. */
export const AUDIT_FILES = 8;

export interface Rotation {
  /** The size at which a new file is started; 16 MiB. */
  readonly fileBytes?: number;
  /** How many files are kept; 8. */
  readonly files?: number;
}

/** The paths of a log's files, oldest first. */
export function auditFiles(folder: string): string[] {
  const names = isPresent(folder) ? listDirectory(folder) : [];
  return names.filter((name) => /^\d{8}\.jsonl$/.test(name)).sort().map((name) => join(folder, name));
}

/** The end of the chain on disk. One call at a time. */
export class ChainFiles {
  #last: Seal = NO_SEAL;
  #number = 1;
  #size = 0;
  /** A write has failed, and may have left a part of its batch. */
  #isTorn = false;
  /** Bytes behind the last seal that were found at the start, as a crash leaves them. They are cut off. */
  unsealedBytes = 0;

  private constructor(readonly folder: string, public rotation: Rotation) {}

  static async open(folder: string, rotation: Rotation): Promise<ChainFiles> {
    const chain = new ChainFiles(folder, rotation);
    for (const [age, path] of auditFiles(folder).reverse().entries()) {
      const bytes = await Deno.readFile(path);
      const { seal, end } = lastSeal(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength));
      if (age === 0) {
        chain.#number = parseInt(basename(path), 10);
        chain.#size = end;
        chain.unsealedBytes = bytes.byteLength - end;
        chain.#isTorn = chain.unsealedBytes > 0;
      }
      chain.#last = seal ?? NO_SEAL;
      if (seal) break;
    }
    return chain;
  }

  get #path(): string {
    return join(this.folder, `${String(this.#number).padStart(8, "0")}.jsonl`);
  }

  /** Appends lines and their seal, wholly or not at all. */
  async append(text: string): Promise<void> {
    await this.#mend();
    if (this.#size >= (this.rotation.fileBytes ?? 16 * 1024 * 1024)) await this.#rotate();
    const utf8 = new TextEncoder();
    const lines = utf8.encode(text);
    const seal = await sealOf(this.#last, lines);
    const bytes = concatenate([lines, utf8.encode(`${JSON.stringify(seal)}\n`)]);
    const { available, reserve } = roomAt(isPresent(this.folder) ? this.folder : dirname(this.folder));
    if (available - bytes.byteLength < reserve * (1 - RESERVE_PART)) throw diskFull(this.folder);
    try {
      if (!isPresent(this.folder)) await Deno.mkdir(this.folder, { mode: 0o700 });
      await Deno.writeFile(this.#path, bytes, { append: true, mode: 0o600 });
    } catch (thrown) {
      this.#isTorn = true;
      await this.#mend();
      throw thrown;
    }
    this.#size += bytes.byteLength;
    this.#last = seal;
  }

  async sync(): Promise<void> {
    if (isPresent(this.#path)) await syncFile(this.#path);
  }

  async #mend(): Promise<void> {
    if (this.#isTorn && isPresent(this.#path)) await Deno.truncate(this.#path, this.#size);
    this.#isTorn = false;
  }

  async #rotate(): Promise<void> {
    await this.sync();
    for (const path of auditFiles(this.folder).slice(0, 1 - (this.rotation.files ?? AUDIT_FILES))) {
      await Deno.remove(path);
    }
    this.#number++;
    this.#size = 0;
  }
}

function lastSeal(bytes: Buffer): { seal?: Seal; end: number } {
  for (let at = bytes.length; at > 0 && (at = bytes.lastIndexOf(`\n${SEAL_START}`, at - 1)) >= 0;) {
    const end = bytes.indexOf("\n", at + 1) + 1;
    const seal = parseSeal(bytes.toString("utf8", at + 1, end));
    if (seal) return { seal, end };
  }
  return { end: 0 };
}
