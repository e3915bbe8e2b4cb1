/** Trees through the mount, with the programs that users have. */
// The quick tier's round trip through a translator and a mount.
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

const replaced = "a computed folder follows the name of its recipe or archive, also as a working directory";

Deno.test({ name: replaced, ignore: reason !== undefined }, async () => {
  await using rig = await Rig.start();
  await using mount = await rig.mount();
  const { directory } = mount;
  // The folder to write in, and the same in the mount.
  for (const [written, read] of [[`${directory}/volume`, "volume"], [rig.hostFolder, "host"]]) {
    const run = (script: string) =>
      sh(`cd "$1"; ${script}`, written, `${directory}/${read}`, `${directory}/x/tar/${read}`);
    await run(`mkdir in; seq 9 >in/a; printf 'each: in/*\\nas: "d/{stem}one"\\npipe: head:1\\n' >out.fn`);
    await eventually(() => existsSync(`${directory}/${read}/out`), "the folder shows");
    strictEqual(
      await run(`cd "$2/out/d"; cat aone; sed -i s/:1/:2/ "$1/out.fn"; cat aone "$2/out/d/aone"
        sed -i s/one/two/ "$1/out.fn"; ls . "$2/out/d" | grep -x '[a-z]*'; cat atwo`).then(words),
      "1 1 2 1 2 atwo atwo 1 2",
    );
    strictEqual(
      await run(`cd "$2/out/d"; printf 'from: in/a\\npipe: head:3\\n' >"$1/new"; mv "$1/new" "$1/out.fn"
        cat "$2/out"; cat atwo || echo gone`).then(words),
      "1 2 3 gone",
    );
    strictEqual(
      await run(`tar -cf a.tar in; echo new >in/a; tar -cf b.tar in; cd "$3/a.tar/in"; head -1 a
        mv "$1/b.tar" "$1/a.tar"; cat a "$3/a.tar/in/a"; rm "$1/a.tar"; cat a || echo gone`).then(words),
      "1 new new gone",
    );
  }
});

function words(text: string): string {
  return text.trim().split(/\s+/).join(" ");
}
