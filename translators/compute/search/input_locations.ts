import { recover } from "../../../lib/async/maybe_promise.ts";
import {
  type Entry,
  Errno,
  type FileServer,
  NineError,
  Qt,
  reasonOf,
  type RequestContext,
} from "../../../9p/mod.ts";
import { errnoOf, ignoreErrno } from "../../../os/mod.ts";
import {
  ANY_DEPTH,
  type Exclusion,
  FILES_MAX,
  fits,
  isGlob,
  literal,
  matcherOf,
  noMatchText,
  partsOf,
  readings,
} from "../../recipe/mod.ts";
import { COPIES_RECORD, type DotFiles } from "./dot_files.ts";
import type { LinkedFolders } from "./linked_folders.ts";

type Server = FileServer<object, unknown>;

/** A file of the tree that a recipe names. */
export interface InputLocation {
  readonly node: object;
  readonly path: string;
}

interface Named {
  readonly node: object;
  /** The path as the recipe spells it, with wildcards filled in and links not resolved. */
  readonly name: string;
}

export type NamedLocation = InputLocation & Named;

/** The spelled path of a file in a folder. The recipe's own folder is spelled as the empty text. */
export function nameIn(folder: string, name: string): string {
  return folder === "" || folder === "/" ? folder + name : `${folder}/${name}`;
}

/** Where places are looked for, and for whom. */
export interface Search {
  readonly server: Server;
  /** Where absolute paths start. */
  readonly root: object;
  /** Whether recipes do not reach a path. */
  readonly isBeyond: (path: string) => boolean;
  /** Throws for a file or folder that this recipe may not have as an input. */
  readonly checkInput?: (node: object) => void;
  readonly isComputed: (node: object) => boolean;
  /** The file or folder that a node below `/x` stands for. Any other node stands for itself. */
  readonly sourceOf: (node: object) => object;
  /** The paths that the recipe leaves out. */
  readonly exclusion?: Exclusion;
  readonly dotFiles?: DotFiles;
  /** Set only if somebody is told of them, since each link costs a look at its target. */
  readonly linkedFolders?: LinkedFolders;
  /** The paths of `PublishedCopies`. */
  readonly copies?: ReadonlySet<string>;
  readonly call: RequestContext;
  /** Yields between walks, and throws if the result is no longer wanted. */
  yieldIfDue(): Promise<void>;
  /** Called with the answer's other dependencies: listed folders (ending in `/`), links and missing names. */
  onLook(path: string): void;
  /** Called with a warning for a match of a glob that gives no input: a broken link, or an archive without the wanted member. */
  onLeftOut?(note: string): void;
}

/** How long the path of each may be, as PATH_MAX: thousands of them are kept at once. */
const PATH_CHARS_MAX = 4096;
/** How many names are looked at for one glob. */
const NAMES_MAX = 200_000;
const LINKS_MAX = 16;
const LISTED_AT_ONCE = 1000;
const SORTED_AT_ONCE = 1000;

/** The absolute path of a place. */
export function pathOf(server: Server, node: object): string {
  const names: string[] = [];
  for (let at = node;;) {
    const above = server.parent(at);
    if (above === at) return "/" + names.reverse().join("/");
    names.push(server.name(at));
    at = above;
  }
}

/**
 * The files that a path or glob stands for, as the user who asks sees them, in the order of their names. A
 * relative path starts at `dir`. ENOENT where there is none, EPERM for what recipes do not reach.
 */
