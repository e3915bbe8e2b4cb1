import assert from "node:assert/strict";
import { LAUNCHER } from "../../os/mod.ts";
import { mustRun, run } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { text } from "../support/read_tree.ts";
import { computingNode, whyNot } from "../translators/computing_node.ts";

interopTest("lux9 run gives a node's random numbers and names", whyNot(), async () => {
  await using computing = await computingNode([]);
  const { tree, node: { home } } = computing;
  const shell = (line: string) =>
    run("sh", ["-c", `lux9() { "$0" --home "$PWD" "$@"; }; ${line}`, LAUNCHER], { cwd: home });
  await Deno.writeTextFile(
    `${home}/ids.js`,
    "export const names = true; export default (input) => `${Math.random()} ${input.name} ${input.text()}`;",
  );
  await mustRun(LAUNCHER, ["--home", home, "translator", "install", `${home}/ids.js`]);
  await Deno.writeTextFile(`${home}/month`, "January");
  await tree.writeFile("/data/month", "January");

  const ofFile = await shell("lux9 run ./ids.js,head,ids month");
  assert.equal(ofFile.stdout + ofFile.stderr, await text(tree, "/x/ids,head,ids/data/month"));
  const ofPipe = await shell("cat month | lux9 run 'js:Date.now()+Math.random()'");
  assert.equal(ofPipe.stdout, await text(tree, "/x/js:Date.now()+Math.random()/data/month"));
  assert.match(ofPipe.stderr, /^js: Notice: .* read the clock/);
  assert.match((await shell("yes | lux9 run 'js:Math.random()'")).stderr, /long or slow stream/);
});
