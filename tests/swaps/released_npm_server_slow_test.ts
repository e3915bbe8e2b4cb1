/** The release downloads the package during the test, so that no stored home contains its code. */
import assert from "node:assert/strict";
import { mustRun } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder, ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { GUEST_RELEASE, releaseMissing, THIN_RELEASE, unpackRelease } from "../released/program.ts";

const SOURCE = `import { files } from "lux9";
import leven from "npm:leven@4.1.0";
export default files({ distance: () => String(leven("kitten", "sitting")) });
`;

for (const release of [GUEST_RELEASE, THIN_RELEASE]) {
  interopTest(
    `a server that ${release} added starts with its npm package, without its source`,
    await releaseMissing(release),
    () =>
      inFolder(async (folder) => {
        const launcher = await unpackRelease(release, folder);
        const home = `${folder}/home`;
        const source = `${folder}/words.ts`;
        await Deno.mkdir(home, { mode: 0o700 });
        await Deno.writeTextFile(source, SOURCE);
        {
          await using _old = await TestNode.start({ home, launcher, data: "volume" });
          await mustRun(launcher, ["--home", home, "server", "add", "words", source, "--at", "/words"]);
        }
        await Deno.remove(source);
        await using _node = await TestNode.start({ home, data: "volume" });
        assert.equal(await ok("--home", home, "cat", "/words/distance"), "3");
      }),
  );
}
