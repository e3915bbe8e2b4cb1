/** LUX9_RELEASE_FOLDER names an unpacked bundle to measure with; its cli/version.ts is changed. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { Tree } from "../../9p/mod.ts";
import { writeRelease } from "../../node/releases/client/testing/releases.ts";
import { meshReleases, type Releases } from "../../node/releases/client/mod.ts";
import { inFolder, lux9, ok, run } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { until } from "../support/slowness.ts";

const yaml = 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false}\n';

Deno.test("a release reaches a member, and one changed file costs at most 5 % of it", () =>
  inFolder(async (folder) => {
    await using stack = new AsyncDisposableStack();
    const on = (name: string, ...words: string[]) => ok(...words, "--home", `${folder}/${name}`);
    const [, beta] = await Promise.all(["alpha", "beta"].map(async (name) => {
      await Deno.mkdir(`${folder}/${name}`);
      const node = stack.use(await TestNode.start({ home: `${folder}/${name}`, yaml, data: "volume" }));
      return stack.use(await Tree.dial(node.socket));
    }));
    await on("alpha", "mesh", "init", "lab", "--name", "alpha");
    await on("beta", "join", (await on("alpha", "invite")).trim(), "--name", "beta");
    await on("alpha", "release", "init", "--root-key", `${folder}/root.key`);

    const files = Object.fromEntries(Array.from({ length: 40 }, (_, i) => [`lib/${i}`, randomBytes(50_000)]));
    const bundle = Deno.env.get("LUX9_RELEASE_FOLDER") ?? writeRelease(`${folder}/lux9`, "9.2.0", files);
    async function bytesReceivedAfter(version: string): Promise<[number, number]> {
      Deno.writeTextFileSync(`${bundle}/cli/version.ts`, `export const VERSION = "${version}";\n`);
      await on("alpha", "release", "publish", bundle);
      let releases: Releases | undefined;
      await until(`beta has ${version}`, async () => {
        releases = await meshReleases(beta, `${folder}/beta`).catch(() => undefined);
        return releases?.all[0]?.version === version;
      }, 120_000);
      await releases!.install(releases!.find(version), `${folder}/${version}`);
      const { transfers } = JSON.parse(await beta.readText("/mesh/status.json")).volumes[0].here;
      return [transfers[0].received.bytes, releases!.find(version).bytes];
    }
    const [first, size] = await bytesReceivedAfter("9.2.0");
    const delta = (await bytesReceivedAfter("9.3.0"))[0] - first;
    console.log(`A release of ${size} bytes took ${first}, and the next one ${delta}`);
    assert.ok(delta > 0 && delta <= 0.05 * Math.min(size, first));

    writeRelease(`${folder}/bad/lux9`, "9.4.0", files);
    const archive = `${folder}/lux9-9.5.0-linux-x86_64.tar.gz`;
    const refusal = async () => (await lux9("release", "publish", archive, "--home", `${folder}/alpha`)).err;
    await run("tar", "-czf", archive, "-C", `${folder}/bad`, "lux9");
    assert.match(await refusal(), /holds 9\.4\.0/);
    await Deno.truncate(archive, 100_000);
    assert.match(await refusal(), /truncated/);
    await Deno.symlink(folder, `${folder}/bad/lux9/link`);
    await run("tar", "-czf", archive, "-C", `${folder}/bad`, "lux9");
    assert.match(await refusal(), /only regular files/);
  }));
