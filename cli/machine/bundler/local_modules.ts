/**
 * The bundled modules of a checkout or an installation from git, which have no `dist/`. Each build is a numbered folder, and
 * the file `current` tells the launcher which one to use. A node loads modules long after its start, so a build never changes,
 * and stays while any process runs from it.
 */
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { pathsBelow } from "../../../node/releases/program/mod.ts";
import { exists, ignoreErrno, syncFile } from "../../../os/mod.ts";
import { writeModules } from "./bundle_modules.ts";
import { MAIN } from "./layout.ts";

/** Every process holds a shared lock on its build. Without locks in the file system, no build is ever made. */
const HOLD = `export const build = Deno.openSync(new URL("..", import.meta.url));\nbuild.lockSync(false);\n`;

/** Bundles the program in `root` into `folder`, and removes the unused builds. Does nothing while another build runs. */
export async function buildLocalModules(root: string, folder: string): Promise<void> {
  await Deno.mkdir(folder, { recursive: true });
  using lock = await Deno.open(folder);
  if (!await lock.tryLock(true)) return;
  await removeUnused(folder);
  // Deno's code cache goes by path and forgets nothing, so numbers are reused.
  let number = 0;
  while (exists(join(folder, `${number}`))) number++;
  const build = join(folder, `${number}`);
  await writeModules(root, build, pathToFileURL(root).href);
  await Deno.writeTextFile(join(build, "cli/hold.js"), HOLD);
  await Deno.writeTextFile(join(build, MAIN), 'import "./hold.js";\nimport "./main.js";\n');
  await Deno.writeTextFile(join(build, "current"), `${number}\n${root}\n`);
  // The launcher checks only the source, so it would run modules that a power cut has emptied.
  const paths = ["."];
  await pathsBelow(build, (path) => paths.push(path) > 0);
  for (const path of paths) await syncFile(join(build, path));
  await Deno.rename(join(build, "current"), join(folder, "current"));
  await syncFile(folder);
  await removeUnused(folder);
}

/** That includes the remains of a killed build. */
async function removeUnused(folder: string): Promise<void> {
  const current = await ignoreErrno(["ENOENT"], Deno.readTextFile(join(folder, "current")));
  for (const { name } of await Array.fromAsync(Deno.readDir(folder))) {
    if (!/^\d+$/.test(name) || current?.startsWith(`${name}\n`)) continue;
    using build = await Deno.open(join(folder, name));
    if (await build.tryLock(true)) await Deno.remove(join(folder, name), { recursive: true });
  }
}
