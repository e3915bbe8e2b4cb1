import assert from "node:assert/strict";
import { copyOwnLux9 } from "../../cli/machine/lux9_copy.ts";
import { describeRelease } from "../../node/releases/manifest/mod.ts";
import { isInDist, ownInstallation, ProgramFiles, programOf } from "../../node/releases/program/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { WASMTIME } from "../support/skip.ts";

interopTest(
  "this checkout attests as the source of the copy that bundles, deploy, Debian packages and images take",
  WASMTIME.isThere() ? undefined : WASMTIME.reason,
  () =>
    inFolder(async (folder) => {
      await copyOwnLux9(folder, Deno.build.arch, folder);
      const { files } = await describeRelease(folder);
      const signed = programOf(files.filter(({ path }) => !isInDist(path)));
      assert.equal((await new ProgramFiles(ownInstallation()).measure()).digest, signed.digest);
    }),
);
