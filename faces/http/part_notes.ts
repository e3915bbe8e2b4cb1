import type { Grant } from "../access/mod.ts";
import { Errno, errnoOf } from "../../os/mod.ts";
import type { Condition, Files, PartJournal } from "../client/files/mod.ts";

/** An unfinished file in the tree. */
export interface PartNote {
  readonly part: string;
  /** Who writes it, and so may remove it. */
  readonly grant: Grant;
  /** Of a resumable upload. Any other part ends with the request that writes it. */
  readonly upload?: {
    readonly path: string;
    readonly length: number;
    readonly condition: Condition;
    readonly metadata: string;
    readonly modifiedMs?: number;
    readonly follow?: boolean;
    readonly expiresMs: number;
  };
}

/** The unfinished files of a home, each noted in a file, so that a restart can go on with them or remove them. */
export class PartNotes {
  readonly #folder: string;
  readonly #notes = new Map<string, PartNote>();
  /** Those that an earlier process or a lost connection left. */
  readonly #abandoned: Set<string>;

  constructor(httpFolder: string) {
    this.#folder = `${httpFolder}/parts`;
    Deno.mkdirSync(this.#folder, { recursive: true, mode: 0o700 });
    for (const { name } of Deno.readDirSync(this.#folder)) {
      try {
        this.#notes.set(name, JSON.parse(Deno.readTextFileSync(`${this.#folder}/${name}`)));
      } catch (thrown) {
        // A torn note has no part yet. An unreadable one stays for the next start.
        if (thrown instanceof SyntaxError) Deno.removeSync(`${this.#folder}/${name}`);
      }
    }
    this.#abandoned = new Set(this.#notes.keys());
  }

  get all(): ReadonlyMap<string, PartNote> {
    return this.#notes;
  }

  /** Returns its id. */
  add(note: PartNote): string {
    const id = crypto.randomUUID();
    Deno.writeTextFileSync(`${this.#folder}/${id}`, JSON.stringify(note));
    this.#notes.set(id, note);
    return id;
  }

  delete(id: string): void {
    if (this.#notes.delete(id)) Deno.removeSync(`${this.#folder}/${id}`);
  }

  /** For the `Files` of one connection. When that is lost, as by revoking, its parts are left to `sweep`. */
  journalOf(grant: Grant, isLost: () => boolean): PartJournal {
    return {
      note: (part) => {
        const id = this.add({ part, grant });
        return { [Symbol.dispose]: () => isLost() ? void this.#abandoned.add(id) : this.delete(id) };
      },
    };
  }

  /** Removes expired uploads, and parts that nobody writes any more. Unreachable ones are retried at the next sweep. */
  async sweep(connect: (grant: Grant) => Promise<Files>): Promise<void> {
    for (const [id, { part, grant, upload }] of this.#notes) {
      if (upload ? upload.expiresMs > Date.now() : !this.#abandoned.has(id)) continue;
      try {
        const files = await connect(grant);
        await using _tree = files.tree;
        await files.remove(part, { recursive: true });
      } catch (thrown) {
        if (!FINAL.includes(errnoOf(thrown))) continue;
      }
      this.#abandoned.delete(id);
      this.delete(id);
    }
  }
}

const FINAL: readonly number[] = [Errno.ENOENT, Errno.ENOTDIR, Errno.EACCES, Errno.EPERM];
