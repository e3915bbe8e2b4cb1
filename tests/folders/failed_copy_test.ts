/** Copies between a folder and its volume that fail, or meet another change, at a chosen moment. */
import assert from "node:assert/strict";
import { O } from "../../9p/mod.ts";
import { NineError } from "../../os/mod.ts";
import { BLOCK_BYTES } from "../../services/folders/sync/entry.ts";
import { TreeSide } from "../../services/folders/sync/tree/tree_side.ts";
import { TreeWriter } from "../../services/folders/sync/tree/tree_writer.ts";
import { eventually } from "../support/slowness.ts";
import { FolderNode, settle, type SyncedFolder } from "./synced_folder.ts";

/** A text of two blocks. */
const large = (letter: string): string => letter.repeat(BLOCK_BYTES + 100);

/** Runs `hook` before each call of a method, until the result is disposed. The hook fails the call by throwing. */
function before<Name extends string>(
  prototype: Record<NoInfer<Name>, (...args: never[]) => Promise<unknown>>,
  name: Name,
  hook: (...args: unknown[]) => unknown,
): Disposable {
  const method = prototype[name];
  prototype[name] = async function (...args: never[]): Promise<unknown> {
    await hook(...args);
    return await method.apply(this, args);
  };
  return { [Symbol.dispose]: () => void (prototype[name] = method) };
}

/** Runs `act` once, halfway through the next copy of a large file into a folder. */
function duringReceive(act: () => unknown): Disposable {
  let acted: Promise<unknown> | undefined;
  return before(TreeSide.prototype, "readBlock", (...args) => args[2] === 1 && (acted ??= Promise.try(act)));
}

/** Checks that both sides end with these texts, whichever of them gets the name of a conflict file. */
async function assertKeeps(folder: SyncedFolder, texts: readonly string[]): Promise<void> {
  await settle(folder);
  assert.deepEqual(Object.values(folder.onDisk()).sort(), texts.toSorted());
  assert.deepEqual(await folder.inTree(), folder.onDisk());
}

Deno.test("a copy that fails or is overtaken loses no data", async (t) => {
  await using node = await FolderNode.start();

  await t.step("a read error halfway keeps the folder's old file, and leaves no temporary one", async () => {
    const folder = await node.folder({ file: "old" }).add();
    {
      using _ = duringReceive(() => Promise.reject(new NineError("EIO", "A pack is damaged")));
      const { state, problems } = await folder.whilePaused(() => folder.put("file", large("a")));
      assert.notEqual(state, "synced");
      assert.match(JSON.stringify(problems), /A pack is damaged/);
      await folder.order("pause");
      assert.deepEqual(folder.onDisk(), { file: "old" });
    }
    await folder.order("resume");
    await folder.has({ file: large("a") });
  });

  await t.step("a file that changes in the volume halfway never arrives as a mix", async () => {
    const folder = await node.folder({ other: "" }).add();
    const arrived = new Set<string | undefined>();
    using _watch = before(TreeSide.prototype, "readBlock", () => arrived.add(folder.onDisk().file));
    using _change = duringReceive(() => folder.put("file", large("b")));
    await folder.whilePaused(() => folder.put("file", large("a")));
    await assertKeeps(folder, ["", large("b")]);
    assert.ok(arrived.isSubsetOf(new Set([undefined, large("b")])));
  });

  await t.step("an edit of the file that is being replaced is kept", async () => {
    const folder = await node.folder({ file: "old" }).add();
    using _ = duringReceive(() => folder.write("file", "edited"));
    await folder.whilePaused(() => folder.put("file", large("a")));
    await assertKeeps(folder, ["edited", large("a")]);
  });

  await t.step("a full volume keeps its old file, and gets the changes later", async () => {
    const folder = await node.folder({ file: "old" }).add();
    const changed = { file: "edited", added: "new" };
    {
      using _ = before(TreeWriter.prototype, "apply", () => Promise.reject(new NineError("ENOSPC", "Full")));
      const { state } = await folder.whilePaused(() => {
        for (const [name, text] of Object.entries(changed)) folder.write(name, text);
      });
      assert.notEqual(state, "synced");
      await folder.order("pause");
      assert.deepEqual(await folder.inTree(), { file: "old" });
    }
    await folder.order("resume");
    await folder.has(changed);
  });

  await t.step("a deletion does not take an edit that reached the volume just before it", async () => {
    const folder = await node.folder({ file: "old", other: "" }).add();
    let edit: Promise<unknown> | undefined;
    using _ = before(TreeSide.prototype, "apply", () => edit ??= folder.put("file", "edited"));
    await folder.whilePaused(() => Deno.removeSync(folder.at("file")));
    await assertKeeps(folder, ["", "edited"]);
  });

  await t.step("a send does not replace a file that a client of the volume has begun to write", async () => {
    const folder = await node.folder({ file: "old" }).add();
    let sends = 0;
    {
      await using client = await node.node.client.open(`${folder.path}/file`, O.WRONLY);
      using _ = before(TreeSide.prototype, "apply", async () => {
        if (sends === 0) await client.write(0, new TextEncoder().encode("theirs"));
        sends++;
      });
      folder.write("file", "mine");
      await eventually(() => sends > 0);
    }
    await assertKeeps(folder, ["mine", "theirs"]);
  });

  await t.step("a file that is cut short during its send arrives as it is now", async () => {
    const folder = await node.folder({ other: "" }).add();
    let cut: Promise<void> | undefined;
    using _ = before(TreeSide.prototype, "lendSpool", () => cut ??= Deno.truncate(folder.at("file"), 3));
    await folder.whilePaused(() => folder.write("file", large("a")));
    await assertKeeps(folder, ["", "aaa"]);
    assert.deepEqual((await folder.history("file")).filter((text) => text.length > 3), []);
  });

  await t.step("a rename keeps a file that took the new name in the volume just before it", async () => {
    const folder = await node.folder({ from: "moved", other: "" }).add();
    let taken: Promise<unknown> | undefined;
    using _ = before(TreeSide.prototype, "apply", () => taken ??= folder.put("to", "theirs"));
    await folder.whilePaused(() => Deno.renameSync(folder.at("from"), folder.at("to")));
    await assertKeeps(folder, ["", "moved", "theirs"]);
  });
});
