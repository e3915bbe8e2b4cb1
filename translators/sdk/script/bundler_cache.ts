import { readdir } from "node:fs/promises";
import { dirname, isAbsolute, join } from "node:path";
import { exists } from "../../../os/mod.ts";

/** The version that `deno bundle` runs. deno.json pins it too, so that every installation has it. */
const ESBUILD = "0.25.5";
const PLATFORM = `linux-${Deno.build.arch === "aarch64" ? "arm64" : "x64"}`;

/**
 * The bundler's DENO_DIR, with esbuild in it: beside Lux9's own packages, or in the user's cache if those are read-only, as in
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
    const folder = await cacheIn(parent, own).catch(() => undefined);
    if (folder) return folder;
  }
  const temporary = await Deno.makeTempDir({ prefix: "lux9-" });
  work.defer(() => Deno.remove(temporary, { recursive: true }));
  return await cacheIn(temporary, own);
}

async function cacheIn(parent: string, denoDir: string): Promise<string> {
  const folder = join(parent, "bundler");
  await Deno.mkdir(parent, { recursive: true, mode: 0o700 });
  await Deno.mkdir(folder, { recursive: true });
  // Another user may have made the folder, so only a write shows that it is usable.
  const temporary = await Deno.makeTempDir({ dir: folder });
  try {
    const wanted = join(folder, `dl/esbuild-${ESBUILD}-1/esbuild-${PLATFORM}`);
    const installed = exists(wanted) ? undefined : await installedEsbuild(denoDir);
    if (installed) {
      await Deno.copyFile(installed, join(temporary, "esbuild"));
      await Deno.chmod(join(temporary, "esbuild"), 0o755);
      await Deno.mkdir(dirname(wanted), { recursive: true });
      await Deno.rename(join(temporary, "esbuild"), wanted);
    }
  } finally {
    await Deno.remove(temporary, { recursive: true });
  }
  return await Deno.realPath(folder);
}

/** Deno keeps packages below the host and the path of their registry. */
async function installedEsbuild(denoDir: string): Promise<string | undefined> {
  const mirrorPath = URL.parse(Deno.env.get("NPM_CONFIG_REGISTRY") ?? "")?.pathname ?? "";
  const hosts = isAbsolute(denoDir) ? await readdir(join(denoDir, "npm")).catch(() => []) : [];
  return hosts.flatMap((host) => [host, join(host, mirrorPath)])
    .map((registry) => join(denoDir, "npm", registry, `@esbuild/${PLATFORM}/${ESBUILD}/bin/esbuild`)).find(
      exists,
    );
}
