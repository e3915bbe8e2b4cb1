import { Database, NineError, Reserve } from "lux9";
import { type Cause, History, HISTORY_SCHEMA, type Key, type Update } from "./history.ts";
import { LIMITS, TRANSACTIONS_MAX, USER_TRANSACTIONS_MAX } from "./limits.ts";
import { Transaction, type TransactionRow, TRANSACTIONS_SCHEMA } from "./transaction.ts";

/** The keys as they are now, or as a transaction sees them. */
export interface View {
  find(by: "name" | "file", wanted: string | number): Key | undefined;
  /** Of a key that exists. */
  value(name: string): Uint8Array;
  /** In the order of `file`; none at the end. */
  list(afterFile: number, count: number): Key[];
  update(updates: readonly Update[], cause: Cause): void;
}

/** The id of the present keys, where a transaction's may stand. */
export const PRESENT = 0;

/** The history and the open transactions, on disk. Each change is atomic, and synced before it returns. */
export class Store implements Disposable {
  readonly history: History;
  readonly #db: Database;
  readonly #reserve: Reserve;
  readonly #present: View = {
    find: (by, wanted) => this.history.find(this.history.head().id, by, wanted),
    value: (name) => this.history.value(this.history.head().id, name),
    list: (afterFile, count) => this.history.list(this.history.head().id, afterFile, count),
    update: (updates, cause) => this.#apply(updates, () => this.#commit(updates, cause)),
  };

  constructor(folder: string, readonly limits = LIMITS, readonly now = Date.now) {
    this.#db = new Database(`${folder}/kv.db`, [HISTORY_SCHEMA + TRANSACTIONS_SCHEMA]);
    this.history = new History(this.#db, limits);
    this.#reserve = new Reserve(this.#db);
    this.#reserve.fill();
  }

  view(id: number, user: string): View {
    return id === PRESENT ? this.#present : this.transaction(id, user);
  }

  /** The only way to a transaction, so that no user reaches another's. */
  transaction(id: number, user: string): Transaction {
    const sql = "SELECT * FROM transactions WHERE id = ? AND usedMs > ?";
    const row = this.#db.get<TransactionRow>(sql, id, this.#expiredMs);
    if (!row) throw new NineError("ENOENT", "The transaction has ended: begin another");
    if (row.user !== user) throw new NineError("EACCES", `The transaction ${row.name} is another user's`);
    return new Transaction(this.history, this.#reserve, row, this.now);
  }

  transactions(): TransactionRow[] {
    return this.#db.all("SELECT * FROM transactions WHERE usedMs > ? ORDER BY id", this.#expiredMs);
  }

  begin(name: string, user: string): TransactionRow {
    const open = this.transactions();
    if (open.some((one) => one.name === name)) {
      throw new NineError("EEXIST", `There is a transaction ${name} already: choose another name`);
    }
    if (
      open.length >= TRANSACTIONS_MAX ||
      open.filter((one) => one.user === user).length >= USER_TRANSACTIONS_MAX
    ) {
      const limits = `${USER_TRANSACTIONS_MAX} for a user and ${TRANSACTIONS_MAX} in all`;
      throw new NineError(
        "EDQUOT",
        `Too many transactions are open; the limit is ${limits}: commit or abort one`,
      );
    }
    const row = {
      id: randomId(),
      name,
      user,
      base: this.history.head().id,
      usedMs: this.now(),
      hasListed: 0,
      drafts: 0,
    };
    this.#reserve.shrink(() => {
      this.#expire();
      this.#db.run("INSERT INTO transactions VALUES (?, ?, ?, ?, ?, ?, ?)", ...Object.values(row));
    });
    return row;
  }

  /** On disk, so that a draft which a crash has lost still counts. The next synced change syncs this one too. */
  countDraft(id: number, change: 1 | -1): void {
    const sql = "UPDATE transactions SET drafts = drafts + ? WHERE id = ?";
    this.#db.transaction(() => this.#db.run(sql, change, id), { syncs: false });
  }

  /** Ends the transaction, also where it has a conflict. After any other error it stays open. */
  commit(transaction: Transaction): void {
    const { id, name, user, base, drafts } = transaction.row;
    // The writer may not know: shells do not check close.
    if (drafts > 0) {
      throw new NineError("EIO", `A write to a key of ${name} was not stored: abort it, and begin again`);
    }
    const updates = transaction.updates();
    const conflict = updates.length > 0 ? transaction.conflict() : undefined;
    this.#apply(conflict === undefined ? updates : [], () => {
      this.#db.run("DELETE FROM transactions WHERE id = ?", id);
      if (updates.length > 0 && conflict === undefined) {
        this.#commit(updates, { user, action: "commit", transaction: name });
      }
    });
    if (conflict === undefined) return;
    throw new NineError(
      "EBUSY",
      `${JSON.stringify(conflict)} has changed since commit ${base}, so ${name} was aborted: begin it again`,
    );
  }

  abort({ row }: Transaction): void {
    this.#reserve.shrink(() => this.#db.run("DELETE FROM transactions WHERE id = ?", row.id));
  }

  /** A new commit, so that it can be undone too. */
  rollback(target: number, user: string): void {
    this.#reserve.grow(() => this.#commit(this.history.undo(target), { user, action: "rollback", target }));
  }

  [Symbol.dispose](): void {
    this.#db[Symbol.dispose]();
  }

  /** Removals work on a full disk. They free nothing while the history has the old values, so it is forgotten then. */
  #apply(updates: readonly Update[], change: () => void): void {
    const reserve = this.#reserve;
    if (updates.some(({ value }) => value)) return reserve.grow(change);
    reserve.shrink(change);
    if (updates.length === 0 || !reserve.isFull()) return;
    const needed = Math.min(this.history.head().id, ...this.transactions().map(({ base }) => base));
    while (reserve.shrink(() => this.history.forgetSome(needed), { syncs: false }));
    reserve.reclaim();
  }

  #commit(updates: Iterable<Update>, cause: Cause): void {
    this.history.commit(updates, cause, this.now());
    this.#expire();
    this.history.prune(Math.min(...this.transactions().map(({ base }) => base)));
    this.#db.run("DELETE FROM transactions WHERE base < ?", this.history.oldest());
  }

  #expire(): void {
    this.#db.run("DELETE FROM transactions WHERE usedMs <= ?", this.#expiredMs);
  }

  get #expiredMs(): number {
    return this.now() - this.limits.idleSec * 1000;
  }
}

/** For a transaction or a new key. It needs no counter on disk, and the sum of two is as unlikely to repeat. */
export function randomId(): number {
  return 2 ** 16 + Math.floor(Math.random() * 2 ** 50);
}
