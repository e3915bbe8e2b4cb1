/** Releases up to 0.3.0 cannot open a thin volume, so nothing may lead back to them while there is one. */
import assert from "node:assert/strict";
import { hash, randomBytes } from "node:crypto";
import { readdirSync } from "node:fs";
import { dirname } from "node:path";
import { recordWayBack, VersionsFolder, wayBack } from "../../node/releases/versions/mod.ts";
import { whyOutgrown } from "../../node/releases/versions/outgrown.ts";
import { PROGRAM_ROOT } from "../../os/mod.ts";
import { FORMAT } from "../../state/store/mod.ts";
import { mustRun, run } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { BUCKET_RELEASE, GUEST_RELEASE, releaseMissing, unpackRelease } from "../released/program.ts";
import { inFolder, ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { writeTestRelease } from "../update/test_release.ts";

function checksums(folder: string): string[] {
  // SQLite rebuilds its shared memory at any open, and an empty file holds nothing.
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !entry.name.endsWith("-shm"))
    .flatMap(({ parentPath, name }) => {
      const bytes = Deno.readFileSync(`${parentPath}/${name}`);
      return bytes.length > 0 ? [`${name} ${hash("sha256", bytes)}`] : [];
    }).sort();
}

interopTest(
  "a node goes back to a release only while it has no thin folder",
  await releaseMissing(GUEST_RELEASE),
  () =>
    inFolder(async (top) => {
      const home = `${top}/home`;
      const photos = `${top}/photos`;
      for (const folder of [home, photos]) Deno.mkdirSync(folder);
      Deno.writeFileSync(`${photos}/a.jpg`, randomBytes(2_000_000));
      const launcher = await unpackRelease(GUEST_RELEASE, top);
      const programs = {
        "0.2.0": dirname(await unpackRelease(BUCKET_RELEASE, top)),
        "0.3.0": dirname(launcher),
      };
      const versions = new VersionsFolder(home);
      const stateAfter = (version: keyof typeof programs) => ({
        current: { version: "9.0.0", storageFormat: FORMAT },
        previous: { version, storageFormat: 8, folder: programs[version] },
      });
      /** The release's own code decides in its keeper. */
      async function keeperGoesBack(version: keyof typeof programs): Promise<boolean> {
        const old = await import(`${programs[version]}/node/releases/versions/mod.ts`);
        return (await old.wayBack(new old.VersionsFolder(home), stateAfter(version))).folder !== undefined;
      }
      const lux9 = (...words: string[]) => ok(...words, "--home", home);
      const oldGet = ["get", "/data/a.jpg", `${top}/got`, "--home", home];

      // The keeper of 0.3.0 runs this checkout, as after an update.
      writeTestRelease(versions.folderOf("9.0.0"), "9.0.0");
      await versions.write(stateAfter("0.3.0"));
      {
        await using _node = await TestNode.start({ home, launcher, data: "volume" });
        await using _down = { [Symbol.asyncDispose]: async () => void await lux9("down") };
        await lux9("folder", "add", photos, "/data", "--thin");
        assert.equal(await keeperGoesBack("0.3.0"), false);
        await lux9("folder", "add", photos, "--no-thin");
        assert.equal(await keeperGoesBack("0.3.0"), true);
        await lux9("folder", "add", photos, "--thin");
      }
      const before = checksums(`${home}/volumes/data`);
      assert.match(
        (await wayBack(versions, stateAfter("0.3.0"))).refusal!,
        /cannot open the volume data.*--no-thin/,
      );
      assert.equal(await whyOutgrown(home, PROGRAM_ROOT), undefined);
      await recordWayBack(versions, stateAfter("0.2.0"));
      assert.equal(await keeperGoesBack("0.2.0"), false);

      // A downgrade by hand, without the setting that 0.3.0 would refuse first.
      Deno.removeSync(versions.path, { recursive: true });
      Deno.writeTextFileSync(`${home}/lux9.yaml`, "");
      {
        await using _old = await TestNode.start({ home, launcher, data: "volume" });
        assert.match((await run(launcher, oldGet)).stderr, /format 9 of a newer lux9/);
      }
      assert.deepEqual(checksums(`${home}/volumes/data`), before);

      {
        await using _node = await TestNode.start({ home, data: "volume" });
        await lux9("folder", "add", photos, "/data", "--no-thin");
        await lux9("down");
      }
      await recordWayBack(versions, stateAfter("0.2.0"));
      assert.equal(await keeperGoesBack("0.2.0"), true);
      Deno.renameSync(photos, `${top}/away`);
      await using _old = await TestNode.start({ home, launcher, data: "volume" });
      await mustRun(launcher, oldGet);
      await mustRun("cmp", [`${top}/got`, `${top}/away/a.jpg`]);
    }),
);
