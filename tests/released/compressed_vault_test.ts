import assert from "node:assert/strict";
import { World } from "../../services/vaults/exchange/testing/vaults.ts";
import { largeText } from "../../state/testing/released_homes.ts";
import { mustRun } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { PREPARE_RELEASE, releaseMissing, THIN_RELEASE, unpackRelease } from "./program.ts";

const FILES = 1500;

for (const commit of [THIN_RELEASE, PREPARE_RELEASE]) {
  interopTest(
    `${commit} reads today's compressed chunks and bundles`,
    await releaseMissing(commit),
    async () => {
      await using world = new World();
      const copy = await world.copy();
      await copy.write("ledger", largeText("ledger"));
      await copy.update();
      for (let i = 1; i < FILES; i++) await copy.write(String(i).padEnd(200, "-"), "");
      await copy.update();
      const { log, checkpoint } = copy.memory.head!;
      assert.ok(log.some(({ ref }) => ref.zstd));
      assert.ok(checkpoint!.rows[0].bytes < 100_000, "only the log has the later files");

      const { root, paperKey } = world;
      const release = await unpackRelease(commit, root);
      Deno.writeTextFileSync(`${root}/key`, paperKey);
      const vault = [`${root}/vault`, "--key", `${root}/key`, "--home", `${root}/home`];
      assert.match(
        await mustRun(release, ["vault", "check", ...vault]),
        RegExp(`${FILES} files.*can be restored`),
      );
      await mustRun(release, ["vault", "restore", ...vault, "--to", `${root}/out`]);
      assert.ok(Deno.readTextFileSync(`${root}/out/ledger`) === largeText("ledger"));
    },
  );
}