export async function findLocations(search: Search, dir: object, text: string): Promise<NamedLocation[]> {
  const { root, yieldIfDue } = search;
  const isAbsolute = text.startsWith("/");
  const names = partsOf(text);
  if (names.at(-1) === ANY_DEPTH) names.push("*");
  let nodes: Named[] = [isAbsolute ? { node: root, name: "/" } : { node: dir, name: "" }];
  for (const [i, name] of names.entries()) {
    const next: Named[] = [];
    for (const folder of nodes) {
      const { node } = folder;
      await yieldIfDue();
      const before = next.length;
      if (name === ANY_DEPTH) await addFolders(search, folder, next);
      else if (isGlob(name)) {
        const wantsDirectories = i < names.length - 1;
        for (const pattern of readings(name)) {
          const found = await matching(search, folder, pattern, wantsDirectories);
          next.push(...found);
          if (found.length > 0) break;
        }
      } else {
        const found = await step(search, node, literal(name), nodes.length > 1);
        const spelled = nameIn(folder.name, literal(name));
        const isMatchedCopy = isCopy(search, node, literal(name)) && names.some(isGlob);
        if (found && !isMatchedCopy && !search.exclusion?.covers(spelled)) {
          next.push({ node: found, name: spelled });
        }
      }
      // Most folders that `**` finds are expected to have no match.
      if (next.length === before && names[i - 1] !== ANY_DEPTH && search.isComputed(node)) {
        search.onLeftOut?.(`${pathOf(search.server, node)} has no ${name}, and was left out`);
      }
      if (next.length > FILES_MAX) {
        throw new NineError("E2BIG", `${text} matches more than ${FILES_MAX} files`);
      }
    }
    nodes = next;
    // Before anything there is looked at.
    if (nodes.length === 1) pathWithinReach(search, nodes[0].node);
  }
  if (nodes.length === 0) throw new NineError("ENOENT", noMatchText(text));
  const locations: NamedLocation[] = [];
  for (const { node, name } of nodes) {
    await yieldIfDue();
    locations.push({ node, name, path: reachable(search, node) });
  }
  return locations;
}

/** The path of a directory with `/` at its end. */
export function folderOf(server: Server, dir: object): string {
  const path = pathOf(server, dir);
  return path === "/" ? path : `${path}/`;
}

/** The path of a node, if the recipe may have it as an input. */
export function reachable(search: Search, node: object): string {
  const path = pathWithinReach(search, node);
  search.checkInput?.(node);
  return path;
}

/** The path of a node, if recipes may look at it. */
function pathWithinReach({ server, isBeyond }: Search, node: object): string {
  const path = pathOf(server, node);
  if (path.length > PATH_CHARS_MAX) {
    throw new NineError(
      "ENAMETOOLONG",
      `A path of ${path.length} characters in a recipe; the limit is ${PATH_CHARS_MAX}`,
    );
  }
  if (isBeyond(path)) {
    throw new NineError(
      "EPERM",
      `Recipes cannot read ${path}: they may read stored and computed files`,
    );
  }
  return path;
}

/** One name further, through relative symbolic links; undefined where a glob led to a place that has no such name. */
export async function step(
  search: Search,
  from: object,
  name: string,
  mayMiss: boolean,
): Promise<object | undefined> {
  const { server, root, call, onLook } = search;
  const left = [name];
  let links = 0;
  let at = from;
  for (let next = left.shift(); next !== undefined; next = left.shift()) {
    if (next === "..") {
      at = at === root ? at : server.parent(at);
      continue;
    }
    if (!(server.qid(at).type & Qt.DIR)) {
      if (mayMiss) return undefined;
      throw new NineError(
        "ENOTDIR",
        `${pathOf(server, at)} is not a directory, so ${next} cannot be in it`,
      );
    }
    let found: object;
    try {
      found = await server.walk(at, next, call);
    } catch (thrown) {
      onLook(`${folderOf(server, at)}${next}`);
      // Any other error may hide a match, and a result without that input would be wrong.
      if (mayMiss && errnoOf(thrown) === Errno.ENOENT) return undefined;
      throw thrown;
    }
    if (!(server.qid(found).type & Qt.SYMLINK)) {
      at = found;
      continue;
    }
    const path = pathOf(server, found);
    onLook(path);
    const target = await recover(() => server.readlink!(found, call), (thrown) => {
      // The link leads out of a place where other nodes write. Callers know a link that cannot be followed by ELOOP.
      throw errnoOf(thrown) === Errno.EPERM ? new NineError("ELOOP", reasonOf(thrown)) : thrown;
    });
    if (target.startsWith("/") || ++links > LINKS_MAX) {
      throw new NineError(
        "ELOOP",
        `${path} links to ${target}: recipes follow up to ${LINKS_MAX} relative links`,
      );
    }
    left.unshift(...target.split("/").filter((part) => part !== "" && part !== "."));
  }
  return at;
}

