/** The previous release updates itself to today's bundle, and finds it again at its next start. */
import assert from "node:assert/strict";
import { bundleModules } from "../../cli/machine/bundler/mod.ts";
import { VERSION } from "../../cli/version.ts";
import { PREVIOUS_VERSION } from "../../lib/previous_release.ts";
import { LAUNCHER } from "../../os/mod.ts";
import { mustRun, which } from "../interop/command.ts";
import { PREVIOUS_RELEASE, releaseMissing, unpackRelease, VAULT_RELEASE } from "../released/program.ts";
import { inFolder } from "../support/lux9_command.ts";
import { KeptHome, namespacesMissing } from "./kept_home.ts";

const timeoutMs = 400_000;

Deno.test("the previous release updates itself to today's bundle", async (t) => {
  const missing = which("npm")
    ? await namespacesMissing() ?? await releaseMissing(PREVIOUS_RELEASE)
    : "needs npm";
  if (missing) return console.log(`SKIP ${t.name}: ${missing}`);
  await inFolder(async (folder) => {
    const old = await unpackRelease(PREVIOUS_RELEASE, folder);
    let published = (await mustRun(LAUNCHER, ["task", "bundle", folder], { timeoutMs })).trim();
    let newVersion: string = VERSION;
    // An update needs a greater version, which this tree lacks until its number is raised.
    if (newVersion === PREVIOUS_VERSION) {
      await mustRun("tar", ["-xzf", published, "-C", folder], { timeoutMs });
      published = `${folder}/lux9`;
      newVersion = "90.0.0";
      Deno.writeTextFileSync(`${published}/cli/version.ts`, `export const VERSION = "${newVersion}";\n`);
      await bundleModules(published);
    }

    const cases = [
      { name: "with a shell", keeper: PREVIOUS_RELEASE, hasShell: true },
      { name: "without a shell", keeper: PREVIOUS_RELEASE, hasShell: false },
      { name: "without a shell, under the first keeper", keeper: VAULT_RELEASE, hasShell: false },
    ];
    for (const [i, { name, keeper, hasShell }] of cases.entries()) {
      await t.step(name, async () => {
        const home = await KeptHome.make(`${folder}/home-${i}`, keeper, hasShell);
        if (keeper !== PREVIOUS_RELEASE) await home.takePreviousRelease();
        {
          await using _keeper = home.start();
          await home.runs(PREVIOUS_VERSION);
          await home.lux9("put", old, "/data/file");
          await home.lux9("release", "init", "--root-key", `${home.path}.key`);
          await home.lux9("release", "publish", published);
          await home.lux9("update", "roll", newVersion, "--wait");
          await home.runs(newVersion);
        }
        await using _keeper = home.start();
        await home.runs(newVersion);
        // Only the launcher starts the bundled modules.
        const commandLine = Deno.readTextFileSync(`/proc/${await home.pid()}/cmdline`);
        assert.equal(commandLine.includes("/dist/cli/main.ts"), hasShell);
        assert.equal(await home.lux9("cat", "/data/file"), Deno.readTextFileSync(old));
        const [sum] = (await mustRun("sha256sum", [old])).split(" ");
        assert.ok((await home.lux9("cat", "/x/sha256/data/file")).startsWith(sum));
      });
    }
  });
});
