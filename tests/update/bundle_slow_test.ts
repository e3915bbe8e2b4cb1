/** Two nodes that were installed from a bundle take whole bundles, each with its own Deno and an empty cache. */
import assert from "node:assert/strict";
import { bundleModules } from "../../cli/machine/bundler/mod.ts";
import { VERSION } from "../../cli/version.ts";
import { mustRun } from "../interop/command.ts";
import { Lab } from "../mesh/lab.ts";
import { testShort } from "../mesh/mesh_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";
import { underLoad } from "./under_load.ts";
import { statusWhen } from "./updates.ts";
import { LAUNCHER } from "../../os/mod.ts";

const STEP_MS = 300_000;
const yaml = "update: {channel: manual, soakSeconds: 2, timeoutSeconds: 600}\n";

await testShort([{
  name: "a bundle with one changed file is rolled out, and costs at most 5 % of its size",
  run: ({ tell }) =>
    inFolder(async (folder) => {
      const archive = (await mustRun(LAUNCHER, ["task", "bundle", folder], { timeoutMs: STEP_MS })).trim();
      await mustRun("tar", ["-xzf", archive, "-C", folder], { timeoutMs: STEP_MS });
      await mustRun("cp", ["-al", `${folder}/lux9`, `${folder}/next`]);
      await using lab = await Lab.meshed(["alpha", "beta"], { yaml, launcher: `${folder}/lux9/lux9` });
      const [alpha, beta] = lab.nodes;
      await alpha.run("release", "init", "--root-key", `${folder}/root.key`);

      /** Returns the bytes that beta has received of all releases. */
      async function publish(release: string, version: string): Promise<number> {
        tell((await alpha.run("release", "publish", release)).trim());
        let bytes = 0;
        await until(`beta has ${version}`, async () => {
          if (!(await beta.try("release", "list")).out.includes(version)) return false;
          const { here } = (await beta.status()).volumes.find(({ name }) => name === "releases")!;
          bytes = here!.transfers![0].received.bytes;
          return true;
        }, STEP_MS);
        return bytes;
      }
      async function allRun(version: string): Promise<void> {
        const { nodes, roll } = await statusWhen(
          alpha.home,
          `the roll to ${version} ends`,
          ({ roll }) => roll?.state !== "running",
          STEP_MS,
        );
        assert.deepEqual(nodes.map((node) => node.version), [version, version], roll?.reason);
      }

      const first = await publish(archive, VERSION);
      await Deno.remove(`${folder}/next/cli/version.ts`);
      await Deno.writeTextFile(`${folder}/next/cli/version.ts`, 'export const VERSION = "90.0.0";\n');
      await bundleModules(`${folder}/next`);
      const delta = await publish(`${folder}/next`, "90.0.0") - first;
      const { size } = await Deno.stat(archive);
      tell(`the archive has ${size} bytes; beta received ${first} of it, and ${delta} of the next release`);
      assert.ok(delta > 0 && delta <= 0.05 * size);

      tell(
        await underLoad(lab, async () => {
          await alpha.run("update", "roll", "90.0.0", "--canary", "beta");
          await allRun("90.0.0");
        }),
      );
      assert.match(await mustRun(`${beta.home}/versions/current/lux9`, ["--version"]), /90\.0\.0/);
      tell(
        await underLoad(lab, async () => {
          await alpha.run("update", "rollback");
          await allRun(VERSION);
        }),
      );
      await Promise.all(lab.nodes.map((node) => node.stop()));
    }),
}]);
