import { isAbsolute, join } from "node:path";

/**
 * The bundler's DENO_DIR: beside Lux9's own packages, or in the user's cache if those are read-only, as in
 * another user's checkout. A user who has no home gets a temporary one, which `work` removes.
 */
export async function bundlerCache(
  environment: Pick<Deno.Env, "get">,
  work: AsyncDisposableStack,
): Promise<string> {
  const [own, cache, home] = ["DENO_DIR", "XDG_CACHE_HOME", "HOME"].map((name) =>
    environment.get(name) ?? ""
  );
  for (
    const parent of [own, join(cache, "lux9"), join(home, ".cache/lux9")].filter((path) => isAbsolute(path))
  ) {
    const folder = await cacheIn(parent).catch(() => undefined);
    if (folder) return folder;
  }
  const temporary = await Deno.makeTempDir({ prefix: "lux9-" });
  work.defer(() => Deno.remove(temporary, { recursive: true }));
  return await cacheIn(temporary);
}

async function cacheIn(parent: string): Promise<string> {
  const folder = join(parent, "bundler");
  await Deno.mkdir(parent, { recursive: true, mode: 0o700 });
  await Deno.mkdir(folder, { recursive: true });
  // Another user may have made the folder, so only a write shows that it is usable.
  await Deno.remove(await Deno.makeTempDir({ dir: folder }));
  return await Deno.realPath(folder);
}
