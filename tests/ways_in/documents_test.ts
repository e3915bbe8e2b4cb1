/** Real programs edit the documents of a hosted server, in each kind of folder and through both mounts. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { hostingNode } from "../../services/hosting/testing/hosting.ts";
import { mountOwn, rigMissing, sh } from "../interop/fuse/rig.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { mountFuse, ninepfuseMissing } from "../interop/ninepfuse.ts";
import { holds } from "./promises.ts";

const ENTRY = { module: fileURLToPath(new URL("testdata/documents.ts", import.meta.url)), at: "/s" };
/** By default, vim makes no backup of a file below /tmp. */
const VIM = "vim -N -u NONE -i NONE --cmd 'set backupskip= updatecount=200' -e";

/** Commands in order, and the text of the file after each. */
const EDITS = [
  ["seq 1000 5000 | sort >a", Array.from({ length: 4001 }, (_, i) => `${1000 + i}\n`).join("")],
  ["bash -c \"printf 'one\\ntwo\\n' >a\"", "one\ntwo\n"],
  ["echo 3 >>a; echo 4 >>a", "one\ntwo\n3\n4\n"],
  ["sed -i s/one/1/ a; sed -i /two/d a; echo 5 >>a", "1\n3\n4\n5\n"],
  [`${VIM} -s -c 1d -c w -c 1d -c wq a`, "4\n5\n"],
  [`${VIM} -s -c 1s/4/bad/ -c w -c q! a || true`, "4\n5\n"],
  [": >a", ""],
  ["for i in 6 7; do echo $i >a.tmp; mv a.tmp a; done", "7\n"],
  ["perl -pi -e s/7/8/ a", "8\n"],
];

const MOUNTS = [
  { name: "lux9 mount", missing: undefined, mount: (address: string) => mountOwn(address, []) },
  { name: "9pfuse", missing: ninepfuseMissing(), mount: (address: string) => mountFuse(address) },
];

for (const { name, missing, mount } of MOUNTS) {
  interopTest(`programs edit documents through ${name}`, missing ?? rigMissing("vim"), async (t) => {
    await using node = await hostingNode();
    await node.order("add", "s", ENTRY);
    await using mounted = await mount(`unix!${node.home}/run/9p`);
    for (const dir of ["fixed", "listed", "growing", "open", "renaming"]) {
      const run = (script: string) => sh(`cd "$1"; exec 2>&1; ${script}`, `${mounted.directory}/s/${dir}`);
      await t.step(dir, async () => {
        for (const [command, text] of EDITS) {
          assert.equal(await run(`${command}; cat a`), text.trim(), command);
          await holds(node.client, `/s/${dir}/a`, text.trim());
        }
        // vim keeps its backup after a refused save.
        assert.equal(await run("rm -f a~; ls -A"), "a");
        if (dir === "open" || dir === "renaming") assert.equal(await run("mv a b; cat b; rm b; ls -A"), "8");
      });
    }
  });
}

Deno.test("drafts, new documents and temporary files survive a swap, and the latter a restart", async () => {
  await using node = await hostingNode();
  const tree = node.client;
  await node.order("add", "s", ENTRY);
  const paths = ["/s/fixed/a", "/s/open/new", "/s/fixed/.a.swp"];
  const opened = await Promise.all(paths.map((path) => tree.openOrCreate(path)));
  for (const file of opened) await file.write(0, new TextEncoder().encode("before "));
  await node.order("swap", "s", { probation: 0 });
  assert.equal(await tree.readText(paths[0]), "start\n");
  for (const file of opened) {
    await file.write(7, new TextEncoder().encode("after"));
    await file.close();
  }
  for (const path of paths) assert.equal(await tree.readText(path), "before after");

  for (const name of ["a.tmp", "a.new", "a~"]) await tree.writeFile(`/s/fixed/${name}`, name);
  await tree.rename("/s/fixed/a.new", "/s/fixed/a");
  await tree.remove("/s/fixed/a~");
  await node.order("restart", "s");
  assert.equal(await tree.readText("/s/fixed/a.tmp"), "a.tmp");
  await tree.remove("/s/fixed/a.tmp");
  assert.deepEqual([...Deno.readDirSync(`${node.home}/servers/s/state`)], []);
});