async function matching(
  search: Search,
  { node: dir, name: folder }: Named,
  pattern: string,
  wantsDirectories: boolean,
): Promise<Named[]> {
  const { server, yieldIfDue, onLook } = search;
  if (!(server.qid(dir).type & Qt.DIR)) return [];
  onLook(folderOf(server, dir));
  const names = await namesIn(search, { node: dir, name: folder }, pattern, wantsDirectories);
  const found: Named[] = [];
  for (const name of names) {
    await yieldIfDue();
    const spelled = nameIn(folder, name);
    if (search.exclusion?.covers(spelled)) continue;
    const node = await step(search, dir, name, true);
    if (!node && await isLink(search, dir, name)) search.onLeftOut?.(brokenLinkNote(search, dir, name));
    if (node && (server.qid(node).type & Qt.DIR) !== 0 === wantsDirectories) {
      found.push({ node, name: spelled });
    }
    if (found.length > FILES_MAX) break;
  }
  return found;
}

async function isLink({ server, call }: Search, dir: object, name: string): Promise<boolean> {
  try {
    return (server.qid(await server.walk(dir, name, call)).type & Qt.SYMLINK) !== 0;
  } catch (thrown) {
    if (errnoOf(thrown) === Errno.ENOENT) return false;
    throw thrown;
  }
}

export function brokenLinkNote({ server }: Search, dir: object, name: string): string {
  return `${folderOf(server, dir)}${name} is a link that a recipe cannot follow, and was left out: ` +
    "give it a relative target that exists, or name it under exclude";
}

/** The matching names, sorted. Links are included, as they may lead to a file or a directory. */
async function namesIn(
  search: Search,
  { node: dir, name: folder }: Named,
  pattern: string,
  wantsDirectories: boolean,
  isBelowBase = false,
): Promise<string[]> {
  const names: string[] = [];
  const fitsWithDot = matcherOf(pattern);
  const isWanted = (name: string) => name.startsWith(".") ? fitsWithDot(name) : fits(pattern, name);
  for await (const { name, qid: { type } } of entriesIn(search, dir, isWanted)) {
    const mayBe = (type & Qt.SYMLINK) !== 0 || ((type & Qt.DIR) !== 0) === wantsDirectories;
    if (name === COPIES_RECORD && isBelowBase) search.dotFiles?.targets.add(folder);
    if (!mayBe) continue;
    if (!name.startsWith(".") || fits(pattern, name)) names.push(name);
    else if (!pattern.startsWith(".")) search.dotFiles?.add(nameIn(folder, name));
  }
  return await sorted(names, search.yieldIfDue);
}

/** The entries with a wanted name. A folder below `/x` lists nothing, so its names come from the folder that it mirrors. */
export async function* entriesIn(
  search: Search,
  dir: object,
  isWanted: (name: string) => boolean,
): AsyncGenerator<Entry> {
  const { server, call, onLook } = search;
  const listed = listedFor(search, dir);
  if (listed !== dir) onLook(folderOf(server, listed));
  // A tree translator turns a file into a directory, which only a walk shows.
  const walked = async (entry: Entry): Promise<Entry> => ({
    ...entry,
    qid: server.qid(await server.walk(dir, entry.name, call)),
  });
  for await (const entry of listing(search, listed)) {
    if (!isWanted(entry.name) || isCopy(search, dir, entry.name)) continue;
    const found = listed === dir ? entry : await ignoreErrno(["ENOENT"], walked(entry));
    if (found) yield found;
  }
}

export function isCopy(search: Search, dir: object, name: string): boolean {
  return search.copies?.has(folderOf(search.server, listedFor(search, dir)) + name) ?? false;
}

/** The node whose listing has the names in `dir`. */
function listedFor(search: Search, dir: object): object {
  const source = search.isComputed(dir) ? dir : search.sourceOf(dir);
  return source === dir ? dir : listedFor(search, source);
}

