import { z } from "zod";
import { holderOf, type LockJournal, type LockRecord, LockType } from "../../../9p/mod.ts";
import { ignoreErrnoSync, NineError, reasonOf, syncFile } from "../../../os/mod.ts";
import { dirname } from "node:path";

/** The file is written afresh when it has grown by this much, and by as much as it had then. */
const GROWTH_BYTES = 512 * 1024;
/** Of a longer file only the end is read. */
const BYTES_MAX = 64 * 1024 * 1024;
const SYNC_DELAY_MS = 1000;

const LINE = z.object({
  file: z.string().regex(/^\d{1,20}$/).transform((text) =>
    Number.isSafeInteger(+text) ? +text : BigInt(text)
  ),
  type: z.enum(LockType),
  start: z.number().nonnegative(),
  length: z.number().nonnegative(),
  user: z.string(),
  procId: z.number(),
  clientId: z.string().refine((id) => holderOf(id) !== undefined),
  isLocal: z.boolean(),
  path: z.string().optional(),
  outsidePath: z.string().optional(),
  stamp: z.string().optional(),
});

/**
 * The file locks of a node's clients, as one line of JSON for each lock and unlock. A line is written before the client gets its
 * answer, which is enough for a killed node. Only holders on other machines outlive a loss of power. Their lines are synced
 * a second later, so that no lock waits for the disk.
 */
export class LockJournalFile implements LockJournal, AsyncDisposable {
  readonly restored: readonly LockRecord[];
  /** Undefined until the first change, and after a failed write: the next change then writes all locks afresh. */
  #file: Deno.FsFile | undefined;
  #roomBytes = 0;
  #hasFailed = false;
  #syncTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(readonly path: string, readonly onError: (thrown: unknown) => void) {
    this.restored = this.#read();
  }

  append(record: LockRecord, all: () => LockRecord[]): void {
    try {
      if (this.#file && this.#roomBytes > 0) this.#roomBytes -= write(this.#file, [record]);
      else this.#rewrite(all());
      this.#hasFailed = false;
      if (!record.isLocal) this.#syncSoon();
    } catch (thrown) {
      this.#close();
      if (!this.#hasFailed) this.#report("written", thrown);
      this.#hasFailed = true;
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#close();
    if (this.#syncTimer !== undefined) await this.#sync();
  }

  #read(): LockRecord[] {
    try {
      const bytes = ignoreErrnoSync(["ENOENT"], () => Deno.readFileSync(this.path));
      return new TextDecoder().decode(bytes?.subarray(-BYTES_MAX)).split("\n").flatMap(parseLine);
    } catch (thrown) {
      this.#report("read", thrown);
      return [];
    }
  }

  #rewrite(records: readonly LockRecord[]): void {
    this.#close();
    const temporary = `${this.path}.new`;
    this.#file = Deno.openSync(temporary, { write: true, create: true, truncate: true, mode: 0o600 });
    this.#roomBytes = write(this.#file, records) + GROWTH_BYTES;
    Deno.renameSync(temporary, this.path);
    if (records.some(({ isLocal }) => !isLocal)) this.#syncSoon();
  }

  #close(): void {
    this.#file?.close();
    this.#file = undefined;
  }

  #syncSoon(): void {
    this.#syncTimer ??= setTimeout(() => this.#sync(), SYNC_DELAY_MS);
  }

  async #sync(): Promise<void> {
    clearTimeout(this.#syncTimer);
    this.#syncTimer = undefined;
    try {
      await syncFile(this.path);
      await syncFile(dirname(this.path));
    } catch (thrown) {
      this.#report("synced", thrown);
    }
  }

  #report(verb: string, thrown: unknown): void {
    const text = `${this.path} cannot be ${verb} (${
      reasonOf(thrown)
    }), so a restart may free the file locks of mounts`;
    this.onError(new NineError("EIO", text));
  }
}

/** Returns the number of bytes. */
function write(file: Deno.FsFile, records: readonly LockRecord[]): number {
  const lines = records.map((record) => `${JSON.stringify({ ...record, file: `${record.file}` })}\n`);
  const bytes = new TextEncoder().encode(lines.join(""));
  for (let done = 0; done < bytes.length;) done += file.writeSync(bytes.subarray(done));
  return bytes.length;
}

function parseLine(line: string): LockRecord[] {
  try {
    return [LINE.parse(JSON.parse(line))];
  } catch {
    // A loss of power or a full disk can tear the last line.
    return [];
  }
}
