import { Errno, errnoOf, type FileServer, Qt, type RequestContext } from "../../9p/mod.ts";

/** path_resolution(7) */
const LINKS_MAX = 40;
const STEPS_MAX = 1024;
/** A client that follows the link stops at these too. */
const DEAD_ENDS: ReadonlySet<number> = new Set([
  Errno.ENOENT,
  Errno.ENOTDIR,
  Errno.EACCES,
  Errno.ENAMETOOLONG,
  Errno.ESTALE,
]);

export interface Way {
  readonly server: FileServer<object, unknown>;
  readonly call: RequestContext;
  isInside(node: object): boolean;
  /** Where to go on with an absolute target. Without an answer, the chain ends there. */
  enter?(target: string): { readonly from: object; readonly rest: string } | undefined;
}

export interface Chain {
  readonly end: "inside" | "outside" | { readonly absolute: string };
  /** The links that were passed, beginning with the first. */
  readonly links: readonly { readonly node: object; readonly text: string }[];
  /** The number of folders that it went up from the first link's folder. */
  readonly climbs: number;
}

/** Follows a symlink name by name to its end, or until it leaves its place. */
export async function followChain(link: object, text: string, way: Way): Promise<Chain> {
  const { server, call } = way;
  const links = [{ node: link, text }];
  let climbs = 0;
  let level = 0;
  let at = server.parent(link);
  let names: string[] = [];
  let target: string | undefined = text;
  const ended = (end: Chain["end"]): Chain => ({ end, links, climbs });
  for (let steps = 0; steps < STEPS_MAX; steps++) {
    if (target?.startsWith("/")) {
      const entered = way.enter?.(target);
      if (!entered) return ended({ absolute: [target, ...names].join("/") });
      at = entered.from;
      target = entered.rest;
    }
    if (target !== undefined) names = [...target.split("/").filter((one) => one && one !== "."), ...names];
    target = undefined;
    const name = names.shift();
    if (name === undefined) return ended("inside");
    if (name === "..") {
      const above = server.parent(at);
      if (above === at || !way.isInside(above)) return ended("outside");
      at = above;
      climbs = Math.max(climbs, -(--level));
      continue;
    }
    let found: object;
    try {
      if (!(server.qid(at).type & Qt.DIR)) return ended(names.includes("..") ? "outside" : "inside");
      found = await server.walk(at, name, call);
      if (!way.isInside(found)) return ended("outside");
      if (server.qid(found).type & Qt.SYMLINK) target = await server.readlink!(found, call);
    } catch (thrown) {
      if (!DEAD_ENDS.has(errnoOf(thrown))) throw thrown;
      return ended(names.includes("..") ? "outside" : "inside");
    }
    if (target === undefined) {
      at = found;
      level++;
    } else if (names.includes("..")) {
      // The kernel would go up from the link's target, and a command from the link's folder.
      return ended("outside");
    } else if (links.push({ node: found, text: target }) > LINKS_MAX) return ended("inside");
  }
  return ended("outside");
}