async function* listing(search: Search, dir: object): AsyncGenerator<Entry> {
  const { server, call, yieldIfDue } = search;
  if (!server.list) return;
  let looked = 0;
  server.hold?.(dir);
  try {
    const handle = await server.open?.(dir, 0, call);
    try {
      let entries: Entry[];
      let cookie: Entry["cookie"] = 0;
      while ((entries = await server.list(dir, handle, cookie, LISTED_AT_ONCE, false, call)).length > 0) {
        for (const entry of entries) {
          await yieldIfDue();
          yield entry;
        }
        looked += entries.length;
        if (looked > NAMES_MAX) {
          throw new NineError(
            "E2BIG",
            `${pathOf(server, dir)} has more than ${NAMES_MAX} names, which is the limit for a glob`,
          );
        }
        cookie = entries[entries.length - 1].cookie;
      }
    } finally {
      await server.close?.(dir, handle, call);
    }
  } finally {
    server.drop?.(dir);
  }
}

/** Adds a folder and all below it, in the order of their names, until there are more than `FILES_MAX`. */
async function addFolders(search: Search, folder: Named, found: Named[]): Promise<void> {
  const dir = folder.node;
  if (!(search.server.qid(dir).type & Qt.DIR) || found.some(({ node }) => node === dir)) return;
  found.push(folder);
  const listed = listedFor(search, dir);
  search.onLook(folderOf(search.server, listed));
  for (
    const name of await namesIn(search, { node: listed, name: folder.name }, "*", true, found.length > 1)
  ) {
    if (found.length > FILES_MAX) return;
    const spelled = nameIn(folder.name, name);
    if (search.exclusion?.covers(spelled)) continue;
    const below = await ignoreErrno(["ENOENT"], subfolder(search, dir, name));
    if (below) await addFolders(search, { node: below, name: spelled }, found);
    else if (search.linkedFolders && await isLinkToFolder(search, dir, name)) {
      search.linkedFolders.add(spelled);
    }
  }
}

/** A link with an absolute target counts too: a recipe cannot follow it to see what it is. */
export async function isLinkToFolder(search: Search, dir: object, name: string): Promise<boolean> {
  if (!await isLink(search, dir, name)) return false;
  try {
    const target = await step({ ...search, onLook() {} }, dir, name, true);
    return target !== undefined && (search.server.qid(target).type & Qt.DIR) !== 0;
  } catch (thrown) {
    search.call.signal.throwIfAborted();
    return errnoOf(thrown) === Errno.ELOOP;
  }
}

/** A folder that a search in depth enters. Links and the outputs of recipes could lead back, so it enters neither. */
export async function subfolder(search: Search, dir: object, name: string): Promise<object | undefined> {
  const { server, call, isComputed, isBeyond } = search;
  const node = await server.walk(dir, name, call);
  if (!(server.qid(node).type & Qt.DIR)) return undefined;
  const source = listedFor(search, search.sourceOf(node));
  const isOutput = (server.qid(source).type & Qt.DIR) !== 0 && isComputed(source);
  if (isOutput && !isComputed(listedFor(search, dir))) return undefined;
  const path = pathOf(server, node);
  return isBeyond(path) || path.length > PATH_CHARS_MAX ? undefined : node;
}

/** Parts are sorted at once, and merged pair by pair. */
async function sorted(names: readonly string[], yieldIfDue: () => Promise<void>): Promise<string[]> {
  let parts: string[][] = [];
  for (let at = 0; at < names.length; at += SORTED_AT_ONCE) {
    await yieldIfDue();
    parts.push(names.slice(at, at + SORTED_AT_ONCE).sort());
  }
  while (parts.length > 1) {
    const merged: string[][] = [];
    for (let i = 0; i < parts.length; i += 2) {
      merged.push(await merge(parts[i], parts[i + 1] ?? [], yieldIfDue));
    }
    parts = merged;
  }
  return parts[0] ?? [];
}

async function merge(
  left: readonly string[],
  right: readonly string[],
  yieldIfDue: () => Promise<void>,
): Promise<string[]> {
  const merged: string[] = [];
  let at = 0;
  for (const name of right) {
    while (at < left.length && left[at] <= name) {
      merged.push(left[at++]);
      await yieldIfDue();
    }
    merged.push(name);
    await yieldIfDue();
  }
  for (; at < left.length; at++) merged.push(left[at]);
  return merged;
}
