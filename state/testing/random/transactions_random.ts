/**
 * Programs that use one SQLite database with a rollback journal on several replicas at random. Exchanges come in the
 * middle of transactions. Run by `transactions_random_test.ts`, or by hand with `deno run -A FILE FIRST COUNT`.
 *
 * In this model, a database is its header and its commits, and a journal has the commits to roll back to, and a nonce.
 */
import assert from "node:assert/strict";
import { PAGE_BYTES_MIN } from "../../store/mod.ts";
import { lostName } from "../../tree/mod.ts";
import type { Random } from "../../tree/testing/simulation.ts";
import { type Copy, cross } from "../copies.ts";
import { meetRepairing, runSchedules } from "../schedules.ts";

export const DATABASE = "SQLite format 3\0..\x01\x01";
const JOURNAL = [0xd9, 0xd5, 0x05, 0xf9, 0x20, 0xa1, 0x63, 0xd7];
/** Marks a database of which only some pages are written. */
const HALF = "~";
const utf8 = new TextEncoder();

type JournalMode = "delete" | "truncate";

/** Models a program that has written its journal, and what the file server does for it. */
export class Transaction {
  readonly #copy: Copy;
  readonly #database: number;
  readonly #journal: number;
  readonly #commits: string;
  #spills = 0;

  constructor(copy: Copy, readonly word: string, readonly mode: JournalMode = "delete") {
    this.#copy = copy;
    this.#commits = commitsOf(copy, "db");
    this.#database = copy.at("db");
    if (hasJournal(copy, "db")) {
      copy.write("db", DATABASE + this.#commits);
      if (mode === "delete") copy.rm("db-journal");
    }
    this.#journal = copy.find("db-journal") ?? copy.writeNew("db-journal", "");
    copy.held.add(this.#database).add(this.#journal);
    copy.uses.set(this.#database, "database").set(this.#journal, "private");
    this.#write(this.#journal, Uint8Array.of(...JOURNAL, ...utf8.encode(`${this.#commits}|${word}`)));
  }

  /** Writes some more of the pages. */
  spill(): this {
    this.#writeDatabase(`${this.word}${HALF}${++this.#spills}`);
    return this;
  }

  get isDisplaced(): boolean {
    return this.#copy.find("db") !== this.#database;
  }

  /** Returns whether it succeeded: a displaced program cannot remove its journal. */
  commit(): boolean {
    this.#writeDatabase(`${this.word},`);
    if (this.mode === "truncate") this.#write(this.#journal, new Uint8Array());
    else if (!this.isDisplaced) this.#copy.rm("db-journal");
    this.kill();
    return this.mode === "truncate" || !this.isDisplaced;
  }

  #writeDatabase(end: string): void {
    const copy = this.#copy;
    if (copy.index.node(this.#database)!.nlink === 0) {
      const name = `db.conflict-00000000-${this.word.padStart(8, "0")}`;
      copy.link(this.#database, name);
      copy.link(this.#journal, `${name}-journal`);
    }
    this.#write(this.#database, utf8.encode((DATABASE + this.#commits + end).padEnd(PAGE_BYTES_MIN)));
  }

  kill(): void {
    const copy = this.#copy;
    for (const ino of copy.held) if (copy.index.node(ino)!.nlink === 0) copy.log("forget", { ino });
    copy.apply();
    copy.held.clear();
    copy.uses.clear();
  }

  #write(ino: number, bytes: Uint8Array): void {
    const { mode, uid, gid, flags, atime, mtime } = this.#copy.index.node(ino)!;
    this.#copy.log("attributes", { ino, mode, uid, gid, flags, atime, mtime, size: 0 });
    if (bytes.length > 0) this.#copy.log("write", { ino, offset: 0, bytes });
    this.#copy.log("settle", { ino });
    this.#copy.apply();
  }
}

function hasJournal(copy: Copy, path: string): boolean {
  return copy.find(`${path}-journal`) !== undefined && copy.row(`${path}-journal`).size > 0;
}

/** The commits that SQLite would find. Throws if it would find a corrupt database. */
function commitsOf(copy: Copy, path: string): string {
  const text = copy.read(path).slice(DATABASE.length).trimEnd();
  if (!hasJournal(copy, path)) {
    assert.ok(!text.includes(HALF), `${path} has half a transaction, and no journal`);
    return text;
  }
  const [before, word] = copy.textOf(copy.row(`${path}-journal`), JOURNAL.length).split("|");
  assert.equal(
    text.replace(new RegExp(`\\b${word}(,|${HALF}\\d+)$`), ""),
    before,
    `${path} has another database's journal`,
  );
  return before;
}

/** The commits of each database that a replica shows. */
export function databasesOf(copy: Copy): string[] {
  return copy.entries().filter(({ path }) => (lostName(path) ?? path) === "db")
    .map(({ path }) => commitsOf(copy, path));
}

function run(mode: JournalMode, copies: readonly Copy[], random: Random, log: (line: string) => void): void {
  const open = new Map<Copy, Transaction>();
  const committed: string[] = [];
  const commit = (copy: Copy, transaction: Transaction) => {
    log(`${copies.indexOf(copy)} commits ${transaction.word}`);
    if (transaction.commit()) committed.push(transaction.word);
    open.delete(copy);
  };
  const checkReceived = (to: Copy, from: Copy) => {
    log(
      `${copies.indexOf(to)} receives from ${copies.indexOf(from)}: ${
        JSON.stringify(to.tree().map((line) => line.trimEnd()))
      }`,
    );
    if (to.find("db")) commitsOf(to, "db");
  };
  for (let step = 1; step <= 20; step++) {
    const number = random(copies.length);
    const copy = copies[number];
    const act = random(10);
    const other = copies[(number + 1 + random(copies.length - 1)) % copies.length];
    const transaction = open.get(copy);
    if (act < 4) {
      copy.receive(other);
      checkReceived(copy, other);
    } else if (act < 5) {
      log("at once:");
      cross(copy, other, () => {});
      checkReceived(copy, other);
      checkReceived(other, copy);
    } else if (transaction === undefined) {
      if (!copy.find("db")) continue;
      // Bursts let the copies win conflicts in turn.
      for (let left = random(3); left > 0; left--) {
        commit(copy, new Transaction(copy, `${step}0${left}`, mode));
      }
      if (act < 7) continue;
      log(`${number} begins ${step}`);
      open.set(copy, new Transaction(copy, `${step}`, mode));
      if (random(4) > 0) open.get(copy)!.spill();
    } else if (act < 7) {
      log(`${number} spills`);
      for (let left = 1 + random(8); left > 0; left--) transaction.spill();
    } else if (act < 9) commit(copy, transaction);
    else {
      log(`${number} is killed`);
      transaction.kill();
      open.delete(copy);
    }
  }
  for (const [copy, transaction] of open) commit(copy, transaction);
  meetRepairing(copies, checkReceived);
  const kept = databasesOf(copies[0]).join("").split(",");
  for (const word of committed) assert.ok(kept.includes(word), `Commit ${word} is in no database`);
  assert.ok(copies[0].find("db"), "No database has the name");
}

export function simulateTransactions(first: number, count: number, mode: JournalMode): Promise<void> {
  return runSchedules(first, count, run.bind(undefined, mode), (copy) => void copy.write("db", DATABASE));
}

if (import.meta.main) {
  const [first, count] = Deno.args.map(Number);
  assert.ok(count > 0, "FIRST COUNT are given");
  for (const mode of ["delete", "truncate"] as const) await simulateTransactions(first, count, mode);
}
