import { NineError, type RequestContext } from "../../9p/mod.ts";
import { readsEverything } from "./cached_stat.ts";

const CHARS_MAX = 32 * 1024 * 1024;

/**
 * The copies that each `compute --to` keeps inside the tree. Its recipes' wildcards pass over them, or `_site/_site/…` would
 * grow with each build. They belong to the command's connection, since another project may want to read them.
 */
export class PublishedCopies {
  readonly #bySession = new WeakMap<object, { readonly paths: Set<string>; chars: number }>();

  add(paths: readonly string[], call: RequestContext): void {
    if (!call.session || !readsEverything(call)) {
      throw new NineError("EACCES", "Only the node's owner may name copies");
    }
    const known = this.#bySession.getOrInsertComputed(call.session, () => ({ paths: new Set(), chars: 0 }));
    for (const path of paths) {
      known.chars += path.length;
      if (known.chars > CHARS_MAX) {
        throw new NineError("E2BIG", `The paths of the copies have more than ${CHARS_MAX} characters`);
      }
      known.paths.add(path);
    }
  }

  of({ session }: RequestContext): ReadonlySet<string> | undefined {
    return session && this.#bySession.get(session)?.paths;
  }
}
