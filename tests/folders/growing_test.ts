/** Files that are sent while a program is writing them. Two folders on one path stand for two machines. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { appendFileSync, closeSync, openSync, readFileSync, renameSync, writeSync } from "node:fs";
import { GROWING_XATTR } from "../../state/store/growing_mark.ts";
import { slow } from "../support/form.ts";
import { until } from "../support/slowness.ts";
import { FolderNode, type SyncedFolder } from "./synced_folder.ts";

const WAIT_MS = 20_000;
/** Far less than the pause between the regular copies of a busy file. */
const FLUSH_MS = 20_000;
const LARGE = 3_000_000;

/** Keeps a file open, and appends to it until it is disposed of. `pause` only ends the writes. */
function writer(path: string, flags: "w" | "a", first = 0): Disposable & { pause(): void } {
  const fd = openSync(path, flags);
  writeSync(fd, randomBytes(first + 1));
  const timer = setInterval(() => writeSync(fd, randomBytes(10)), 20);
  return {
    pause: () => clearInterval(timer),
    [Symbol.dispose]() {
      clearInterval(timer);
      closeSync(fd);
    },
  };
}

function namesAsGrowing(folder: SyncedFolder, names: readonly string[]): Promise<unknown> {
  return until(
    `${folder.folder} names [${names}] as growing`,
    async () => String((await folder.status()).growing?.toSorted() ?? []) === String(names),
    WAIT_MS,
  );
}

/** Scans the folder, and asserts that the volume then has all that these files had before. */
async function flush(folder: SyncedFolder, names: readonly string[]): Promise<void> {
  const sizes = names.map((name) => Deno.statSync(folder.at(name)).size);
  let isOver = false;
  const scanned = folder.order("scan").finally(() => isOver = true);
  await until("the scan has ended", () => isOver, FLUSH_MS);
  assert.equal((await scanned).problems.count, 0);
  for (const [i, name] of names.entries()) {
    assert.ok((await folder.node.client.stat(`${folder.path}/${name}`)).size >= sizes[i], name);
  }
}

Deno.test("a growing file", async (t) => {
  await using lab = await FolderNode.start();
  const here = lab.folder();
  const there = lab.folder({}, here.path);
  const sizes = { "film": LARGE, "note": 5000, "big.log": LARGE, "small.log": 50, "renamed": LARGE };
  for (const [name, size] of Object.entries(sizes)) {
    here.write(name, randomBytes(size));
    // A file that has not rested since it was made is not complete yet.
    Deno.utimeSync(here.at(name), 1e9, 1e9);
  }
  await here.add();
  await there.add();
  const marked = ["film", "new", "note", "renamed"];
  using writers = new DisposableStack();

  await t.step("is sent for a scan, and marked unless it continues its last complete version", async () => {
    const all = [
      writer(here.at("film"), "w", LARGE + 100),
      writer(here.at("note"), "w"),
      writer(here.at("new"), "w"),
      writer(here.at("big.log"), "a"),
      writer(here.at("small.log"), "a"),
      writer(`${lab.scratch}/outside`, "w", LARGE / 2),
    ].map((one) => writers.use(one));
    renameSync(`${lab.scratch}/outside`, here.at("renamed"));
    for (let round = 0; round < 2; round++) await flush(here, [...Object.keys(sizes), "new"]);
    await namesAsGrowing(here, marked);
    await namesAsGrowing(there, marked);
    for (const one of all) one.pause();
  });

  await t.step("stays marked while it is open, which holds up no scan", async () => {
    await flush(here, marked);
    for (const folder of [here, there]) {
      await until("it is synced", async () => (await folder.order("scan")).state === "synced", WAIT_MS);
      assert.deepEqual((await folder.status()).growing?.toSorted(), marked);
    }
    for (const name of marked) assert.ok(readFileSync(there.at(name)).equals(readFileSync(here.at(name))));
  });

  await t.step("is still named after a restart of the other folder, and after a chmod there", async () => {
    await there.whilePaused(() => Deno.chmodSync(there.at("note"), 0o600));
    assert.deepEqual((await there.status()).growing?.toSorted(), marked);
  });

  await t.step("loses its mark if it was closed unchanged while its folder did not run", async () => {
    await here.whilePaused(() => writers.dispose());
    await namesAsGrowing(here, []);
    await namesAsGrowing(there, []);
    await using film = await lab.node.client.walk(`${here.path}/film`);
    await assert.rejects(film.getxattr(GROWING_XATTR));
  });

  await t.step("is marked if its program opens it anew for each append", async () => {
    here.write("note", "begun again");
    {
      using _appends = setInterval(() => appendFileSync(here.at("note"), "more"), 100);
      await namesAsGrowing(there, ["note"]);
    }
    await namesAsGrowing(there, []);
  });

  await t.step("is not marked once somebody else has replaced its contents", async () => {
    {
      using _writer = writer(here.at("note"), "w");
      await flush(here, ["note"]);
      await here.order("pause");
    }
    await namesAsGrowing(there, ["note"]);
    await there.put("note", "written in the volume");
    await namesAsGrowing(there, []);
  });
});

slow.test("a scan ends without a problem while small files are rewritten all the time", async () => {
  await using lab = await FolderNode.start();
  const folder = await lab.folder({ "in place": "0", "replaced": "0", "open": "0" }).add();
  using stack = new DisposableStack();
  const open = stack.adopt(openSync(folder.at("open"), "r+"), closeSync);
  let count = 0;
  using _writes = setInterval(() => {
    const text = String(++count);
    folder.write("in place", text);
    folder.write("next", text);
    renameSync(folder.at("next"), folder.at("replaced"));
    writeSync(open, text, 0);
  }, 1);
  for (let round = 0; round < 2; round++) {
    const before = count;
    await flush(folder, []);
    for (const name of ["in place", "replaced", "open"]) {
      assert.ok(Number(await lab.node.read(`${folder.path}/${name}`)) >= before, name);
    }
    assert.ok(!(await folder.status()).growing?.includes("replaced"));
  }
});
