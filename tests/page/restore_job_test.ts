/** Finding and restoring files with the rights of tokens, as the routes and MCP do. */
import assert from "node:assert/strict";
import { CONTENT_XATTR, Errno, type Scope, Tree } from "../../9p/mod.ts";
import { type Action, actionsOf, fullHistoryOf, restorePointsOf } from "../../faces/client/history/mod.ts";
import { order } from "../../faces/client/control/mod.ts";
import { Files } from "../../faces/client/files/mod.ts";
import { restoreItems } from "../../faces/client/restore/mod.ts";
import { socketOf } from "../../node/home/mod.ts";
import { delegatedUname } from "../../node/users/mod.ts";
import { IS_SHORT, slow } from "../support/form.ts";
import { ok } from "../support/lux9_command.ts";
import { liveNode } from "../../services/testing/live_node.ts";
import { mustRun } from "../interop/command.ts";

const utf8 = new TextEncoder();
const summary = ({ kind, files, items }: Action) => `${kind} ${files} ${items[0].path}`;
const itemsOf = ({ items }: Action) => items.map(({ path, source }) => ({ path, source }));

async function start() {
  const stack = new AsyncDisposableStack();
  const disk = stack.adopt(
    await Deno.makeTempDir({ prefix: "lux9-" }),
    (path) => Deno.remove(path, { recursive: true }),
  );
  const node = stack.use(await liveNode("users: {alice: {uid: 2001}}\nmounts: [{at: /data, volume: data}]"));
  async function signIn(grant: { user?: string; scopes?: Scope[] } = {}) {
    const tree = stack.use(
      await Tree.dial({ net: "unix", path: socketOf(node.home) }, { uname: delegatedUname(grant) }),
    );
    const files = new Files(tree);
    /** Reading history waits for the index, so the next change gets a record of its own. */
    const record = () => fullHistoryOf(node.client, "/data/mark");
    return {
      tree,
      files,
      isOwner: !grant.user && !grant.scopes,
      async put(path: string, text = "old") {
        await files.mkdir(path.slice(0, path.lastIndexOf("/")), { parents: true });
        await files.write(path, utf8.encode(text));
        await record();
      },
      async remove(path: string) {
        await record();
        await files.remove(path, { recursive: true });
        await record();
      },
      async actions(path: string, deleted = false) {
        let page = await actionsOf(tree, path, { deleted });
        const { actions } = page;
        while (page.next !== undefined) {
          page = await actionsOf(tree, path, { deleted, cursor: page.next });
          actions.push(...page.actions);
        }
        return actions;
      },
    };
  }
  await node.write("/data/mark", "mark");
  return {
    node,
    disk,
    signIn,
    owner: await signIn(),
    scoped: (path: string, write = true) => signIn({ scopes: [{ path, write }] }),
    lux9: (...words: string[]) => ok(...words, "--home", node.home),
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}

Deno.test("history by actions, and restores with each user's rights", async (t) => {
  await using rig = await start();
  const { node, owner } = rig;
  await node.client.mkdir("/data/alice");
  await node.client.setattr("/data/alice", { uid: "uid:2001" });
  const users = {
    owner,
    scoped: await rig.scoped("/data/scoped"),
    alice: await rig.signIn({ user: "alice" }),
  };

  for (const [who, me] of Object.entries(users)) {
    const top = `/data/${who}`;
    await t.step(
      `${who}: a folder that was deleted in many records is one entry, and comes back whole`,
      async () => {
        for (const name of ["a", "b", "sub/c"]) await me.put(`${top}/album/${name}`);
        for (const name of ["/a", "/sub/c", "/b", ""]) {
          await me.remove(`${top}/album${name}`);
          await me.put(`${top}/log`, `removed ${name}`);
        }
        const deleted = await me.actions(top, true);
        assert.deepEqual(deleted.map(summary), [`removed 3 ${top}/album`]);
        const { versions: [version] } = await fullHistoryOf(me.tree, `${top}/album/sub/c`);
        assert.deepEqual(
          [await me.tree.readText(version.source), version.node, version.size],
          ["old", Deno.hostname(), 3],
        );
        const items = itemsOf(deleted[0]);
        const { counts, undo } = await restoreItems(me, { items });
        assert.deepEqual([counts.create, counts.skipped, await me.actions(top, true)], [5, 0, []]);
        await me.put(`${top}/album/b`, "later");
        assert.equal((await restoreItems(me, undo!)).skipped[0].path, `${top}/album/b`);
        assert.deepEqual((await me.files.list(`${top}/album`)).entries.map(({ name }) => name), ["b"]);
      },
    );

    await t.step(`${who}: newer files stay unless asked, and a stale preview is refused`, async () => {
      const path = `${top}/docs`;
      for (const name of ["gone", "edited"]) await me.put(`${path}/${name}`);
      await me.remove(`${path}/gone`);
      for (const name of ["edited", "new"]) await me.put(`${path}/${name}`, "newer");
      const items = [{ path, source: (await me.actions(path, true))[0].before! }];
      const texts = () =>
        Promise.all(["gone", "edited", "new"].map((name) => node.read(`${path}/${name}`).catch(() => "-")));
      const { counts, digest } = await restoreItems(me, { items, mode: "exact", dryRun: true });
      assert.deepEqual(counts, { create: 1, replace: 1, remove: 1, kept: 0, skipped: 0 });
      assert.equal((await restoreItems(me, { items })).counts.kept, 1);
      assert.deepEqual(await texts(), ["old", "newer", "newer"]);
      await me.put(`${path}/new`, "newest");
      await assert.rejects(restoreItems(me, { items, mode: "exact", digest }), { errno: Errno.ESTALE });
      await assert.rejects(
        restoreItems(me, { items: [{ path, source: `/snap/data/@99999/${who}/docs` }], mode: "exact" }),
        /not kept/,
      );
      const { undo } = await restoreItems(me, { items, mode: "exact" });
      assert.deepEqual(await texts(), ["old", "old", "-"]);
      await restoreItems(me, undo!);
      assert.deepEqual(await texts(), ["old", "newer", "newest"]);
    });
  }

  await t.step("nobody learns of files beyond their rights", async () => {
    await owner.put("/data/alice/closed/secret");
    await node.client.setattr("/data/alice/closed", { mode: 0o700 });
    await owner.put("/data/secret");
    await node.client.rename("/data/secret", "/data/scoped/in");
    await owner.remove("/data/alice/closed/secret");
    await node.client.rename("/data/scoped/in", "/data/secret");
    for (const who of ["alice", "scoped"] as const) {
      assert.doesNotMatch(JSON.stringify(await users[who].actions(`/data/${who}`)), /secret/);
      await assert.rejects(users[who].actions("/data"), { errno: Errno.EACCES });
      await assert.rejects(fullHistoryOf(users[who].tree, "/data/alice/closed/secret"));
    }
    const items = itemsOf((await owner.actions("/data/scoped", true))[0]);
    await assert.rejects(restoreItems(await rig.scoped("/data", false), { items }), { errno: Errno.EACCES });
  });

  if (IS_SHORT) return;

  await t.step(
    "a deleted file is found behind hundreds of changes, and follows its renamed folder",
    async () => {
      await owner.put("/data/busy/old/contract");
      await owner.remove("/data/busy/old/contract");
      await node.client.rename("/data/busy/old", "/data/busy/new");
      for (let i = 0; i < 155; i++) {
        await owner.put("/data/busy/scan");
        await owner.remove("/data/busy/scan");
      }
      assert.ok((await actionsOf(owner.tree, "/data/busy", {})).next);
      assert.equal((await owner.actions("/data/busy")).length, 314);
      await restoreItems(owner, { items: itemsOf((await owner.actions("/data/busy", true)).at(-1)!) });
      assert.equal(await node.read("/data/busy/new/contract"), "old");
    },
  );

  await t.step("many single files come back with their modes, times and links", async () => {
    const { client } = node;
    const paths = Array.from({ length: 25 }, (_, i) => `/data/many/${i}`);
    await owner.put(paths[0]);
    await client.link(paths[0], "/data/many/link");
    for (const path of paths.slice(1)) await client.writeFile(path, path, 0o400);
    const facts = () =>
      Promise.all(paths.map(async (path) => {
        const { mode, mtimeSec, mtimeNsec, nlink } = await client.stat(path);
        return [mode, mtimeSec, mtimeNsec, nlink, await node.read(path)];
      }));
    const before = await facts();
    const { versions: [{ source }] } = await fullHistoryOf(client, "/data/many");
    for (const path of paths) await client.remove(path);
    await restoreItems(owner, { items: [{ path: "/data/many", source }] });
    assert.deepEqual(await facts(), before);
  });

  await t.step("a dropped side of a conflict is in the file's history", async () => {
    const path = "/data/scoped/report";
    await owner.put(path, "current");
    await owner.put(`${path}.conflict-0123abcd-0123abcd`, "other");
    await owner.remove(`${path}.conflict-0123abcd-0123abcd`);
    const [{ source }] = (await fullHistoryOf(users.scoped.tree, path)).dropped!;
    await restoreItems(owner, { items: [{ path, source }], mode: "replace" });
    assert.equal(await node.read(path), "other");
  });
});

slow.test("a restore ends when the synced folder has the files, or says why not", async (t) => {
  await using rig = await start();
  const { node, owner, disk } = rig;
  const phone = await rig.scoped("/data");
  const folder = (verb: string, ...words: string[]) =>
    order(node.client, [verb, disk, ...words], "/folders.ctl");
  const lastDeleted = async () => ({ items: itemsOf((await owner.actions("/data", true))[0]) });
  Deno.mkdirSync(`${disk}/album`);
  for (let i = 0; i < 120; i++) Deno.writeTextFileSync(`${disk}/album/${i}`, `photo ${i}`);
  await folder("add", "/data/photos", "both");
  await folder("scan");

  for (const [who, me] of Object.entries({ owner, phone })) {
    for (const below of ["/album/7", "/album", ""]) {
      await t.step(`${who} deletes /data/photos${below}`, async () => {
        await me.remove(`/data/photos${below}`);
        const { problem, skipped } = await restoreItems(me, await lastDeleted());
        assert.deepEqual(
          [problem, skipped, [...Deno.readDirSync(`${disk}/album`)].length],
          [undefined, [], 120],
        );
      });
    }
  }
  await t.step("a paused folder refuses, and an ignored file is reported", async () => {
    await owner.remove("/data/photos/album/7");
    await folder("scan");
    await folder("pause");
    await assert.rejects(restoreItems(owner, await lastDeleted()), /Nothing was restored: .* is paused/);
    await assert.rejects(restoreItems(phone, await lastDeleted()), /Nothing was restored: a synced folder/);
    Deno.writeTextFileSync(`${disk}/.lux9ignore`, "7\n");
    await folder("resume");
    assert.match((await restoreItems(phone, await lastDeleted())).problem!, /ignores/);
  });
});

for (const kind of ["backed-up", "thin"]) {
  slow.test(`restore points of a ${kind} folder`, async (t) => {
    await using rig = await start();
    const { node, owner, disk, lux9 } = rig;
    const film = crypto.randomUUID().repeat(60_000);
    const folder = `${disk}/docs`;
    const path = "/vol/docs/films";
    Deno.mkdirSync(`${folder}/films`, { recursive: true });
    Deno.mkdirSync(`${disk}/usb`);
    for (const name of ["secret", "films/notes"]) Deno.writeTextFileSync(`${folder}/${name}`, name);
    Deno.writeTextFileSync(`${folder}/films/film`, film);
    await lux9("vault", "add", folder, `${disk}/usb`, ...kind === "thin" ? ["--thin"] : []);
    const phone = await rig.scoped(path);
    const { points: [point] } = await restorePointsOf(phone.tree, path);
    const items = [{ path, source: point.source }];

    await t.step("a token sees only its scopes", async () => {
      const top = point.source.slice(0, -"/films".length);
      assert.deepEqual(
        [point.files, (await restorePointsOf(owner.tree, path)).points[0].files],
        [undefined, 3],
      );
      assert.deepEqual((await phone.files.list(top)).entries.map(({ name }) => name), ["films"]);
      const stranger = await rig.scoped("/data");
      assert.deepEqual((await stranger.files.list("/restore-points")).entries, []);
      for (const { tree } of [phone, stranger, await rig.signIn({ user: "alice" })]) {
        for (const name of ["secret", "nothing"]) {
          await assert.rejects(tree.stat(`${top}/${name}`), { errno: Errno.EACCES });
        }
      }
    });
    await t.step(
      "a file that was deleted on the disk comes back from history, and from the vault",
      async () => {
        for (const me of [owner, phone]) {
          Deno.removeSync(`${folder}/films/film`);
          await order(node.client, ["scan", folder], "/folders.ctl");
          const request = { items: me === phone ? items : itemsOf((await me.actions(path, true))[0]) };
          const { counts, problem } = await restoreItems(me, request);
          assert.deepEqual(
            [counts, problem],
            [{ create: 1, replace: 0, remove: 0, kept: 0, skipped: 0 }, undefined],
          );
          assert.ok(Deno.readTextFileSync(`${folder}/films/film`) === film);
        }
      },
    );
    await t.step("an edit that keeps the size and time is taken back, with the old time", async () => {
      const notes = `${folder}/films/notes`;
      const { mtime } = Deno.statSync(notes);
      await mustRun("sh", [
        "-c",
        'cp -p "$0" "$1"; printf FILMS/NOTES >"$0"; touch -r "$1" "$0"',
        notes,
        `${disk}/time`,
      ]);
      const { changes } = await restoreItems(phone, { items, mode: "replace" });
      assert.deepEqual(changes, [{ action: "replace", path: `${path}/notes` }]);
      assert.deepEqual([Deno.readTextFileSync(notes), Deno.statSync(notes).mtime], ["films/notes", mtime]);
    });
    await t.step("a copy elsewhere keeps the time of a folder with files", async () => {
      await restoreItems(owner, { items: [{ path: "/data/copy", source: point.source }] });
      assert.equal(
        (await owner.files.stat("/data/copy")).modified,
        (await owner.files.stat(point.source)).modified,
      );
    });
    await t.step("an unchanged file is recognised without its bytes", async () => {
      const { versions: [now] } = await fullHistoryOf(owner.tree, path);
      await using kept = await phone.tree.walk(`${point.source}/film`);
      await using present = await phone.tree.walk(`${now.source}/film`);
      assert.deepEqual(await kept.getxattr(CONTENT_XATTR), await present.getxattr(CONTENT_XATTR));
    });
    await t.step("the vault has a folder that has left the history", async () => {
      Deno.removeSync(`${folder}/films`, { recursive: true });
      await order(node.client, ["scan", folder], "/folders.ctl");
      await node.write("/ctl", "volume retention docs size=0");
      await node.write("/ctl", "volume gc docs");
      assert.deepEqual(await owner.actions("/vol/docs", true), []);
      // A later point may have caught the edit that was taken back.
      const { source } = (await restorePointsOf(owner.tree, path)).points.at(-1)!;
      const { skipped, problem } = await restoreItems(owner, { items: [{ path, source }] });
      assert.deepEqual(
        [skipped, problem, Deno.readTextFileSync(`${folder}/films/notes`)],
        [[], undefined, "films/notes"],
      );
    });
    await t.step(
      "without the folder, only the volume is restored, and the report says so",
      async () => {
        Deno.renameSync(folder, `${disk}/away`);
        await assert.rejects(
          restoreItems(owner, { items, mode: "exact" }),
          /Nothing was restored: .* is missing/,
        );
        await owner.remove(`${path}/notes`);
        assert.match(
          (await restoreItems(owner, { items })).problem!,
          /Only the volume is restored: .* is missing/,
        );
        assert.equal(await node.read(`${path}/notes`), "films/notes");
        const { points: [{ source }] } = await restorePointsOf(owner.tree, `${path}/film`);
        await restoreItems(owner, { items: [{ path: "/data/rescued/film", source }] });
        assert.ok(await node.read("/data/rescued/film") === film);
      },
    );
  });
}
