import { tmpdir } from "node:os";
import { isAbsolute, join } from "node:path";

/** The bundler's DENO_DIR: beside Lux9's own packages, or in the user's cache if those are read-only, as in another user's checkout. */
export async function bundlerCache(environment: Pick<Deno.Env, "get">): Promise<string> {
  try {
    return await cacheIn(environment.get("DENO_DIR") || join(tmpdir(), `lux9-${Deno.uid()}`));
  } catch (error) {
    const caches = [environment.get("XDG_CACHE_HOME") ?? "", join(environment.get("HOME") ?? "", ".cache")];
    const cache = caches.find((path) => isAbsolute(path));
    if (cache === undefined) throw error;
    await Deno.mkdir(join(cache, "lux9"), { recursive: true, mode: 0o700 });
    return await cacheIn(join(cache, "lux9"));
  }
}

async function cacheIn(parent: string): Promise<string> {
  const folder = join(parent, "bundler");
  await Deno.mkdir(folder, { recursive: true });
  // Another user may have made the folder, so only a write shows that it is usable.
  await Deno.remove(await Deno.makeTempDir({ dir: folder }));
  return await Deno.realPath(folder);
}
