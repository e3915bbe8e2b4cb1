import assert from "node:assert/strict";
import { dirname } from "node:path";
import { MeshFolder } from "../../mesh/runtime/mod.ts";
import { recordWayBack, VersionsFolder, wayBack } from "../../node/releases/versions/mod.ts";
import { Random } from "../fuzz/random.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { seeds } from "../support/seeds.ts";
import { MembershipWorld } from "./membership_world.ts";
import { BUCKET_RELEASE, releaseMissing, THIN_RELEASE, unpackRelease } from "./program.ts";

interopTest(
  `no key gains a right that nobody gave it, in a mesh with the rules of ${BUCKET_RELEASE} and today's`,
  await releaseMissing(BUCKET_RELEASE),
  () =>
    inFolder(async (folder) => {
      const launcher = await unpackRelease(BUCKET_RELEASE, folder);
      const release = await import(new URL("mesh/member/mod.ts", `file://${launcher}`).href);
      for (const seed of seeds(12, 300)) {
        const world = new MembershipWorld(new Random(seed), release);
        try {
          for (let step = 1; step <= 90; step++) {
            world.step();
            if (step % 30 === 0) world.heal();
          }
        } catch (cause) {
          throw new Error(`Seed ${seed}: ${world.done.join(" ")}`, { cause });
        }
      }
    }),
);

interopTest(
  `a node goes back to ${BUCKET_RELEASE} only until it uses new rules or vaults`,
  await releaseMissing(BUCKET_RELEASE),
  () =>
    inFolder(async (home) => {
      const folder = dirname(await unpackRelease(BUCKET_RELEASE, home));
      const state = {
        current: { version: "9.0.0", storageFormat: 8 },
        previous: { version: "0.2.0", storageFormat: 8, folder },
      };
      const mesh = MeshFolder.of(home);
      mesh.secret();
      mesh.save([], 1);
      assert.deepEqual(await wayBack(new VersionsFolder(home), state), { folder });
      const versions = new VersionsFolder(home);
      Deno.mkdirSync(`${home}/vaults/links/one`, { recursive: true });
      for (const [format, isRemoved, isRefused] of [[2, false, false], [3, false, true], [3, true, false]]) {
        const link = { volume: "photos", isRemoved, memory: { head: { format } } };
        Deno.writeTextFileSync(`${home}/vaults/links/one/link.json`, JSON.stringify(link));
        assert.equal(
          /cannot read the vault of photos/.test(await recordWayBack(versions, state) ?? ""),
          isRefused,
        );
        assert.deepEqual(await versions.withdrawals(), {});
        // The release's own code decides in its keeper, and in its `update rollback`.
        const old = await import(`${folder}/node/releases/versions/way_back.ts`);
        const { VersionsFolder: OldFolder } = await import(
          `${folder}/node/releases/versions/versions_folder.ts`
        );
        assert.equal((await old.wayBack(new OldFolder(home), state)).folder === undefined, isRefused);
      }
      mesh.save([], 2);
      assert.match(
        (await wayBack(new VersionsFolder(home), state)).refusal!,
        /does not know rules that this mesh uses/,
      );
    }),
);

interopTest(
  "an installed program follows a newer node's refusal to go back, also for a setting that it does not know",
  await releaseMissing(THIN_RELEASE),
  () =>
    inFolder(async (home) => {
      const folder = dirname(await unpackRelease(THIN_RELEASE, home));
      const state = {
        current: { version: "9.0.0", storageFormat: 8 },
        previous: { version: "0.4.0", storageFormat: 8, folder },
      };
      const versions = new VersionsFolder(home);
      const old = await import(`${folder}/node/releases/versions/mod.ts`);
      const oldRefusal = async () => (await old.wayBack(new old.VersionsFolder(home), state)).refusal;
      const setBackup = (settings: string) =>
        Deno.writeTextFile(`${home}/lux9.yaml`, `folders: [{folder: /ada, backup: {${settings}}}]`);

      await setBackup("includeIgnored: [Photos]");
      await recordWayBack(versions, state);
      assert.match(await oldRefusal() ?? "", /would stop backing up \/ada/);
      assert.deepEqual(await versions.withdrawals(), {});

      // This program now sees no obstacle either, as if only 9.0.0 knew the setting.
      await setBackup("");
      assert.match((await wayBack(versions, state)).refusal ?? "", /would stop backing up \/ada/);

      assert.equal(await recordWayBack(versions, state), undefined);
      assert.equal(await oldRefusal(), undefined);
      assert.deepEqual(await wayBack(versions, state), { folder });
    }),
);
