import assert from "node:assert/strict";
import { PROGRAM_ROOT } from "../../os/mod.ts";
import { npmMirror } from "../../sdk/launch/testing/npm_mirror.ts";
import { inFolder, lux9, ok, run } from "../support/lux9_command.ts";
import { writeFiles } from "./write_files.ts";

Deno.test("a clone of a project has its locked packages, and server test starts it confined", () =>
  inFolder(async (folder) => {
    await using mirror = npmMirror();
    await mirror.publish("word", "1.0.0", 'module.exports = "locked"');
    const project = `${folder}/project`;
    await ok("server", "new", "project", "--dir", project);
    const config = Deno.readTextFileSync(`${project}/deno.json`);
    assert.ok(!config.includes(PROGRAM_ROOT));
    writeFiles(folder, {
      "settings": "",
      "project/deno.json": config.replace('"imports": {', '$& "word": "npm:word@^1.0.0", // mine'),
      "project/main.ts": `import word from "word/index.js";
        if (word !== "locked") throw new Error(word);
        Deno.readFileSync("${folder}/settings");
        ${Deno.readTextFileSync(`${project}/main.ts`)}`,
    });
    const refused = await lux9("server", "test", "--no-check", project);
    assert.match(refused.out, /1 passed[^]*settings.*grants\.read/, refused.err);
    assert.match(refused.err, /main.ts does not start confined/);
    assert.equal(refused.code, 1);

    await mirror.publish("word", "1.1.0", 'module.exports = "newer"');
    await run(
      "sh",
      "-ec",
      'cd "$0"; git init -q; git add .; git checkout-index -a --prefix=../clone/; rm -rf "$0"',
      project,
    );
    const passed = await ok(
      "server",
      "test",
      "--no-check",
      `${folder}/clone`,
      "--read",
      `${folder}/settings`,
      "--secret",
      "key",
    );
    assert.match(passed, /1 passed[^]*main.ts starts confined/);
  }));
