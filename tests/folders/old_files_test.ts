/** A folder that is added with files which its volume has deleted or moved. A second folder of the node stands for another machine's. */
import assert from "node:assert/strict";
import { order } from "../../faces/client/control/mod.ts";
import { withoutFormerFiles } from "../../cli/sharing/former_files.ts";
import { O, remoteSide } from "../../9p/mod.ts";
import { type Files, FolderNode, settle, type SyncedFolder } from "./synced_folder.ts";
import { slow } from "../support/form.ts";

/** Syncs `files`, and then removes these paths from the volume. */
async function deletedAfterSync(lab: FolderNode, files: Files, paths: string[]): Promise<SyncedFolder> {
  const live = await lab.folder(files).add();
  await live.order("scan");
  for (const path of paths) Deno.removeSync(live.at(path), { recursive: true });
  await settle(live);
  await live.order("confirm");
  return live;
}

async function heldIn(folder: SyncedFolder): Promise<string[]> {
  const { problems, question } = await folder.order("wait");
  assert.equal(question, problems.count > 0 ? "send deleted" : undefined);
  return problems.first.map(({ path }) => path).sort();
}

Deno.test("an old folder holds deleted and moved files, also after a restart, until they are confirmed", async () => {
  await using lab = await FolderNode.start();
  const large = "0123456789".repeat(300_000);
  const files = { kept: "k", gone: "g", edited: "e", large, "drafts/in/a": "a", "mixed/old": "o" };
  const live = await deletedAfterSync(lab, files, ["gone", "edited", "large", "mixed"]);
  Deno.renameSync(live.at("drafts"), live.at("final"));
  await settle(live);

  const added = { edited: "E", "mixed/new": "n", new: "g" };
  const old = await lab.folder({ ...files, ...added }, live.path).add();
  const inVolume = { kept: "k", "final/in/a": "a", ...added };
  assert.deepEqual(await heldIn(old), ["drafts", "gone", "large", "mixed/old"]);
  assert.deepEqual(await old.inTree(), inVolume);
  await assert.rejects(lab.node.client.stat(`${live.path}/drafts`), { code: "ENOENT" });

  const never = ["everything=0", "hourly=0", "daily=0"];
  await order(lab.node.client, ["volume", "retention", "data", ...never], "/ctl");
  await order(lab.node.client, ["volume", "gc", "data"], "/ctl");
  await old.whilePaused(() => old.write("gone", "edited"));
  assert.deepEqual(await heldIn(old), ["drafts", "large", "mixed/old"]);
  old.write("drafts/in/b", "b");
  assert.deepEqual(await heldIn(old), ["drafts/in/a", "large", "mixed/old"]);

  await order(lab.node.client, ["confirm", old.folder, "3"], "/overview.ctl");
  await settle(old, live);
  await live.has({ ...files, ...inVolume, gone: "edited", "drafts/in/b": "b" });
});

Deno.test("a revert deletes the held files, and sends neither ignored files nor half a database or repository", async () => {
  await using lab = await FolderNode.start();
  const database = "SQLite format 3\0".padEnd(512, "\x02");
  const files = {
    kept: "k",
    ".lux9ignore": "secret\n",
    "dir/a": "a",
    "dir/in/b": "b",
    "old.db": database,
    "used.db": database,
    "code/.git/HEAD": "h",
  };
  const live = await deletedAfterSync(lab, files, [".lux9ignore", "dir", "old.db", "used.db", "code"]);
  const added = { "used.db-wal": "commit", "code/.git/index": "i" };
  const old = await lab.folder({ ...files, ...added, secret: "s", "old.db-shm": "" }, live.path).add();
  assert.deepEqual(await heldIn(old), [".lux9ignore", "dir", "old.db", "old.db-shm"]);

  await assert.rejects(
    order(lab.node.client, ["revert", old.folder, "3"], "/overview.ctl"),
    /look at it again/,
  );
  await order(lab.node.client, ["revert", old.folder, "4"], "/overview.ctl");
  await old.order("wait");
  const left = { kept: "k", "used.db": database, "code/.git/HEAD": "h", ...added };
  assert.deepEqual(await old.inTree(), left);
  assert.deepEqual(old.onDisk(), { ...left, secret: "s" });
  assert.throws(() => Deno.statSync(old.at("dir")), Deno.errors.NotFound);
});

