/**
 * `./lux9 task package [FOLDER]` writes the npm package lux9-VERSION.tgz there, with bundled modules, and prints its path.
 * This is no `prepack` script, because npm would then install dependencies and build in every installation from git.
 */
import { execFileSync } from "node:child_process";
import { join, resolve } from "node:path";
import { copyOwnLux9 } from "../../cli/machine/lux9_copy.ts";
import { VERSION } from "../../cli/version.ts";

const folder = resolve(Deno.env.get("INIT_CWD") ?? ".", Deno.args[0] ?? ".");
Deno.mkdirSync(folder, { recursive: true });
const stage = Deno.makeTempDirSync({ prefix: "lux9-package-" });
try {
  await copyOwnLux9(join(stage, "lux9"), Deno.build.arch, stage);
  execFileSync("npm", ["pack", "--loglevel=error", "--no-update-notifier", join(stage, "lux9")], {
    cwd: folder,
  });
  console.log(join(folder, `lux9-${VERSION}.tgz`));
} finally {
  Deno.removeSync(stage, { recursive: true });
}
