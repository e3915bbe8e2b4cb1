import { deepStrictEqual as assertEquals } from "node:assert/strict";
import { isName, type NodeId } from "../../entries/mod.ts";
import { Copy, linesOf, textOf } from "./fixture.ts";
import { indexTree } from "../index_tree.ts";
import type { EdgeRow } from "../rows.ts";

/** Few names, so that replicas collide often. */
const NAMES = ["a", "b", "c", "d.md", "e"];
const XATTRS = ["user.x", "user.y"];

/**
 * Runs one schedule: two to four replicas do random operations, with partial deliveries in between and a full
 * exchange at the end. Throws if the replicas diverge, an index differs from its documents, a directory is in
 * two places or unreachable, or a write is lost that no replica saw and removed. `log` gets one line for each
 * operation.
 */
export function simulate(seed: number, log: (line: string) => void = () => {}): void {
  workApart(seed, log);
}

/** Runs a schedule and returns the replicas in their final state. */
export function workApart(seed: number, log: (line: string) => void = () => {}): readonly Copy[] {
  const random = randomFrom(seed);
  const pick = <T>(things: readonly T[]): T => things[random(things.length)];
  const copies = [Copy.first(1)];
  while (copies.length < 2 + random(3)) copies.push(new Copy(copies.length + 1));
  const tokens = new Tokens();
  for (const copy of copies.slice(1)) copy.pull(copies[0]);

  for (let left = 4 + random(20); left > 0; left--) {
    const number = random(copies.length);
    const copy = copies[number];
    const batch = random(4) === 0 ? 1 + random(4) : 1;
    copy.batching = batch > 1;
    const written = new Set<NodeId>();
    for (let i = 0; i < batch; i++) {
      const line = operate(copy, random, pick, tokens, written);
      if (line) log(`${number + 1}: ${line}`);
    }
    copy.batching = false;
    copy.commit();
    if (random(3) === 0) deliver(copies, random, log);
    if (random(5) === 0) {
      log(`${number + 1} lets go of what is dead`);
      const before = linesOf(indexTree(copy.index), true);
      copy.trim(copies.filter((other) => other !== copy));
      assertEquals(linesOf(indexTree(copy.index), true), before, "trimming shows");
    }
    if (random(5) === 0) copy.reroot();
    if (random(4) === 0) compareWithDocuments(copy);
  }
  for (const copy of copies) compareWithDocuments(copy);
  const [first, ...others] = copies;
  for (const other of others) first.pull(other);
  for (const other of others) other.pull(first);
  compareWithDocuments(first);
  for (const other of others) {
    assertEquals(linesOf(indexTree(other.index), true), linesOf(indexTree(first.index), true));
  }
  assertEquals(first.shown().problems, []);
  checkShape(first);
  tokens.check(first);
  return copies;
}

export type Random = (below: number) => number;
export type Pick = <T>(things: readonly T[]) => T;

/** Delivers some records from one replica to another. */
function deliver(copies: readonly Copy[], random: Random, log: (line: string) => void): void {
  const source = random(copies.length);
  const target = random(copies.length);
  if (source === target) return;
  const count = copies[target].pull(copies[source], random(3) ? random(6) : Infinity);
  if (count > 0) log(`${target + 1} receives ${count} records of ${source + 1}`);
}

/**
 * Does one random operation. `written` holds the nodes that the open batch wrote: their contents are unknown
 * until it ends, so no operation removes them.
 */
