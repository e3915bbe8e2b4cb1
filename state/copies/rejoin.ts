import { rmSync } from "node:fs";
import { join } from "node:path";
import type { DatabaseSync, StatementSync } from "node:sqlite";
import type { CopyKey } from "../record/mod.ts";
import { NineError } from "../../os/mod.ts";
import { type Journal, openDatabase, RowsReader, run } from "../store/mod.ts";
import {
  contentsIn,
  Fetching,
  packMessage,
  type Stored,
  type SyncStore,
  unpackMessage,
} from "../sync/mod.ts";
import type { Author } from "../tree/mod.ts";
import { RemoteState } from "../directories/mod.ts";
import { agreedColumns } from "./exchange_format.ts";
import type { VaultRejoin } from "./exchange_messages.ts";
import { parseHead, STATE, stateMessage } from "./state_messages.ts";
import { sqlitePaths } from "../../lib/sqlite_paths.ts";

/** The tables that a state merge needs: documents, journal and authors. */
export const STATE_TABLES = ["document", "extent", "journal", "change", "author", "copy"] as const;
/** A temporary database next to the volume's. */
const DATABASE = "rejoin.sqlite";

export interface RejoinOptions {
  readonly folder: string;
  readonly volume: string;
  readonly self: { readonly author: Author; readonly key: CopyKey };
  readonly store: SyncStore & Disposable;
  readonly journal: Journal;
  /** Set if the state is a vault's. */
  readonly vault?: VaultRejoin;
}

/**
 * Receives a peer's state, for a replica that lacks records which the peer has pruned. Documents and journal
 * go into a temporary database, and then the missing chunks are fetched.
 */
export class Rejoin implements Disposable {
  readonly #options: RejoinOptions;
  readonly #db: DatabaseSync;
  #reader: RowsReader | undefined;
  #state: RemoteState | undefined;
  #contents: Stored[] = [];
  /** Contents left to be fetched on demand. */
  readonly later: Stored[] = [];
  #fetching: Fetching | undefined;

  constructor(options: RejoinOptions) {
    this.#options = options;
    removeRejoin(options.folder);
    this.#db = openDatabase(join(options.folder, DATABASE));
    run(this.#db, "PRAGMA journal_mode = OFF");
    run(this.#db, "PRAGMA synchronous = OFF");
  }

  /** The state to merge, once everything has arrived. */
  get state(): RemoteState | undefined {
    return this.#fetching?.isThrough ? this.#state : undefined;
  }

  /** Contents that the peer lacks too. */
  get absent(): Stored[] {
    return this.#contents.filter((_, i) => this.#fetching!.absent.has(i));
  }

  /** Handles a message and returns the replies. Throws EINVAL if it breaks the protocol. */
  take(message: Uint8Array): Uint8Array[] {
    const kind = message[0];
    if (this.#reader === undefined) this.#begin(message);
    else if (kind === STATE.rows) {
      this.#reader.add(message.subarray(1));
      if (this.#reader.isEnded) return this.#endRows();
    } else if (kind === STATE.chunks && this.#fetching !== undefined) {
      const chunks = unpackMessage(message.subarray(1));
      if (chunks.kind !== "chunks") {
        throw new NineError("EINVAL", `${chunks.kind} arrived instead of chunks`);
      }
      this.#fetching.receive(chunks);
      return this.#ask();
    } else throw new NineError("EINVAL", `A message of the unknown or unexpected kind ${kind} arrived`);
    return [];
  }

  [Symbol.dispose](): void {
    if (this.#state) this.#state.free();
    else this.#db.close();
    this.#state = undefined;
    this.#options.store[Symbol.dispose]();
    removeRejoin(this.#options.folder);
  }

  #begin(message: Uint8Array): void {
    const head = parseHead(message);
    const db = this.#db;
    const columns = agreedColumns(head, STATE_TABLES);
    if (head.volume !== this.#options.volume) {
      throw new NineError("EINVAL", "The other side has another volume");
    }
    const inserts: StatementSync[] = STATE_TABLES.map((table, i) =>
      db.prepare(
        `INSERT INTO ${table}(${columns[i].join(", ")}) VALUES(${columns[i].map(() => "?").join(", ")})`,
      )
    );
    this.#reader = new RowsReader(columns.map(({ length }) => length), (table, values) => {
      try {
        inserts[table].run(...values);
      } catch (thrown) {
        throw new NineError(
          "EINVAL",
          `A row of ${STATE_TABLES[table]} is invalid: ${(thrown as Error).message}`,
        );
      }
    });
    run(db, "BEGIN");
  }

  #endRows(): Uint8Array[] {
    run(this.#db, "COMMIT");
    const { self, store, journal, vault } = this.#options;
    const state = this.#state = new RemoteState(this.#db, self);
    // A fork with a peer's state is resolved or refused just before the merge.
    if (vault) state.checkNoFork(journal, vault.yieldsFork ? self.author : undefined);
    for (const content of contentsIn(state.unseen(journal))) {
      (store.putsOff?.(content) ? this.later : this.#contents).push(content);
    }
    this.#fetching = new Fetching(store, this.#contents.map((content) => store.pieceOf(content)));
    return this.#ask();
  }

  #ask(): Uint8Array[] {
    const want = this.#fetching!.ask();
    return want ? [stateMessage(STATE.want, packMessage(want))] : [];
  }
}

/** Removes the temporary database, also one that a killed process left. */
export function removeRejoin(folder: string): void {
  for (const path of sqlitePaths(join(folder, DATABASE))) rmSync(path, { force: true });
}
