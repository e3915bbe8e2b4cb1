import assert from "node:assert/strict";
import { mustRun, run, which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../support/lux9_command.ts";
import { LAUNCHER } from "../../os/mod.ts";

const LONG = { timeoutMs: 900_000 };

interopTest(
  "lintian's only errors are the missing licence and maintainer",
  which("lintian") ? undefined : "needs lintian",
  () =>
    inFolder(async (folder) => {
      const deb = await mustRun(LAUNCHER, ["task", "deb", folder, Deno.build.arch], LONG);
      const { stdout, stderr } = await run("lintian", [deb.trim()], LONG);
      const errors = Array.from(stdout.matchAll(/^E: lux9: (\S+)/gm), ([, tag]) => tag);
      assert.deepEqual(errors, [
        "bogus-mail-host-in-debian-changelog",
        "malformed-contact",
        "no-copyright-file",
      ], stdout + stderr);
    }),
);