export function operate(
  copy: Copy,
  random: Random,
  pick: Pick,
  tokens: Tokens,
  written: Set<NodeId>,
): string | undefined {
  if (copy.batching && copy.isSaved) return;
  const rows = shownRows(copy);
  const directories = ["", ...rows.filter((row) => row.directory).map((row) => row.path)];
  const files = rows.filter((row) => !row.directory);
  const fresh = () => `${pick(directories)}/${pick(NAMES)}`;
  const time = copy.now();
  switch (random(20)) {
    case 0:
    case 1: {
      const path = fresh();
      if (copy.find(path)) return;
      copy.mkdir(path);
      return `mkdir ${path}`;
    }
    case 2:
    case 3:
    case 4: {
      const path = fresh();
      const there = rows.find((row) => row.path === path);
      if (there && (there.version || copy.index.node(there.node)?.attributes?.kind !== "file")) return;
      if (there && written.has(there.node)) return;
      const mergeable = there ? copy.isText(path) : path.endsWith(".md");
      const before = there ? copy.read(path) : "";
      const token = tokens.make();
      const text = mergeable && random(2) ? (random(2) ? before + token : token + before) : token;
      written.add(copy.write(path, text, mergeable));
      tokens.replaced(before, text);
      return `write ${path} ${JSON.stringify(text)}`;
    }
    case 5: {
      const path = fresh();
      if (copy.find(path)) return;
      // Creates a file as `cp -p` does: all in one batch, before the index knows the node.
      const batching = copy.batching;
      copy.batching = true;
      const node = copy.write(path, tokens.made("t0t\n"), path.endsWith(".md"));
      const token = tokens.make();
      copy.writer.content(node, copy.content(token, path.endsWith(".md")));
      tokens.replaced("t0t\n", token);
      copy.writer.setattr(node, { mode: 0o600 + random(8), atime: time, mtime: time }, time);
      copy.writer.setxattr(node, pick(XATTRS), new Uint8Array([random(4)]), time);
      copy.batching = batching;
      copy.commit();
      return `cp -p FILE ${path} (${JSON.stringify(token)})`;
    }
    case 6:
    case 7: {
      const row = rows.length > 0 ? pick(rows) : undefined;
      if (!row || row.directory && rows.some(({ path }) => path.startsWith(row.path + "/"))) return;
      if (written.has(row.node)) return;
      tokens.replaced(row.directory ? "" : copy.read(row.path), "");
      copy.rm(row.path);
      if (!copy.batching) {
        const left = shownRows(copy).length;
        assertEquals(left, rows.length - 1, `rm ${row.path} leaves ${left} of ${rows.length} names`);
      }
      return `rm ${row.path}`;
    }
    case 8:
    case 9:
    case 10: {
      const row = rows.length > 0 ? pick(rows) : undefined;
      const path = fresh();
      if (!row || path === row.path || path.startsWith(row.path + "/")) return;
      const there = rows.find((other) => other.path === path);
      if (there && (there.directory || row.directory || there.node === row.node)) return;
      if (there && written.has(there.node)) return;
      if (there) {
        tokens.replaced(copy.read(path), "");
        tokens.saved(copy.read(row.path));
      }
      copy.mv(row.path, path);
      return `mv ${row.path} ${path}`;
    }
    case 11: {
      const row = files.length > 0 ? pick(files) : undefined;
      const path = fresh();
      if (!row || row.version || copy.find(path)) return;
      copy.ln(row.path, path);
      if (!copy.batching) {
        assertEquals(shownRows(copy).length, rows.length + 1, `ln ${row.path} changes others`);
      }
      return `ln ${row.path} ${path}`;
    }
    case 12: {
      const row = rows.length > 0 ? pick(rows) : undefined;
      if (!row || row.version) return;
      const mode = 0o600 + random(64);
      if (random(2)) copy.chmod(row.path, mode);
      else copy.chown(row.path, pick(["alice", "bob", "carol"]));
      return `chmod or chown ${row.path}`;
    }
    case 13: {
      const row = rows.length > 0 ? pick(rows) : undefined;
      if (!row || row.version) return;
      if (random(2)) copy.touch(row.path);
      else copy.setfattr(row.path, pick(XATTRS), random(3) ? String(random(9)) : undefined);
      return `touch or setfattr ${row.path}`;
    }
    case 14: {
      const path = fresh();
      if (copy.find(path)) return;
      copy.symlink(`to${random(9)}`, path);
      return `ln -s ${path}`;
    }
    case 15: {
      const directory = pick(directories);
      if (directory === "") return;
      const inside = rows.filter(({ path }) => path === directory || path.startsWith(directory + "/"))
        .reverse();
      if (inside.some(({ node }) => written.has(node))) return;
      for (const row of inside) {
        // The same batch may have moved it away.
        if (copy.batching && !copy.find(row.path)) continue;
        tokens.replaced(row.directory ? "" : copy.read(row.path), "");
        copy.rm(row.path);
      }
      if (!copy.batching) assertEquals(copy.find(directory), undefined, `rm -r leaves ${directory}`);
      return `rm -r ${directory}`;
    }
    default: {
      const path = fresh();
      const there = rows.find((row) => row.path === path);
      if (there && (there.version || copy.index.node(there.node)?.attributes?.kind !== "file")) return;
      if (there && written.has(there.node)) return;
      const before = there ? copy.read(path) : "";
      // Several replicas write the same text.
      const isShared = random(3) === 0;
      const text = isShared ? pick(["t1000001t\n", "t1000002t\n"]) : edited(before, tokens.make(), random);
      // A line that the file already has is not a new write, and a merge lets another replica replace it.
      if (isShared && !before.includes(text)) tokens.made(text);
      tokens.replaced(before, text);
      const how = there && !copy.batching ? pick(["edit", "sed", "vim", "emacs", "word"]) : "edit";
      save(copy, path, text, how, there?.node, written, tokens);
      return `${how} ${path}: ${JSON.stringify(text)}`;
    }
  }
}

/** Replaces or inserts one line. */
function edited(before: string, token: string, random: Random): string {
  const lines = before.split(/(?<=\n)/);
  lines.splice(random(lines.length + 1), random(2), token);
  return lines.join("");
}

