/** Commands on one node report success only if every stage from a folder to its vault has the changes. */
import assert from "node:assert/strict";
import { renameSync, rmSync } from "node:fs";
import { lockHome } from "../../node/home/lock.ts";
import { newPaperKey } from "../../services/vaults/format/mod.ts";
import { idsOf } from "../advice/remedies.ts";
import { FolderNode, numbered } from "../folders/synced_folder.ts";
import { IS_SHORT } from "../support/form.ts";
import { lux9, ok, run } from "../support/lux9_command.ts";

Deno.test("from a folder to a vault", async (t) => {
  await using folders = await FolderNode.start();
  const { node, scratch } = folders;
  const lock = lockHome(node.home, "")!;
  using _ = { [Symbol.dispose]: () => lock.release() };
  const on = (...words: string[]) => ok(...words, "--home", node.home);
  async function fails(reason: RegExp, ...words: string[]): Promise<void> {
    const { code, out, err } = await lux9(...words, "--home", node.home);
    assert.equal(code, 1, out + err);
    assert.match(err, reason);
    assert.doesNotMatch(out, /up to date|is in sync/);
  }
  const vaultState = async () => (await node.json("/vaults.json")).vaults[0].state;
  const f = await folders.folder(numbered(20, "old/")).add();
  const usb = `${scratch}/usb`;
  const key = `${scratch}/key`;

  await t.step("a clone on demand is no second copy", async () => {
    await ok("volume", "clone", node.home, "data", "--contents", "on-demand", "--home", `${scratch}/phone`);
    assert.deepEqual(await idsOf(node.client), ["only-copy:data"]);
  });

  Deno.writeTextFileSync(key, await newPaperKey());
  await on("vault", "add", "data", usb, "--key", key);

  if (IS_SHORT) return;

  await t.step("vault sync finds a change without an event, and waits for an open file", async () => {
    Deno.linkSync(f.at("old/0.txt"), `${scratch}/outside`);
    Deno.writeTextFileSync(`${scratch}/outside`, "unnoticed");
    using open = Deno.createSync(f.at("open"));
    open.writeSync(new TextEncoder().encode("written"));
    assert.notEqual(await vaultState(), "current");
    assert.match(await on("vault", "sync"), /is up to date\n/);
    await on("vault", "restore", usb, "--key", key, "--as", "back");
    assert.equal(await node.read("/vol/back/f1/old/0.txt"), "unnoticed");
    assert.equal(await node.read("/vol/back/f1/open"), "written");
  });

  await t.step("so does a snapshot", async () => {
    Deno.writeTextFileSync(`${scratch}/outside`, "unnoticed again");
    await on("snapshot", "create", "data", "imported");
    assert.equal(await node.read("/snap/data/imported/f1/old/0.txt"), "unnoticed again");
  });

  const errors: Record<string, [cause: () => unknown, cure: () => unknown]> = {
    "is paused": [() => f.order("pause"), () => f.order("resume")],
    "is missing": [
      () => renameSync(f.folder, `${scratch}/away`),
      () => renameSync(`${scratch}/away`, f.folder),
    ],
    "holds a deletion": [() => rmSync(f.at("old"), { recursive: true }), () => f.order("revert")],
    "is incomplete": [async () => {
      await node.write("/quota/volumes/data/files", "1\n");
      f.write("refused", "by the quota");
    }, () => node.write("/quota/volumes/data/files", "1000\n")],
  };
  for (const [text, [cause, cure]] of Object.entries(errors)) {
    await t.step(`a folder that ${text} fails the commands, and shows in the reports`, async () => {
      await cause();
      try {
        await fails(new RegExp(`the folder ${f.folder} ${text}`), "vault", "sync");
        await fails(/\w/, "folder", "scan", f.folder);
        assert.notEqual(await vaultState(), "current");
        assert.ok((await idsOf(node.client)).includes(`not-synced:data:${f.folder}`));
      } finally {
        await cure();
        await f.order("scan");
      }
    });
  }

  await t.step(
    "ignored and skipped names, and folders that do not feed the volume, are no failure",
    async () => {
      f.write(".lux9ignore", "*.o\n");
      f.write("main.o", "");
      await run("mkfifo", f.at("fifo"));
      await node.write("/ctl", `bind /vol/back ${f.path}/old`);
      await (await folders.folder().add("receive-only")).order("pause");
      await (await folders.folder({}, "/vol/back/other").add()).order("pause");
      assert.equal((await f.whilePaused(() => {})).state, "incomplete");
      await on("folder", "scan", f.folder);
      await on("vault", "sync");
    },
  );

  await t.step("a vault that was moved is away at once, and no longer counts as a copy", async () => {
    assert.ok(!(await idsOf(node.client)).includes("only-copy:data"));
    renameSync(usb, `${usb}-away`);
    assert.equal(await vaultState(), "away");
    assert.ok((await idsOf(node.client)).includes("only-copy:data"));
  });
});
