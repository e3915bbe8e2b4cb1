/** A conflict or a past version may have half of a transaction without its journal. SQLite's own check finds most of these. */
import { openSqlite } from "../../../lib/sqlite.ts";
import { writeFile } from "node:fs/promises";
import { pieces, remoteSide, type Tree } from "../../../9p/mod.ts";
import { ignoreErrno, reasonOf } from "../../../os/mod.ts";
import { hasDatabaseSize, isHot } from "../../../state/store/sqlite_files.ts";
import { type DatabaseFiles, databaseFiles, isUnchanged } from "./database_files.ts";
import { Refusal } from "../../../lib/refusal.ts";

const SQLITE_CORRUPT = 11;

type Warn = (text: string) => void;

interface Choice {
  /** The file that is to stay, and its name for the user. */
  readonly kept: string;
  readonly name: string;
  /** The file that would be given up for it, and how to go on instead. Without it, damage is only a warning. */
  readonly other?: { readonly path: string; readonly advice: string };
}

/** Refuses to give up a sound database for a corrupt one. Other files pass. */
export async function checkIntegrity(tree: Tree, { kept, name, other }: Choice, warn: Warn): Promise<void> {
  const verdict = await verdictOn(tree, kept, warn);
  if (verdict === undefined || verdict === "ok") return;
  const message = `${name} fails SQLite's integrity check (${verdict.replaceAll("\n", " ")})`;
  if (other && await verdictOn(tree, other.path, warn) === "ok") {
    throw new Refusal("EINVAL", `${message}, and ${other.path} passes it. ${other.advice}`);
  }
  warn(message);
}

/** `ok`, or the first damage. Undefined for a file that is no database, and with a warning, for one that cannot be checked. */
async function verdictOn(tree: Tree, path: string, warn: Warn): Promise<string | undefined> {
  const attr = await ignoreErrno(["ENOENT", "ENOTDIR"], tree.stat(path));
  if (!attr || !hasDatabaseSize(attr.size)) return undefined;
  try {
    const database = await databaseFiles({ side: remoteSide(tree), path });
    return database.isDatabase ? await checkCopy(tree, database) : undefined;
  } catch (thrown) {
    if ((((thrown as { errcode?: number }).errcode ?? 0) & 0xff) === SQLITE_CORRUPT) return reasonOf(thrown);
    warn(`The SQLite database ${path} could not be checked: ${reasonOf(thrown)}`);
    return undefined;
  }
}

/** Works on a copy, since opening a database applies its journal. */
async function checkCopy(tree: Tree, database: DatabaseFiles): Promise<string> {
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(
    await Deno.makeTempDir({ prefix: "lux9-" }),
    (path) => Deno.remove(path, { recursive: true }),
  );
  const copy = `${folder}/db`;
  for (const [suffix, { size }] of database.files) {
    await using file = await tree.open(database.place.path + suffix);
    await writeFile(copy + suffix, pieces(file, { size }));
  }
  if (!await isUnchanged(database)) throw new Error("A program is writing it");
  if (database.files.has("-journal")) await checkNoSuperJournal(`${copy}-journal`);
  using db = openSqlite(copy);
  db.prepare("PRAGMA trusted_schema = OFF").run();
  return String(db.prepare("PRAGMA integrity_check(1)").get()!.integrity_check);
}

/** A journal that ends with its magic number names a super-journal. SQLite may delete that path, and another node chose it. */
async function checkNoSuperJournal(path: string): Promise<void> {
  using file = await Deno.open(path);
  const tail = new Uint8Array(8);
  await file.seek(Math.max(0, (await file.stat()).size - tail.length), Deno.SeekMode.Start);
  await file.read(tail);
  if (isHot(tail)) throw new Error("Its transaction spans several databases");
}