Deno.test("old files are held when a receive-only folder begins to send, but not if they are put back later", async () => {
  await using lab = await FolderNode.start();
  const files = { kept: "k", gone: "g", "dir/a": "a" };
  const live = await deletedAfterSync(lab, { ...files, later: "l" }, ["gone", "dir", "later"]);
  const old = await lab.folder(files, live.path).add("receive-only");
  await old.add("both");
  old.write("later", "l");
  assert.deepEqual(await heldIn(old), ["dir", "gone"]);
  assert.deepEqual(await old.inTree(), { kept: "k", later: "l" });
});

Deno.test("a folder that is restored from a backup holds the files that were deleted since", async () => {
  await using lab = await FolderNode.start();
  const kept = { a: "1", b: "2", c: "3" };
  const f = await deletedAfterSync(lab, { ...kept, gone: "g" }, ["gone"]);
  const backup = lab.folder({ ...kept, gone: "g" });
  await f.whilePaused(() => {
    Deno.removeSync(f.folder, { recursive: true });
    Deno.renameSync(backup.folder, f.folder);
  });
  assert.deepEqual(await heldIn(f), ["gone"]);
  assert.deepEqual(await f.inTree(), kept);
});

Deno.test("a log that was appended to in the volume, and a symlink, are recognised as old", async () => {
  await using lab = await FolderNode.start();
  const body = Array.from({ length: 2000 }, (_, i) => `line ${i}\n`).join("");
  const live = await lab.folder({ kept: "k", log: body }).add();
  Deno.symlinkSync("kept", live.at("link"));
  await live.order("scan");
  {
    await using log = await lab.node.client.open(`${live.path}/log`, O.WRONLY);
    await log.write(body.length, new TextEncoder().encode("end\n"));
  }
  await settle(live);
  for (const name of ["log", "link"]) Deno.removeSync(live.at(name));
  await settle(live);
  const old = lab.folder({ log: `${body}end\n` }, live.path);
  Deno.symlinkSync("kept", old.at("link"));
  assert.deepEqual(await heldIn(await old.add()), ["link", "log"]);
});

slow.test("a merge leaves out the files that the shared volume has deleted or moved", async () => {
  await using lab = await FolderNode.start();
  const files = { kept: "k", gone: "g", edited: "e", "drafts/in/a": "a", "mixed/old": "o", db: "d" };
  const live = await deletedAfterSync(lab, files, ["gone", "edited", "mixed", "db"]);
  Deno.renameSync(live.at("drafts"), live.at("final"));
  await settle(live);
  const own = await lab.folder({ ...files, edited: "E", "mixed/new": "n", "db-wal": "w" }).add();
  const tree = lab.node.client;
  const { source, former } = await withoutFormerFiles(
    tree,
    { side: remoteSide(tree), path: own.path },
    live.path,
  );
  assert.deepEqual([...former].sort(), ["drafts", "gone", "mixed/old"]);
  const names = await Array.fromAsync(source.side.entries(`${own.path}/mixed`), ({ name }) => name);
  assert.deepEqual(names, ["new"]);
});

slow.test("an old file is held also if its name now has another kind", async () => {
  await using lab = await FolderNode.start();
  const files = { kept: "k", "wasdir/salaries": "s", wasfile: "f" };
  const live = await deletedAfterSync(lab, files, ["wasdir", "wasfile"]);
  const now = { kept: "k", wasdir: "see HR", "wasfile/new": "n" };
  for (const [path, text] of Object.entries(now)) live.write(path, text);
  await settle(live);

  const old = await lab.folder(files, live.path).add();
  assert.deepEqual(await heldIn(old), ["wasdir", "wasfile"]);
  assert.deepEqual(await old.inTree(), now);
  await old.order("revert");
  await settle(old, live);
  for (const one of [old, live]) await one.has(now);
});
