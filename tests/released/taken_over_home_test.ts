/** The two homes of 8100a91e4, of which one has taken over the backup of the other. */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { Tree } from "../../9p/mod.ts";
import { withTakenOverHome } from "../../state/testing/released_homes.ts";
import { mustRun, run } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { TestNode } from "../support/node.ts";
import { atPlace, besideNode, PLACE, placeMissing } from "./original_place.ts";
import { PREPARE_RELEASE } from "./program.ts";

interopTest(
  `the homes of ${PREPARE_RELEASE} go on after a takeover`,
  await placeMissing(),
  (t) =>
    withTakenOverHome(async (folder) => {
      await checkDisplaced(t, folder);
      await checkSuccessor(t, folder);
    }),
);

async function checkDisplaced(t: Deno.TestContext, folder: string): Promise<void> {
  await using node = await start(folder, "home");
  await using tree = await Tree.dial(node.socket);
  const lux9 = (...words: string[]) => run("nsenter", besideNode(node, words));

  await t.step("the machine that lost its backup fails its checks, and writes nothing to it", async () => {
    for (const words of [["vault", "sync", "work"], ["status", "--check"], ["status", "--wait", "--check"]]) {
      const { code, stdout, stderr } = await lux9(...words);
      assert.equal(code, 1, stdout + stderr);
      assert.match(stdout + stderr, /has taken over this backup/);
    }
    assert.deepEqual(await restore(node, folder, "before"), { notes: "kept\n", report: "final\n" });
  });

  await t.step("a refused text is kept, and the status warns of it until it is removed", async () => {
    const [{ name }] = await Array.fromAsync(tree.list("/x/@refused"));
    const path = `/x/@refused/${name}`;
    assert.equal(await tree.readText(path), '{"port": 80 80}\n');
    assert.match((await lux9("status", "--short")).stdout, /^\* .*config\.yaml.*line 1, column 13/m);
    assert.equal((await lux9("rm", path)).code, 0);
    assert.doesNotMatch((await lux9("status", "--short")).stdout, /config\.yaml/);
  });

  await t.step("a prepared script computes a new file, and prepares a changed layout", async () => {
    await tree.writeFile("/data/posts/b.txt", "new\n");
    assert.equal(await tree.readText("/data/pages/b.txt"), "<p>new</p>\n");
    await tree.writeFile("/data/layout.html", "<h1>BODY</h1>\n");
    assert.equal(await tree.readText("/data/pages/a.txt"), "<h1>hello</h1>\n");
  });
}

async function checkSuccessor(t: Deno.TestContext, folder: string): Promise<void> {
  await t.step("the machine that took the backup over continues it, with its exclusion", async () => {
    // On another disk than the release's, a node recognises a copy of a folder only if it knows all of the copy's names.
    Deno.removeSync(`${folder}/other/work/disk.iso`);
    await using node = await start(folder, "other/home");
    const lux9 = (...words: string[]) => mustRun("nsenter", besideNode(node, words));
    await lux9("folder", "scan", `${PLACE}/other/work`);
    for (const name of ["report", "new.iso"]) {
      Deno.writeTextFileSync(`${folder}/other/work/${name}`, "later\n");
    }
    await lux9("status", "--wait", "--check");
    assert.deepEqual(await restore(node, folder, "after"), { notes: "kept\n", report: "later\n" });
  });
}

function start(folder: string, home: string): Promise<TestNode> {
  return TestNode.start({
    home: `${folder}/${home}`,
    data: "volume",
    env: { HOME: `${PLACE}/user` },
    before: atPlace(folder),
  });
}

/** Restores the latest state of the backup into a new folder, and returns the texts by their names. */
async function restore(node: TestNode, folder: string, name: string): Promise<Record<string, string>> {
  const how = ["--key", `${PLACE}/paper-key`, "--to", `${PLACE}/${name}`];
  await mustRun("nsenter", besideNode(node, ["vault", "restore", "work", `${PLACE}/usb`, ...how]));
  const target = `${folder}/${name}`;
  return Object.fromEntries(
    readdirSync(target).map((file) => [file, Deno.readTextFileSync(`${target}/${file}`)]),
  );
}
