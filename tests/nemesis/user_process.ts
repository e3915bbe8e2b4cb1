/**
 * A user's programs on a mount, in a process of their own: calls on a mount wait while its node is down, and the nemesis must stay free to
 * start it. Reads one `Call` a line as JSON, and answers each with an `Answer`.
 */
import * as fs from "node:fs";
import { createInterface } from "node:readline";
import { DatabaseSync } from "node:sqlite";
import { contentsOf, digestOf } from "./contents.ts";

export type Call =
  | { do: "mkdir" | "remove" | "read"; path: string }
  | { do: "save" | "overwrite"; path: string; word: string; bytes: number }
  | { do: "rename"; path: string; target: string }
  /** With `staysOpen`, later appends to the path use the same descriptor. */
  | { do: "append"; path: string; word: string; staysOpen: boolean }
  | { do: "insert"; path: string; word: string; journal: "wal" | "delete" }
  | { do: "close" };

export interface Answer {
  readonly error?: string;
  readonly digest?: string;
  /** Names the descriptor that an append went through. */
  readonly descriptor?: string;
}

const logs = new Map<string, { fd: number; descriptor: string }>();
const databases = new Map<string, DatabaseSync>();

Deno.chdir(Deno.args[0]);
for await (const line of createInterface({ input: process.stdin })) {
  const call: Call = JSON.parse(line);
  try {
    console.log(JSON.stringify(perform(call) ?? {}));
  } catch (thrown) {
    // As a program would, it opens the file anew after an error.
    if ("path" in call) abandon(call.path);
    console.log(JSON.stringify({ error: String(thrown) }));
  }
}

function perform(call: Call): Answer | void {
  switch (call.do) {
    case "mkdir":
      fs.mkdirSync(call.path, { recursive: true });
      return;
    case "remove":
      return fs.rmSync(call.path, { recursive: true });
    case "read":
      return { digest: digestOf(fs.readFileSync(call.path)) };
    case "overwrite":
      return writeDurably(call.path, contentsOf(call.word, call.bytes));
    case "save":
      writeDurably(`${call.path}.new`, contentsOf(call.word, call.bytes));
      return fs.renameSync(`${call.path}.new`, call.path);
    case "rename":
      return fs.renameSync(call.path, call.target);
    case "append":
      return append(call.path, call.word, call.staysOpen);
    case "insert":
      return insert(call.path, call.word, call.journal);
    case "close":
      for (const path of [...logs.keys(), ...databases.keys()]) abandon(path);
  }
}

function writeDurably(path: string, bytes: Uint8Array): void {
  const fd = fs.openSync(path, "w");
  try {
    for (let at = 0; at < bytes.length;) at += fs.writeSync(fd, bytes, at);
    fs.fsyncSync(fd);
  } finally {
    fs.closeSync(fd);
  }
}

function append(path: string, word: string, staysOpen: boolean): Answer {
  const log = logs.get(path) ?? { fd: fs.openSync(path, "a"), descriptor: word };
  logs.set(path, log);
  const written = fs.writeSync(log.fd, `${word}\n`);
  if (written !== word.length + 1) throw new Error(`Only ${written} bytes were appended`);
  fs.fsyncSync(log.fd);
  if (!staysOpen) abandon(path);
  return { descriptor: log.descriptor };
}

function insert(path: string, word: string, journal: string): void {
  let db = databases.get(path);
  if (db === undefined) {
    databases.set(path, db = new DatabaseSync(path));
    db.exec(`
      PRAGMA journal_mode = ${journal};
      PRAGMA synchronous = FULL;
      CREATE TABLE IF NOT EXISTS words(word TEXT PRIMARY KEY, filler BLOB)`);
  }
  db.prepare("INSERT INTO words VALUES(?, randomblob(700))").run(word);
}

function abandon(path: string): void {
  const log = logs.get(path);
  const db = databases.get(path);
  logs.delete(path);
  databases.delete(path);
  try {
    if (log) fs.closeSync(log.fd);
    db?.close();
  } catch {
    // Everything that was acknowledged was synced before.
  }
}
