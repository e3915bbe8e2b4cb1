import assert from "node:assert/strict";
import { dirname } from "node:path";
import { recordWayBack, VersionsFolder } from "../../node/releases/versions/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { releaseMissing, sharedRelease, THIN_RELEASE } from "./program.ts";

interopTest(
  "an old keeper follows a newer node's refusal to go back",
  await releaseMissing(THIN_RELEASE),
  () =>
    inFolder(async (home) => {
      const folder = dirname(await sharedRelease(THIN_RELEASE));
      const state = {
        current: { version: "9.0.0", storageFormat: 8 },
        previous: { version: "0.4.0", storageFormat: 8, folder },
      };
      const versions = new VersionsFolder(home);
      const old = await import(`${folder}/node/releases/versions/mod.ts`);
      const oldRefusal = async () => (await old.wayBack(new old.VersionsFolder(home), state)).refusal;
      assert.equal(await oldRefusal(), undefined);
      await recordWayBack(versions, state);
      assert.match(await oldRefusal() ?? "", /0\.4\.0 is older than 0\.7\.0/);
    }),
);
