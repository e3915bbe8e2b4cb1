import { Buffer } from "node:buffer";
import { COMPANIONS } from "../../state/store/sqlite_files.ts";
import { type CopyLocation, type CopySide, copyTree, S, type Source } from "../../9p/mod.ts";
import { Exit } from "../base/exit.ts";
import { visible } from "../base/output.ts";
import { progress } from "../base/terminal/mod.ts";
import { shown } from "../copy/transfer.ts";
import { wholeFiles } from "./whole_files.ts";

export interface Merged {
  /** The number of files added to the target. */
  readonly added: number;
  /** The paths of files that were put beside a different file of the same name. */
  readonly beside: readonly string[];
}

/** The folder of a git repository that both sides have, in the target. */
interface Repository {
  readonly path: string;
  /** Lines of `HASH REF`. */
  readonly packedRefs: string;
}

const PIECE_BYTES = 256 * 1024;
const SQLITE_HEADER = "SQLite format 3\0";
const PACKED_REFS_BYTES_MAX = 64 * 1024 * 1024;
const REF_BYTES_MAX = 1024;
/** Names in a repository's folder whose mere presence changes what git does (gitrepository-layout(5)). */
const GIT_STATE =
  /^((MERGE|CHERRY_PICK|REVERT|REBASE)_HEAD|BISECT_\w+|rebase-merge|rebase-apply|sequencer|shallow|.*\.lock)$/;

/**
 * Puts all files of a directory into another one. Nothing there changes: what differs stands beside it, with `ending`. A second
 * call adds only what the first one did not.
 *
 * A new file can change the meaning of its neighbours: SQLite applies any log beside a database, and git prefers a branch's own
 * file to `packed-refs`. Such files get `ending` too.
 */
export async function mergeInto(from: CopyLocation, to: CopyLocation, ending: string): Promise<Merged> {
  let added = 0;
  const beside: string[] = [];

  async function copy(source: CopyLocation, target: CopyLocation): Promise<void> {
    await shown(async (common) => {
      const { files, failed } = await copyTree(
        source,
        { ...target, side: wholeFiles(target.side) },
        {
          ...common,
          preserve: "all",
          onProgress: ({ files }, path) => progress.tell(`${added + files} files added, ${visible(path)}`),
        },
      );
      if (failed > 0) throw new Exit("failed", `${visible(source.path)} was not copied whole`);
      added += files;
    }, { stopped: "Stopped: the same command adds the rest" });
  }

  async function merge(source: CopyLocation, target: CopyLocation, outer?: Repository): Promise<void> {
    const names = new Set<string>();
    for await (const { name } of source.side.entries(source.path)) names.add(name);
    const repository = await repositoryAt(target, names) ?? outer;
    const databases = new Map<string, string[]>();
    for (const name of names) {
      if (!COMPANIONS.some((ending) => names.has(name + ending))) continue;
      if (await textOf(below(source, name), SQLITE_HEADER.length) !== SQLITE_HEADER) continue;
      const endings = COMPANIONS.filter((ending) => names.delete(name + ending));
      databases.set(name, await logsOf(below(source, name), endings));
    }
    for (const name of names) {
      await put(below(source, name), below(target, name), databases.get(name) ?? [], repository);
    }
  }

  /** `logs` are the endings of the files that must stay with `source`. */
  async function put(
    source: CopyLocation,
    wanted: CopyLocation,
    logs: string[],
    repository?: Repository,
  ): Promise<void> {
    const own = await source.side.stat(source.path, false);
    if (own === undefined) return;
    for (let tries = 0;; tries++) {
      const target = tries === 0 ? wanted : plus(wanted, `.${ending}${tries === 1 ? "" : `-${tries}`}`);
      const other = await target.side.stat(target.path, false);
      const states = await Promise.all(logs.map((log) => compare(plus(source, log), plus(target, log))));
      if (states.includes("differs") || other !== undefined && states.includes("absent")) continue;
      if (other === undefined) {
        if (tries === 0 && repository !== undefined) {
          const effect = await effectOn(repository, source, target);
          if (effect === "none") return;
          if (effect === "changes") continue;
        }
        // Logs first: a database without its log would pass for another one in a second call.
        for (const [index, log] of logs.entries()) {
          if (states[index] === "absent") await copy(plus(source, log), plus(target, log));
        }
        await copy(source, target);
      } else if (isDirectory(own) && isDirectory(other)) await merge(source, target, repository);
      else if (!await isSame(source, own, target, other)) continue;
      if (tries > 0) beside.push(target.path);
      return;
    }
  }

  await merge(from, to);
  return { added, beside };
}

