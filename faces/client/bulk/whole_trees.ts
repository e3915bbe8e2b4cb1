/** Listing and removing a directory with everything below it. */
import { Qt } from "../../../9p/client_only.ts";
import type { MaybePromise, U64 } from "../../../9p/mod.ts";
import { Errno, errnoOf, NineError, reasonOf } from "../../../os/mod.ts";
import type { Listed } from "./bulk.ts";
import type { HeldFiles } from "./held_files.ts";
import { join, PATH_CHARS_MAX } from "./paths.ts";

/** A page ends after about this many bytes. */
const PAGE_BYTES = 256 * 1024;
const ENTRY_BYTES = 64;
/** The paths of all directories of one tree, which are kept in memory. */
const DIRECTORY_CHARS_MAX = 32 * 1024 * 1024;

/** Lets other clients have a turn if that is due, and throws once the work is cancelled. */
type YieldIfDue = () => MaybePromise<void>;

interface Directory {
  readonly path: string;
  readonly id: U64;
  readonly above?: Directory;
  failure?: NineError;
}

export async function* listTree(
  files: HeldFiles,
  top: string,
  yieldIfDue: YieldIfDue,
): AsyncGenerator<Listed[], void> {
  let page: Listed[] = [];
  let bytes = 0;
  const fail = (path: string, thrown: unknown) => {
    page.push({ path, failure: asNineError(thrown) });
    bytes += ENTRY_BYTES + path.length + reasonOf(thrown).length;
  };
  const add = async (path: string) => {
    try {
      const entry = await files.describe(path);
      page.push(entry);
      bytes += ENTRY_BYTES + path.length + (entry.bytes?.byteLength ?? 0) + (entry.target?.length ?? 0);
    } catch (thrown) {
      // It was removed after it was listed.
      if (errnoOf(thrown) !== Errno.ENOENT) fail(path, thrown);
    }
  };
  for (const { path, failure } of await directoriesOf(files, top, yieldIfDue)) {
    let paths = [path];
    try {
      if (failure) throw failure;
      paths = paths.concat(await filesIn(files, path, yieldIfDue));
    } catch (thrown) {
      await yieldIfDue();
      fail(path, thrown);
      paths = [];
    }
    for (let at = 0;; at++) {
      if (bytes >= PAGE_BYTES) {
        yield page;
        page = [];
        bytes = 0;
      }
      if (at === paths.length) break;
      await yieldIfDue();
      await add(paths[at]);
    }
  }
  if (page.length > 0) yield page;
}

/** Returns whether all of the tree is gone. */
export async function removeTree(files: HeldFiles, top: string, yieldIfDue: YieldIfDue): Promise<boolean> {
  const { server, call } = files;
  const remove = async (path: string) => {
    await yieldIfDue();
    try {
      await files.at(path, (node) => server.remove!(node, call));
      return true;
    } catch (thrown) {
      // An output goes with its recipe.
      return errnoOf(thrown) === Errno.ENOENT;
    }
  };
  const kept = new Set<Directory | undefined>();
  for (const dir of (await directoriesOf(files, top, yieldIfDue)).reverse()) {
    const paths = dir.failure ? undefined : await filesIn(files, dir.path, yieldIfDue).catch(() => undefined);
    let isEmpty = paths !== undefined && !kept.has(dir);
    for (const path of paths ?? []) isEmpty = await remove(path) && isEmpty;
    files.forget();
    if (!isEmpty || !await remove(dir.path)) kept.add(dir.above);
  }
  return kept.size === 0;
}

async function filesIn(files: HeldFiles, dir: string, yieldIfDue: YieldIfDue): Promise<string[]> {
  const names = await files.names(dir, yieldIfDue);
  return names.filter(({ qid }) => !(qid.type & Qt.DIR)).map(({ name }) => join(dir, name));
}

/** The directories of a tree, each before those in it. */
async function directoriesOf(files: HeldFiles, top: string, yieldIfDue: YieldIfDue): Promise<Directory[]> {
  const id = files.server.qid(await files.directory(top)).path;
  const found: Directory[] = [{ path: top, id }];
  let chars = 0;
  for (const above of found) {
    await yieldIfDue();
    if (above.failure) continue;
    const names = await files.names(above.path, yieldIfDue).catch((thrown) => {
      above.failure = asNineError(thrown);
      return [];
    });
    for (const { name, qid } of names) {
      if (!(qid.type & Qt.DIR)) continue;
      const dir = { path: join(above.path, name), id: qid.path, above };
      found.push({ ...dir, failure: reasonToSkip(dir) });
      chars += ENTRY_BYTES + dir.path.length;
    }
    if (chars > DIRECTORY_CHARS_MAX) {
      throw new NineError("E2BIG", `A tree of over ${found.length} directories: take it in parts`);
    }
  }
  return found;
}

function reasonToSkip({ path, id, above }: Directory): NineError | undefined {
  if (path.length > PATH_CHARS_MAX) {
    return new NineError("ENAMETOOLONG", `Its path has more than ${PATH_CHARS_MAX} characters`);
  }
  for (let at = above; at; at = at.above) {
    if (at.id === id) return new NineError("ELOOP", "It is one of the directories above it");
  }
}

function asNineError(thrown: unknown): NineError {
  return thrown instanceof NineError ? thrown : new NineError(errnoOf(thrown), reasonOf(thrown));
}
