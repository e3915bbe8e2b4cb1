/** The writes that users were told are done, and whether a tree still has them. */
import { existsSync, readdirSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import { digestOf } from "./contents.ts";

/** Files by path. An error stands for contents that could not be read. */
export type FilesByPath = ReadonlyMap<string, Uint8Array | Error>;

export const ABSENT = "absent";
/** After a write in place that failed, the file may hold any part of it. */
export const ANYTHING = "anything";

/** Words that must all be in one version of a file: the lines of one descriptor, or one row. */
interface Words {
  readonly kind: "lines" | "row";
  readonly author: string;
  readonly path: string;
  readonly words: string[];
}

export class Ledger {
  /** Files that one user alone changes, each with the digests that it may have: several after a call that failed. */
  readonly #files = new Map<string, { author: string; states: readonly string[] }>();
  readonly #words = new Map<string, Words>();
  /** Every line that was sent to each log, acknowledged or not. */
  readonly #attempted = new Map<string, Set<string>>();

  statesOf(path: string): readonly string[] {
    return this.#files.get(path)?.states ?? [ABSENT];
  }

  /** A file's next state. If the call failed, the file may as well have an earlier one. */
  change(author: string, path: string, states: readonly string[], isAcknowledged: boolean): void {
    this.#files.set(path, { author, states: isAcknowledged ? states : [...this.statesOf(path), ...states] });
  }

  /** `descriptor` is undefined if the append failed. */
  append(author: string, path: string, line: string, descriptor: string | undefined): void {
    this.#attempted.set(path, (this.#attempted.get(path) ?? new Set<string>()).add(line));
    if (descriptor === undefined) return;
    const words = [...this.#words.get(descriptor)?.words ?? [], line];
    this.#words.set(descriptor, { kind: "lines", author, path, words });
  }

  insert(author: string, path: string, row: string): void {
    this.#words.set(row, { kind: "row", author, path, words: [row] });
  }

  /** Acknowledged writes, of all users or of one, that the tree lacks: an explanation by the name of each. */
  lost(tree: FilesByPath, by?: string): Map<string, string> {
    const lost = new Map<string, string>();
    for (const [path, { author, states }] of this.#files) {
      const state = stateOf(tree.get(path));
      if ((by ?? author) !== author || states.includes(state) || states.includes(ANYTHING)) continue;
      lost.set(path, `${path} is ${state}, and should be ${states.join(" or ")}`);
    }
    const read = new Map<string, Set<string>[]>();
    for (const [name, { kind, author, path, words }] of this.#words) {
      if ((by ?? author) !== author) continue;
      if (!read.has(path)) {
        const versions = kind === "lines" ? logsIn(tree, path) : databasesIn(tree, path);
        read.set(path, versions.map((version) => new Set(version.words)));
      }
      const versions = read.get(path)!;
      if (versions.some((version) => words.every((word) => version.has(word)))) continue;
      const nowhere = words.filter((word) => !versions.some((version) => version.has(word)));
      lost.set(
        name,
        nowhere.length > 0
          ? `No version of ${path} has the ${kind} ${nowhere.join(", ")}`
          : `The lines of the descriptor ${name} are spread over several versions of ${path}`,
      );
    }
    return lost;
  }

  /** Unreadable files, lines that nobody wrote or that landed twice, and corrupt databases. */
  damage(tree: FilesByPath): string[] {
    const found = [...tree].flatMap(([path, bytes]) =>
      bytes instanceof Error ? [`${path}: ${bytes.message}`] : []
    );
    for (const [path, attempted] of this.#attempted) {
      for (const { name, words } of logsIn(tree, path)) {
        const foreign = words.find((line) => !attempted.has(line));
        if (foreign !== undefined) {
          found.push(`${name} has a line that nobody wrote: ${JSON.stringify(foreign)}`);
        }
        if (new Set(words).size < words.length) found.push(`${name} has a line twice`);
      }
    }
    const databases = new Set(
      [...this.#words.values()].filter(({ kind }) => kind === "row").map(({ path }) => path),
    );
    for (const path of databases) {
      for (const { name, trouble } of databasesIn(tree, path)) {
        if (trouble !== undefined) found.push(`The database ${name} is corrupt: ${trouble}`);
      }
    }
    return found;
  }
}

/** The regular files below a folder of the machine. */
export function treeIn(folder: string): FilesByPath {
  const paths = existsSync(folder) ? readdirSync(folder, { recursive: true, encoding: "utf8" }) : [];
  return new Map(
    paths.filter((path) => Deno.lstatSync(join(folder, path)).isFile).map((
      path,
    ) => [path, Deno.readFileSync(join(folder, path))]),
  );
}

export function stateOf(bytes: Uint8Array | Error | undefined): string {
  return bytes === undefined
    ? ABSENT
    : bytes instanceof Error
    ? `unreadable (${bytes.message})`
    : digestOf(bytes);
}

interface Version {
  readonly name: string;
  readonly words: readonly string[];
  readonly trouble?: string;
}

/** A file, its conflict files, and a database's journals. */
function namedAfter(tree: FilesByPath, path: string): [string, Uint8Array][] {
  return [...tree].filter((file): file is [string, Uint8Array] =>
    file[0].startsWith(path) && dirname(file[0]) === dirname(path) && !(file[1] instanceof Error)
  );
}

function logsIn(tree: FilesByPath, path: string): Version[] {
  return namedAfter(tree, path).map(([name, bytes]) => ({
    name,
    words: new TextDecoder().decode(bytes).split("\n").filter((line) => line !== ""),
  }));
}

/** Opens each version as SQLite would on that node: with the journal that lies beside it. */
function databasesIn(tree: FilesByPath, path: string): Version[] {
  const files = namedAfter(tree, path).filter(([name]) => !name.includes("-shm"));
  const folder = Deno.makeTempDirSync({ prefix: "lux9-nemesis-" });
  try {
    for (const [name, bytes] of files) Deno.writeFileSync(join(folder, basename(name)), bytes);
    return files.filter(([name]) => !/-wal|-journal/.test(name)).map(([name]) => {
      try {
        using db = new DatabaseSync(join(folder, basename(name)));
        const verdict = String(db.prepare("PRAGMA integrity_check").get()!.integrity_check);
        const isEmpty = db.prepare("SELECT 1 FROM sqlite_schema").get() === undefined;
        const words = isEmpty
          ? []
          : db.prepare("SELECT word FROM words").all().map(({ word }) => String(word));
        return { name, words, trouble: verdict === "ok" ? undefined : verdict };
      } catch (thrown) {
        return { name, words: [], trouble: String(thrown) };
      }
    });
  } finally {
    Deno.removeSync(folder, { recursive: true });
  }
}