type Attr = NonNullable<Awaited<ReturnType<CopySide["stat"]>>>;

function below({ side, path }: CopyLocation, name: string): CopyLocation {
  return { side, path: `${path.replace(/\/$/, "")}/${name}` };
}

function plus({ side, path }: CopyLocation, ending: string): CopyLocation {
  return { side, path: path + ending };
}

/** Those of `endings` whose files hold data. SQLite makes `-shm` anew from the log. */
async function logsOf(database: CopyLocation, endings: readonly string[]): Promise<string[]> {
  const attrs = await Promise.all(endings.map((ending) => database.side.stat(database.path + ending, false)));
  return endings.filter((ending, index) => ending !== "-shm" && attrs[index]?.size);
}

async function repositoryAt(
  target: CopyLocation,
  ownNames: ReadonlySet<string>,
): Promise<Repository | undefined> {
  for (const name of ["HEAD", "objects", "refs"]) {
    if (!ownNames.has(name) || !await target.side.stat(below(target, name).path, false)) return undefined;
  }
  const packedRefs = await textOf(below(target, "packed-refs"), PACKED_REFS_BYTES_MAX);
  return { path: below(target, "").path, packedRefs };
}

/** How adding `source` as `target` would affect the git repository. */
async function effectOn(
  { path, packedRefs }: Repository,
  source: CopyLocation,
  target: CopyLocation,
): Promise<"adds" | "changes" | "none"> {
  const name = target.path.slice(path.length);
  if (GIT_STATE.test(name)) return "changes";
  if (!name.startsWith("refs/")) return "adds";
  if (packedRefs.includes(` ${name}/`)) return "changes";
  if (!packedRefs.includes(` ${name}\n`)) return "adds";
  const hash = (await textOf(source, REF_BYTES_MAX)).trim();
  return hash !== "" && packedRefs.includes(`${hash} ${name}\n`) ? "none" : "changes";
}

async function textOf(file: CopyLocation, bytesMax: number): Promise<string> {
  return new TextDecoder().decode(await startOf(file, bytesMax));
}

/** The start of a regular file; empty for anything else. */
export async function startOf({ side, path }: CopyLocation, bytesMax: number): Promise<Uint8Array> {
  const attr = await side.stat(path, false);
  if (attr === undefined || (attr.mode & S.IFMT) !== S.IFREG) return new Uint8Array();
  await using source = await side.source(path, attr.size);
  return await readWhole(source, new Uint8Array(Math.min(attr.size, bytesMax)));
}

async function compare(source: CopyLocation, target: CopyLocation): Promise<"absent" | "same" | "differs"> {
  const [own, other] = await Promise.all([source, target].map(({ side, path }) => side.stat(path, false)));
  if (other === undefined) return "absent";
  return own !== undefined && await isSame(source, own, target, other) ? "same" : "differs";
}

export async function isSame(a: CopyLocation, own: Attr, b: CopyLocation, other: Attr): Promise<boolean> {
  const type = own.mode & S.IFMT;
  if (type !== (other.mode & S.IFMT)) return false;
  if (type === S.IFLNK) return await a.side.readlink(a.path) === await b.side.readlink(b.path);
  if (type !== S.IFREG) return true;
  if (own.size !== other.size) return false;
  await using one = await a.side.source(a.path, own.size);
  await using another = await b.side.source(b.path, other.size);
  const bytes = Math.min(own.size + 1, PIECE_BYTES);
  const left = new Uint8Array(bytes);
  const right = new Uint8Array(bytes);
  for (;;) {
    const [piece, otherPiece] = await Promise.all([readWhole(one, left), readWhole(another, right)]);
    if (Buffer.compare(piece, otherPiece) !== 0) return false;
    if (piece.byteLength < bytes) return true;
  }
}

async function readWhole(source: Source, into: Uint8Array): Promise<Uint8Array> {
  let done = 0;
  while (done < into.byteLength) {
    const count = await source.read(into.subarray(done));
    if (!count) break;
    done += count;
  }
  return into.subarray(0, done);
}

function isDirectory({ mode }: Attr): boolean {
  return (mode & S.IFMT) === S.IFDIR;
}
