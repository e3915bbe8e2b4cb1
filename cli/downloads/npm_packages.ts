import { globSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { npmSettings } from "../../lib/registries/mod.ts";
import { ignoreErrno, PROGRAM_ROOT } from "../../os/mod.ts";
import { runDeno } from "./run_deno.ts";

/** Installs the packages of a project's deno.lock, and returns the registry below whose name Deno keeps them. */
export async function installPackages(project: string, denoDir: string, temporary: string): Promise<string> {
  const settings = await npmSettings(PROGRAM_ROOT);
  const flags = ["--frozen", "--config", join(project, "deno.json")];
  await runDeno(["install", ...flags], settings, temporary, { DENO_DIR: denoDir });
  if (settings.variables.NPM_CONFIG_REGISTRY) return settings.variables.NPM_CONFIG_REGISTRY;
  // Deno's default must be recorded too, or the packages would be lost as soon as the user configures a mirror.
  const info = await runDeno(["info", "--json", ...flags, "data:text/javascript,"], settings, temporary, {
    DENO_DIR: denoDir,
  });
  const packages: { name: string; registryUrl: string }[] = Object.values(JSON.parse(info).npmPackages);
  return packages.find(({ name }) => !name.startsWith("@"))?.registryUrl ?? "";
}

/**
 * Downloads one package as the folder `target`, even if it is for another architecture. If Lux9's deno.lock has no hash for it,
 * the caller must check the files.
 */
export async function downloadPackage(name: string, version: string, target: string): Promise<void> {
  const id = `${name}@${version}`;
  const specifier = `npm:${id}`;
  const own = JSON.parse(await Deno.readTextFile(join(PROGRAM_ROOT, "deno.lock")));
  const lock = {
    version: own.version,
    specifiers: { [specifier]: version },
    npm: { [id]: { integrity: own.npm?.[id]?.integrity } },
    workspace: { dependencies: [specifier] },
  };
  await Deno.mkdir(dirname(target), { recursive: true });
  const project = await Deno.makeTempDir({ dir: resolve(dirname(target)), prefix: "tmp." });
  try {
    const config = { nodeModulesDir: "none", imports: { [name]: specifier } };
    await Deno.writeTextFile(join(project, "deno.json"), JSON.stringify(config));
    await Deno.writeTextFile(join(project, "deno.lock"), JSON.stringify(lock));
    await installPackages(project, project, project);
    const [installed] = globSync(`npm/**/${name}/${version}`, { cwd: project });
    // Another process may have been faster.
    await ignoreErrno(["ENOTEMPTY", "EEXIST"], Deno.rename(join(project, installed), target));
  } finally {
    await Deno.remove(project, { recursive: true });
  }
}
