import assert from "node:assert/strict";
import { BLOCK_BYTES } from "../../services/folders/sync/entry.ts";
import { TreeSide } from "../../services/folders/sync/tree/tree_side.ts";
import type { TreeChange } from "../../services/folders/sync/tree/tree_writer.ts";
import { which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { until } from "../support/slowness.ts";
import { add, CREATE, rowsIn, sql } from "./sqlite_user.ts";
import { FolderNode, plain, settle, type SyncedFolder } from "./synced_folder.ts";

interface Interruption {
  change(): unknown;
  /** Runs before the engine starts again. */
  meanwhile(): unknown;
  /** The change never reaches the volume. */
  readonly isLost?: boolean;
  /** Returns the part of a patch that reaches the volume. */
  cutShort?(patch: Patch): Patch;
}

type Patch = TreeChange & { readonly op: "patch" };

/** Ends the pass that sends a change. As after a kill, the index opens again at its last commit. */
async function interrupt(folder: SyncedFolder, interruption: Interruption): Promise<void> {
  const { change, meanwhile, isLost, cutShort } = interruption;
  const { apply, applyTogether, sync } = TreeSide.prototype;
  let isOver = false;
  async function crash(): Promise<void> {
    Object.assign(TreeSide.prototype, { apply, applyTogether });
    await meanwhile();
    TreeSide.prototype.sync = () => {
      TreeSide.prototype.sync = sync;
      isOver = true;
      return Promise.reject(new Error("killed"));
    };
  }
  const arriving = (changes: readonly TreeChange[]) =>
    changes.map((one) => cutShort && one.op === "patch" ? cutShort(one) : one);
  await folder.order("pause");
  await change();
  TreeSide.prototype.apply = async function (changes, spool) {
    if (cutShort && changes[0]?.op !== "patch") return await apply.call(this, changes, spool);
    const results = await (isLost ? apply.call(this, []) : apply.call(this, arriving(changes), spool));
    await crash();
    return isLost ? await this.stat("", changes.map(({ path }) => path)) : results;
  };
  TreeSide.prototype.applyTogether = async function (dir, expected, changes) {
    const results = await applyTogether.call(this, dir, expected, arriving(changes));
    await crash();
    return results;
  };
  await folder.order("resume");
  await until("the pass has ended", () => isOver);
  await folder.whilePaused(() => {});
}

Deno.test("after a crash between a send and the commit of the index", async (t) => {
  await using node = await FolderNode.start();

  await t.step("the folder's later changes follow its own send", async () => {
    const folder = await node.folder({ edited: "1", undone: "1", removed: "1" }).add();
    const last = { edited: "3", undone: "1", added: "3" };
    await interrupt(folder, {
      change: () => ["removed", ...Object.keys(last)].forEach((name) => folder.write(name, "2")),
      meanwhile() {
        for (const [name, text] of Object.entries(last)) folder.write(name, text);
        Deno.removeSync(folder.at("removed"));
      },
    });
    await folder.has(last);
  });

  await t.step("a large file does so too", async () => {
    const folder = await node.folder().add();
    await interrupt(folder, {
      change: () => folder.write("a", "large".repeat(300_000)),
      meanwhile: () => folder.write("a", "3"),
    });
    await folder.has({ a: "3" });
  });

  await t.step("so does a file or directory that was renamed", async () => {
    for (const [from, to, file] of [["a", "b", "b"], ["dir", "moved", "moved/c"]]) {
      const folder = await node.folder({ a: "1", "dir/c": "1" }).add();
      await interrupt(folder, {
        change: () => Deno.renameSync(folder.at(from), folder.at(to)),
        meanwhile: () => folder.write(file, "2"),
      });
      await folder.has(from === "a" ? { b: "2", "dir/c": "1" } : { a: "1", "moved/c": "2" });
    }
  });

  await t.step("a file that came back after its deletion stays", async () => {
    const folder = await node.folder({ a: "1", b: "1" }).add();
    await interrupt(folder, {
      change: () => Deno.removeSync(folder.at("a")),
      meanwhile: () => folder.write("a", "1"),
    });
    await folder.has({ a: "1", b: "1" });
  });

  await t.step("another writer's change is kept", async () => {
    const folder = await node.folder({ a: "1" }).add();
    await interrupt(folder, {
      change: () => folder.write("a", "2"),
      meanwhile: () => (folder.write("a", "3"), folder.put("a", "4")),
    });
    await folder.has({ a: "4", "a.conflict": "3" });
  });

  await t.step("a send that never arrived is repeated, even with the old size and time", async () => {
    const folder = node.folder();
    const write = (text: string) => (folder.write("a", text), Deno.utimeSync(folder.at("a"), 1000, 1000));
    write("1");
    await interrupt(await folder.add(), { change: () => write("2"), meanwhile() {}, isLost: true });
    await folder.has({ a: "2" });
  });
});

Deno.test("after a crash in the middle of a patch", async (t) => {
  await using node = await FolderNode.start();
  const old = "o".repeat(2 * BLOCK_BYTES + 2000);
  const edited = "e".repeat(2 * BLOCK_BYTES + 1000);
  const cuts: Record<string, (patch: Patch) => Patch> = {
    "after its first block": (patch) => ({
      ...patch,
      blocks: new Map([...patch.blocks].slice(0, 1)),
      size: old.length,
      attributes: {},
    }),
    "before the file is shortened": (patch) => ({ ...patch, size: old.length, attributes: {} }),
    "before the file gets its time": (patch) => ({ ...patch, attributes: {} }),
  };
  const laterTexts = { kept: edited, undone: old, removed: undefined };
  /** A failure would print megabytes otherwise. */
  const shortened = (files: Record<string, string>) =>
    Object.entries(plain(files)).map(([name, text]) => `${name}: ${text.length} of ${[...new Set(text)]}`);
  const write = (folder: SyncedFolder, text: string) => {
    folder.write("a", text);
    Deno.utimeSync(folder.at("a"), 1000, 1000);
  };

  for (const [moment, cutShort] of Object.entries(cuts)) {
    for (const [fate, text] of Object.entries(laterTexts)) {
      await t.step(`${moment}, both sides get the folder's file, whose edit is ${fate}`, async () => {
        const folder = node.folder();
        write(folder, old);
        await interrupt(await folder.add(), {
          change: () => write(folder, edited),
          cutShort,
          meanwhile: () => text === undefined ? Deno.removeSync(folder.at("a")) : write(folder, text),
        });
        await folder.order("wait");
        const expected = shortened(text === undefined ? {} : { a: text });
        assert.deepEqual(shortened(folder.onDisk()), expected);
        assert.deepEqual(shortened(await folder.inTree()), expected);
        if (text) assert.equal((await node.node.client.stat(`${folder.path}/a`)).mtimeSec, 1000);
      });
    }
  }

  await t.step("another writer's change is kept", async () => {
    const folder = await node.folder({ a: old }).add();
    const theirs = "t".repeat(old.length);
    await interrupt(folder, {
      change: () => folder.write("a", edited),
      cutShort: cuts["after its first block"],
      meanwhile: () => folder.put("a", theirs),
    });
    await folder.order("wait");
    assert.deepEqual(
      shortened(folder.onDisk()).sort(),
      shortened({ a: theirs, "a.conflict": edited }).sort(),
    );
  });
});

const noSqlite = which("sqlite3") ? undefined : "needs the package sqlite3";

interopTest("after a crash while a database is sent, its later commits follow", noSqlite, async (t) => {
  await using node = await FolderNode.start();
  const firstBlock = (patch: Patch) => ({ ...patch, blocks: new Map([...patch.blocks].slice(0, 1)) });
  for (const [part, cutShort] of Object.entries({ all: undefined, "one block": firstBlock })) {
    await t.step(`${part} of the earlier commit had arrived`, async () => {
      const folder = node.folder();
      await sql(folder.at("db"), `${CREATE} create table big as select randomblob(3000000) as b; ${add(5)}`);
      await interrupt(await folder.add(), {
        change: () => sql(folder.at("db"), `update big set b = randomblob(3000000); ${add(5)}`),
        cutShort,
        meanwhile: () => sql(folder.at("db"), `update big set b = randomblob(3000000); ${add(5)}`),
      });
      const peer = await node.folder({}, folder.path).add();
      await settle(folder, peer);
      for (const one of [folder, peer]) assert.deepEqual(await rowsIn(one.folder), [15]);
    });
  }
});