/** Saves a file as programs do: in place, or by one of the renames in `writing/save_writer.ts`. */
function save(
  copy: Copy,
  path: string,
  text: string,
  how: string,
  there: NodeId | undefined,
  written: Set<NodeId>,
  tokens: Tokens,
): void {
  const isText = path.endsWith(".md");
  const backup = `${path}~`;
  const fresh = `${path}.new`;
  const aside = `${path}.old`;
  // These names can be left over from another replica's save that was only partly delivered.
  const isFree = [fresh, aside].every((name) => !copy.find(name));
  if (there === undefined || how === "edit" || !isFree) {
    written.add(copy.write(path, text, isText));
    return;
  }
  if (how === "sed" || how === "word") copy.write(fresh, text);
  if (how === "vim" || how === "emacs") {
    if (copy.find(backup)) tokens.replaced(copy.read(backup), "");
    copy.mv(path, backup);
  } else if (how === "word") copy.mv(path, aside);
  if (how === "sed" || how === "word") copy.mv(fresh, path);
  else copy.write(path, text, isText);
  if (how === "word") copy.rm(aside);
  if (how === "vim") copy.rm(backup);
}

interface ShownRow {
  readonly path: string;
  readonly node: NodeId;
  readonly directory: boolean;
  readonly version: EdgeRow["version"];
}

/** All shown rows, each directory before its entries. */
function shownRows(copy: Copy): ShownRow[] {
  const { directories } = indexTree(copy.index);
  const rows: ShownRow[] = [];
  const walk = (node: NodeId, path: string) => {
    for (const [name, row] of [...directories.get(node) ?? []].sort(([a], [b]) => a < b ? -1 : 1)) {
      const directory = !row.version && directories.has(row.node);
      rows.push({ path: `${path}/${name}`, node: row.node, directory, version: row.version });
      if (directory) walk(row.node, `${path}/${name}`);
    }
  };
  walk(copy.root, "");
  return rows;
}

export function compareWithDocuments(copy: Copy): void {
  assertEquals(linesOf(indexTree(copy.index), true), linesOf(copy.shown(), true));
}

/** Checks that each directory is in one place and that every name is valid. */
export function checkShape(copy: Copy): void {
  const seen = new Set<NodeId>();
  for (const row of shownRows(copy)) {
    const name = row.path.slice(row.path.lastIndexOf("/") + 1);
    if (!isName(name) || name.endsWith(".fn") || /conflict.*conflict/.test(name)) {
      throw new Error(`Bad name ${name}`);
    }
    if (!row.directory) continue;
    if (seen.has(row.node)) throw new Error(`${row.path} is in two places`);
    seen.add(row.node);
  }
}

const TOKEN = /t\d+t/g;
const WRITTEN_LINE = /^t\d+t$/;

/**
 * Detects lost writes: every write contains a unique token, which must survive unless a writer saw and
 * replaced it.
 */
export class Tokens {
  #last = 0;
  readonly #written = new Set<string>();
  readonly #replaced = new Set<string>();
  readonly #saved = new Set<string>();

  make(): string {
    return this.made(`t${++this.#last}t\n`);
  }

  made(token: string): string {
    this.#written.add(token.trim());
    return token;
  }

  /** A writer saw `before` and replaced it with `after`, so tokens that are not in `after` may disappear. */
  replaced(before: string, after: string): void {
    for (const token of before.match(TOKEN) ?? []) {
      if (after.includes(token)) continue;
      this.#written.delete(token);
      this.#replaced.add(token);
    }
  }

  /**
   * A file with this text was moved over another. An edit of it also replaces the same text if a replica
   * wrote that to the other file (docs/design/replication.md#conflicts-and-merges).
   */
  saved(text: string): void {
    for (const token of text.match(TOKEN) ?? []) this.#saved.add(token);
  }

  /** Forgets a token that was never visible. */
  unmade(token: string): void {
    this.#written.delete(token.trim());
  }

  check(copy: Copy): void {
    const { directories, nodes } = indexTree(copy.index);
    const there = new Set<string>();
    for (const names of directories.values()) {
      for (const { node, version } of names.values()) {
        const text = textOf(version ?? nodes.get(node)?.content);
        for (const line of text.split("\n").slice(0, -1)) {
          if (!WRITTEN_LINE.test(line)) throw new Error(`Nobody wrote the line ${JSON.stringify(line)}`);
        }
        for (const token of text.match(TOKEN) ?? []) there.add(token);
      }
    }
    for (const token of this.#written.difference(this.#saved.intersection(this.#replaced))) {
      if (!there.has(token)) throw new Error(`${JSON.stringify(token)} is lost`);
    }
  }
}

/** Mulberry32: a seeded generator of integers from 0 to `below` − 1. */
export function randomFrom(seed: number): Random {
  let state = seed;
  return (below) => {
    state = (state + 0x6d2b79f5) | 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) % below;
  };
}

/** Runs schedules. For the first that fails, reports the seed and the operations. */
export function simulateMany(first: number, count: number): void {
  for (let seed = first; seed < first + count; seed++) {
    try {
      simulate(seed);
    } catch (thrown) {
      const script: string[] = [];
      try {
        simulate(seed, (line) => script.push(line));
      } catch {
        // The same failure again: this run only collects the script.
      }
      throw new Error(`Seed ${seed}:\n${script.join("\n")}`, { cause: thrown });
    }
  }
}
