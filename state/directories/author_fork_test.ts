import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { copyKey, newCopyKey } from "../record/mod.ts";
import { sign } from "../sync/mod.ts";
import { authorOf } from "../tree/mod.ts";
import { DATABASE } from "../volume/mod.ts";
import { type Copy, World } from "../testing/copies.ts";

/** When the replica with this key was admitted. */
function since(copy: Copy, key: Uint8Array): number {
  using db = new DatabaseSync(`${copy.folder}/${DATABASE}`, { readOnly: true });
  return Number(db.prepare("SELECT since FROM copy WHERE key = ?").get(key)!.since);
}

Deno.test("a replica that yields a branch waits for the others as long as before, although their statements are dropped", async () => {
  await World.with(1, ([copy]) => {
    const { writer } = copy;
    const other = copyKey(newCopyKey());
    writer.copy.letIn(other.publicKey);
    const now = since(copy, other.publicKey);
    const hour = 3600;
    using db = new DatabaseSync(`${copy.folder}/${DATABASE}`);
    db.exec(`UPDATE copy SET since = since - ${hour}`);
    using store = writer.copy.store({ name: "", heals: false, take: () => Promise.resolve([]) });
    const author = authorOf(new Uint8Array(8).fill(9));
    store.learn(sign({ author, numbers: new Map(), time: now }, other));
    assert.equal(store.statements().length, 2);
    copy.write("file", "written twice");
    const self = writer.author;
    writer.yieldBranch(self, writer.numberOf(self), writer.applied, new Set());
    assert.notEqual(writer.author, self);
    assert.ok(since(copy, other.publicKey) >= now, "It is waited for since it was last heard of");
  });
});

Deno.test("a yielded branch gives new ids to the files that it created, and to no others", async () => {
  for (const isCreatedInBranch of [true, false]) {
    await World.with(1, ([copy]) => {
      const { writer } = copy;
      const self = writer.author;
      const old = copy.write("old", "before the fork");
      const first = writer.numberOf(self) + 1;
      let ino = old;
      // The rename overwrites the edge that created the file, as when a synced folder sends an edit.
      copy.batch(() => {
        if (isCreatedInBranch) {
          ino = old + 2;
          copy.copy("part", "after the fork", 1_000_000_000);
        }
        copy.move(ino, isCreatedInBranch ? "part" : "old", "new", undefined);
      });
      using db = new DatabaseSync(`${copy.folder}/${DATABASE}`, { readOnly: true });
      const idOf = (ino: number) => db.prepare("SELECT id FROM node WHERE ino = ?").get(ino)!.id;
      const [oldId, id] = [old, ino].map(idOf);
      writer.yieldBranch(self, first, writer.applied, new Set());
      assert.equal(idOf(ino) !== id, isCreatedInBranch);
      assert.equal(idOf(old), oldId);
    });
  }
});
