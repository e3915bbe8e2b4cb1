/** The used home of f96febb5 at /srv/used, where the release had it, so that its folders and vaults are found and go on. */
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { Tree } from "../../9p/mod.ts";
import { largeText, withUsedHome } from "../../state/testing/released_homes.ts";
import { mustRun } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { TestNode } from "../support/node.ts";
import { eventually } from "../support/slowness.ts";
import { atPlace, besideNode, PLACE, placeMissing } from "./original_place.ts";
import { THIN_RELEASE } from "./program.ts";
import { checkRestored, POINTS } from "./used_backup.ts";

/** The names that the folders have, and their indexes lack. */
const LEFT_OUT = ["plans/main.o", "work/disk.iso"];

interopTest(
  `the folders of ${THIN_RELEASE} go on`,
  await placeMissing(),
  (t) => withUsedHome(THIN_RELEASE, "http://127.0.0.1:1", (folder) => checkFolders(t, folder)),
);

async function checkFolders(t: Deno.TestContext, folder: string): Promise<void> {
  // used_home_test.ts starts the servers, which takes much of its time.
  const yaml = Deno.readTextFileSync(`${folder}/home/lux9.yaml`).replace(/^servers:\n(?: .*\n)+/m, "");
  // On another disk than the release's, a node recognises a copy of a folder only if it knows all of the copy's names.
  LEFT_OUT.forEach((path, i) => Deno.renameSync(`${folder}/${path}`, `${folder}/aside-${i}`));
  await using node = await TestNode.start({
    yaml,
    home: `${folder}/home`,
    data: "volume",
    env: { HOME: `${PLACE}/user` },
    before: atPlace(folder),
  });
  await using tree = await Tree.dial(node.socket);
  const lux9 = (...words: string[]) => mustRun("nsenter", besideNode(node, words));
  const onDisk = (path: string) => Deno.readTextFileSync(`${folder}/${path}`);
  const isLarge = async (path: string, word: string) => await tree.readText(path) === largeText(word);
  for (const name of ["plans", "work"]) await lux9("folder", "scan", `${PLACE}/${name}`);
  LEFT_OUT.forEach((path, i) => Deno.renameSync(`${folder}/aside-${i}`, `${folder}/${path}`));

  await t.step("the thin volume reads its large files from its folder", async () => {
    await lux9("folder", "scan", `${PLACE}/films`);
    assert.ok(await isLarge("/vol/films/sea", "sea"));
    assert.ok(await isLarge("/vol/films/sky", "dusk"));
    // A volume that took the files for new ones would have further versions.
    const history = JSON.parse(await lux9("history", "/vol/films/sky", "--json"));
    assert.deepEqual(history.map(({ version }: { version: number }) => version), [22, 2]);
  });

  await t.step("the thin folder sends changes, and stays thin", async () => {
    Deno.writeTextFileSync(`${folder}/films/sea`, largeText("storm"));
    Deno.removeSync(`${folder}/films/note`);
    await lux9("folder", "scan", `${PLACE}/films`);
    assert.ok(await isLarge("/vol/films/sea", "storm"));
    const names = await Array.fromAsync(tree.list("/vol/films"), ({ name }) => name);
    assert.deepEqual(names.sort(), ["sea", "sky"]);
    assert.ok(bytesBelow(`${node.home}/volumes/films/packs`) < 100_000);
  });

  await t.step("the thin folder gets an old version back, and keeps the one that it replaces", async () => {
    await lux9("restore", "/vol/films/sky", "@2");
    await eventually(() => onDisk("films/sky") === largeText("dawn"));
    assert.ok(await lux9("cat", "/vol/films/sky@22") === largeText("dusk"));
    await lux9("volume", "verify", "films");
  });

  await t.step("the ordinary folder syncs both ways, without its ignored file", async () => {
    Deno.writeTextFileSync(`${folder}/plans/garden.md`, "three\n");
    await tree.writeFile("/data/plans/sub/keep.md", "kept\n");
    await eventually(async () => await tree.readText("/data/plans/garden.md") === "three\n");
    await eventually(() => onDisk("plans/sub/keep.md") === "kept\n");
    const names = await Array.fromAsync(tree.list("/data/plans"), ({ name }) => name);
    assert.deepEqual(names.sort(), [".lux9ignore", "garden.md", "numbers", "sub"]);
  });

  await t.step("the backup folder adds a change to its vault, without the excluded files", async (step) => {
    const vault = [`${PLACE}/safe`, "--key", `${PLACE}/paper-key`];
    for (const name of ["report", "new", "new.iso", "cache/new"]) {
      Deno.writeTextFileSync(`${folder}/work/${name}`, `later ${name}`);
    }
    await lux9("folder", "scan", `${PLACE}/work`);
    const [{ compresses }] = JSON.parse(await lux9("vault", "sync", "work", "--json"));
    assert.equal(compresses, true);
    const points = JSON.parse(await lux9("vault", "history", "work", ...vault, "--json"));
    assert.deepEqual(points.slice(0, 2).map(({ id }: { id: string }) => id), POINTS);
    await lux9("vault", "restore", ...vault, "--to", `${PLACE}/latest`);
    await checkRestored(step, `${folder}/latest`, { report: "later report", new: "later new" });
  });
}

function bytesBelow(folder: string): number {
  return readdirSync(folder).reduce((sum, name) => sum + Deno.statSync(`${folder}/${name}`).size, 0);
}
