/** Symbolic links on the paths of rules and questions. 9P clients follow links themselves, so a rule sees only the path that a link leads to. */
import { type CopySide, namesOf, pathOf, S } from "../../9p/mod.ts";
import { GlobIndex, literalOf, splitPath } from "../../policies/mod.ts";

/** path_resolution(7) */
const LINKS_MAX = 40;
/** Paths that are looked at for the wildcards of one glob. */
const MATCHES_MAX = 1000;

export interface Resolved {
  /** The links on the way, in their order. */
  readonly links: readonly string[];
  readonly path: string;
}

/** Where a path leads. It need not exist. */
export async function resolveLinks(tree: CopySide, path: string, followsLast: boolean): Promise<Resolved> {
  const links: string[] = [];
  let names = namesOf(path);
  for (let at = 1; at <= names.length - (followsLast ? 0 : 1) && links.length < LINKS_MAX; at++) {
    const here = pathOf(names.slice(0, at));
    const attr = await tree.stat(here).catch(() => undefined);
    if (!attr) break;
    if ((attr.mode & S.IFMT) !== S.IFLNK) continue;
    links.push(here);
    const target = await tree.readlink(here);
    names = namesOf(
      [...target.startsWith("/") ? [] : names.slice(0, at - 1), target, ...names.slice(at)].join("/"),
    );
    at = 0;
  }
  return { links, path: pathOf(names) };
}

/**
 * The paths that a glob names through a link or as a link, up to its first `**`. A wildcard at the end is left as it is:
 * it means what is in that directory.
 */
export async function* linkedPaths(
  tree: CopySide,
  glob: string,
  signal: AbortSignal,
): AsyncGenerator<Resolved> {
  const parts = splitPath(glob);
  const deep = parts.includes("**") ? parts.indexOf("**") : parts.length;
  const end = parts.slice(0, deep).findLastIndex((part) => literalOf(part) !== undefined) + 1;
  let paths = [""];
  for (const part of parts.slice(0, end)) {
    const literal = literalOf(part);
    paths = literal === undefined
      ? await matches(tree, paths, part, signal)
      : paths.map((dir) => `${dir}/${literal}`);
  }
  for (const path of paths) {
    if (signal.aborted) return;
    const resolved = await resolveLinks(tree, path || "/", true);
    if (resolved.links.length > 0) {
      yield { ...resolved, path: [resolved.path, ...parts.slice(end)].join("/") };
    }
  }
}

async function matches(
  tree: CopySide,
  dirs: readonly string[],
  part: string,
  signal: AbortSignal,
): Promise<string[]> {
  const patterns = new GlobIndex<string>();
  patterns.add(part, part);
  const found: string[] = [];
  for (const dir of dirs) {
    try {
      for await (const { name } of tree.entries((await resolveLinks(tree, dir || "/", true)).path)) {
        if (signal.aborted || found.length === MATCHES_MAX) return found;
        const fitting: string[] = [];
        patterns.match(name, fitting);
        if (fitting.length > 0) found.push(`${dir}/${name}`);
      }
    } catch { /* It is no directory. */ }
  }
  return found;
}
