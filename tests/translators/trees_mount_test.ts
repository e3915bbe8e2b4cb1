/** Trees through the mount, with the programs that users have. */
import { strictEqual } from "node:assert/strict";
import { existsSync } from "node:fs";
import { Rig, rigMissing, sh } from "../interop/fuse/rig.ts";
import { whyNot } from "./computing_node.ts";
import { eventually } from "../support/slowness.ts";

const name = "a mount shows a tree like the folder that was packed, for as long as its recipe is there";
const reason = whyNot() ?? rigMissing("tar");
if (reason) console.log(`SKIP ${name}: ${reason}`);

Deno.test({ name, ignore: reason !== undefined }, async () => {
  await using rig = await Rig.start();
  await using mount = await rig.mount();
  const run = (script: string) => sh(`cd "$1"; ${script}`, mount.directory, rig.hostFolder);
  await run(`cd "$2"; mkdir -p s/a/empty; echo one >s/a/f; ln -s a/f s/link; tar -czf s.tgz -C s .`);
  await run('diff -r --no-dereference "$2/s" x/tar/host/s.tgz');
  const recipe = "printf 'from: /host/s.tgz\\npipe: tar\\n' >volume/d/t.fn";
  const tree = `${mount.directory}/volume/d/t`;
  await run(`mkdir volume/d; ${recipe}`);
  await eventually(() => existsSync(tree), "the tree shows");
  await run('diff -r --no-dereference "$2/s" volume/d/t; rm volume/d/t.fn');
  await eventually(() => !existsSync(tree), "the tree goes with its recipe");
  await run(recipe);
  await eventually(() => existsSync(tree), "the tree shows again");
  // Root could remove the members whatever the mode says, but other users could not.
  strictEqual(await run("stat -c %A volume/d/t volume/d/t/a | cut -c1-4"), "drwx\ndrwx");
  strictEqual(await run("rm -rf volume/d; ls volume"), "");
});
