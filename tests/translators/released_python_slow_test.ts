/** A built Python translator contains the interpreter, so the release builds one here, and no home with one is stored. */
import assert from "node:assert/strict";
import { dirname } from "node:path";
import { bundlerCache } from "../../translators/sdk/script/bundler_cache.ts";
import { mustRun } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { GUEST_RELEASE, releaseMissing, THIN_RELEASE, unpackRelease } from "../released/program.ts";
import { inFolder, ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { preparePython, pythonMissing } from "./python_home.ts";

const SOURCE = `from collections import Counter

def translate(input, parameters):
    for word, count in Counter(input.text().split()).most_common(int(parameters["top"])):
        yield f"{count} {word}\\n"
`;

for (const release of [GUEST_RELEASE, THIN_RELEASE]) {
  interopTest(
    `a Python translator that ${release} installed still runs`,
    await releaseMissing(release) ?? await pythonMissing(),
    () =>
      inFolder(async (folder) => {
        const launcher = await unpackRelease(release, folder);
        const home = `${folder}/home`;
        const source = `${folder}/words.py`;
        await Deno.mkdir(home, { mode: 0o700 });
        // Both caches go by hashes of their inputs, so the release builds its own interpreter if today's differs.
        await preparePython(home);
        await using work = new AsyncDisposableStack();
        await Deno.symlink(await bundlerCache(Deno.env, work), `${dirname(launcher)}/.lux9/deno-dir/bundler`);
        await Deno.writeTextFile(source, SOURCE);
        {
          await using _old = await TestNode.start({ home, launcher, data: "volume" });
          await mustRun(launcher, ["--home", home, "translator", "install", source], { timeoutMs: 600_000 });
        }
        await Deno.remove(source);
        await using _node = await TestNode.start({ home, data: "volume" });
        await Deno.writeTextFile(`${folder}/list`, "tea rice tea");
        await ok("--home", home, "put", `${folder}/list`, "/data/list");
        assert.equal(await ok("--home", home, "cat", "/x/words:top=1/data/list"), "2 tea\n");
      }),
  );
}
