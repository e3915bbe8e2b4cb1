import { TreeSide } from "../../services/folders/sync/tree/tree_side.ts";
import { until } from "../support/slowness.ts";
import { FolderNode, type SyncedFolder } from "./synced_folder.ts";

interface Interruption {
  change(): void;
  /** Runs before the engine starts again. */
  meanwhile(): unknown;
  /** The change never reaches the volume. */
  readonly isLost?: boolean;
}

/** Ends the pass that sends a change. As after a kill, the index opens again at its last commit. */
async function interrupt(folder: SyncedFolder, { change, meanwhile, isLost }: Interruption): Promise<void> {
  const { apply } = TreeSide.prototype;
  let isOver = false;
  await folder.order("pause");
  change();
  TreeSide.prototype.apply = async function (...args: Parameters<TreeSide["apply"]>) {
    TreeSide.prototype.apply = apply;
    const results = await apply.apply(this, isLost ? [[]] : args);
    await meanwhile();
    const { sync } = TreeSide.prototype;
    TreeSide.prototype.sync = () => {
      TreeSide.prototype.sync = sync;
      isOver = true;
      return Promise.reject(new Error("killed"));
    };
    return isLost ? await this.stat("", args[0].map(({ path }) => path)) : results;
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
