/**
 * Programs that use one SQLite database in WAL mode on several replicas at random, with connections that stay
 * open across exchanges. Run by `databases_random_test.ts`, or by hand with `deno run -A FILE FIRST COUNT`.
 *
 * In this model, a database is its header and its commits. A WAL lists the commits of the database that it
 * belongs to, and then its own.
 */
import assert from "node:assert/strict";
import { lostName } from "../../tree/mod.ts";
import type { Random } from "../../tree/testing/simulation.ts";
import { type Copy, cross } from "../copies.ts";
import { meetRepairing, runSchedules } from "../schedules.ts";

export const DATABASE = "SQLite format 3\0..\x02\x02";
const LOG = "\x37\x7f\x06w";
const SUFFIXES = ["", "-wal", "-shm"];
const utf8 = new TextEncoder();

/** Models a program that has `db` open, and what the file server does for it. */
export class Connection {
  readonly #copy: Copy;
  readonly #inos: readonly number[];

  constructor(copy: Copy, word: string) {
    this.#copy = copy;
    this.#inos = SUFFIXES.map((suffix) => copy.find(`db${suffix}`) ?? copy.writeNew(`db${suffix}`, ""));
    this.#inos.forEach((ino, i) => {
      copy.held.add(ino);
      copy.uses.set(ino, i === 0 ? "database" : "private");
    });
    this.#write(2, word);
  }

  commit(word: string): void {
    this.#rescue(word);
    this.#write(1, (this.#read(1) || `${LOG}${this.#read(0).slice(DATABASE.length)}|`) + word);
  }

  checkpoint(word: string): void {
    if (this.#read(1) === "") return;
    this.#rescue(word);
    const commits = commitsOf(this.#read(0), this.#read(1));
    this.#copy.batch(() => {
      this.#write(0, DATABASE + commits);
      this.#write(1, "");
    });
  }

  /**
   * SQLite does not checkpoint or clean up a database whose name now leads to another file. Nor does a killed
   * program.
   */
  close(isKilled: boolean): void {
    const copy = this.#copy;
    if (!isKilled && copy.find("db") === this.#inos[0]) {
      this.checkpoint("");
      copy.batch(() => ["db-shm", "db-wal"].forEach((name) => copy.rm(name)));
    }
    for (const ino of this.#inos) if (copy.index.node(ino)!.nlink === 0) copy.log("forget", { ino });
    copy.apply();
    copy.held.clear();
    copy.uses.clear();
  }

  /**
   * Checks that the connection's files belong together, and that opening their names gives all of them or
   * none.
   */
  check(): void {
    commitsOf(this.#read(0), this.#read(1));
    const isShown = this.#inos.map((ino, i) => this.#copy.find(`db${SUFFIXES[i]}`) === ino);
    assert.ok(isShown.every((each) => each === isShown[0]), `A connection has some of the names: ${isShown}`);
  }

  #rescue(word: string): void {
    const copy = this.#copy;
    const name = `db.conflict-00000000-${word.slice(0, -1).padStart(8, "0")}`;
    this.#inos.forEach((ino, i) => copy.index.node(ino)!.nlink === 0 && copy.link(ino, name + SUFFIXES[i]));
  }

  #read(which: number): string {
    return this.#copy.textOf(this.#copy.index.node(this.#inos[which])!);
  }

  #write(which: number, text: string): void {
    const copy = this.#copy;
    const { ino, mode, uid, gid, flags, atime, mtime } = copy.index.node(this.#inos[which])!;
    copy.log("attributes", { ino, mode, uid, gid, flags, atime, mtime, size: 0 });
    if (text !== "") copy.log("write", { ino, offset: 0, bytes: utf8.encode(text) });
    copy.log("settle", { ino });
    if (!copy.isBatching) copy.apply();
  }
}

/** Throws if the WAL belongs to another database. */
function commitsOf(database: string, log: string): string {
  const commits = database.slice(DATABASE.length);
  if (log === "") return commits;
  const [base, own] = log.slice(LOG.length).split("|");
  assert.equal(base, commits, "A log is beside a database that it does not belong to");
  return commits + own;
}

/** The commits of each database that a replica shows. */
export function databasesOf(copy: Copy): string[] {
  return copy.entries().filter(({ path }) => (lostName(path) ?? path) === "db").map(({ path }) =>
    commitsOf(copy.read(path), copy.find(`${path}-wal`) ? copy.read(`${path}-wal`) : "")
  );
}

function run(copies: readonly Copy[], random: Random, log: (line: string) => void): void {
  const connections = new Map<Copy, Connection>();
  const committed: string[] = [];
  const commit = (copy: Copy, word: string) => {
    if (!connections.has(copy)) return;
    log(`${copies.indexOf(copy)} commits ${word}`);
    connections.get(copy)!.commit(word);
    committed.push(word);
  };
  const checkReceived = (to: Copy, from: Copy) => {
    log(`${copies.indexOf(to)} receives from ${copies.indexOf(from)}: ${JSON.stringify(to.tree())}`);
    databasesOf(to);
    connections.get(to)?.check();
  };
  const receive = (to: Copy, from: Copy) => {
    to.receive(from);
    checkReceived(to, from);
  };
  const exchangeWhileCommitting = ([a, b]: readonly Copy[], step: number) => {
    log(`${copies.indexOf(a)} and ${copies.indexOf(b)} send to each other`);
    cross(a, b, () => [a, b].forEach((copy, i) => commit(copy, `${step}0${i},`)));
    checkReceived(a, b);
    checkReceived(b, a);
  };
  for (let step = 1; step <= 30; step++) {
    const number = random(copies.length);
    const copy = copies[number];
    const word = `${step},`;
    const act = random(10);
    const connection = connections.get(copy);
    const other = () => copies[(number + 1 + random(copies.length - 1)) % copies.length];
    if (act < 3) receive(copy, other());
    else if (act < 4) exchangeWhileCommitting([copy, other()], step);
    else if (connection === undefined) {
      if (copy.find("db") === undefined) continue;
      log(`${number} opens`);
      connections.set(copy, new Connection(copy, word));
    } else if (act < 7) {
      // Bursts let the copies win conflicts in turn.
      for (let left = 1 + random(4); left > 0; left--) commit(copy, `${step}0${left},`);
    } else if (act < 8) {
      log(`${number} checkpoints`);
      connection.checkpoint(word);
    } else {
      const isKilled = random(3) === 0;
      log(`${number} ${isKilled ? "is killed" : "closes"}`);
      connection.close(isKilled);
      connections.delete(copy);
    }
  }
  meetRepairing(copies, checkReceived);
  const kept = databasesOf(copies[0]).map((commits) => `,${commits}`).join();
  for (const word of committed) assert.ok(kept.includes(`,${word}`), `Commit ${word} is in no database`);
  assert.ok(copies[0].find("db"), "No database has the name");
}

export function simulateDatabases(first: number, count: number): Promise<void> {
  return runSchedules(first, count, run, (copy) => void copy.write("db", DATABASE));
}

if (import.meta.main) {
  const [first, count] = Deno.args.map(Number);
  assert.ok(count > 0, "FIRST COUNT are given");
  await simulateDatabases(first, count);
}
