import assert from "node:assert/strict";
import { plainAttr, S } from "../../9p/mod.ts";
import { Inodes } from "./inodes.ts";

function table(holdsAll = false) {
  const held: object[] = [];
  const server = {
    hold: (node: object) => held.push(node),
    drop: (node: object) => held.splice(held.indexOf(node), 1),
  };
  const attr = (path: number, mode: number) => plainAttr({ type: 0, version: 1, path }, mode, "me", "us");
  const inodes = new Inodes(server, {}, attr(1, S.IFDIR), holdsAll);
  const enter = (name: string, path: number, mode: number = S.IFREG, btimeNsec = 0) =>
    inodes.enter({ dir: inodes.root, name, node: { name } }, { ...attr(path, mode), btimeSec: 0, btimeNsec });
  return { inodes, enter, held };
}

Deno.test("Inodes: hard links share an inode, which goes on by the name that is left until it is forgotten", () => {
  const { inodes, enter, held } = table();
  const file = enter("a", 2);
  assert.equal(enter("b", 2), file);
  inodes.unlink(inodes.root, "b");
  inodes.forget(file.id, 1);
  assert.deepEqual(held, [{}, { name: "a" }]);
  inodes.forget(file.id, 1);
  assert.deepEqual([held, inodes.all().length, inodes.root.children?.size], [[{}], 1, 0]);
});

Deno.test("Inodes: a bound directory and a number that is used again get inodes of their own", () => {
  const { inodes, enter } = table();
  assert.notEqual(enter("dir", 2, S.IFDIR), enter("bound", 2, S.IFDIR));
  assert.notEqual(enter("before", 3, S.IFREG, 100), enter("after restart", 3, S.IFREG, 200));
  const removed = enter("old", 4);
  inodes.unlink(inodes.root, "old");
  assert.notEqual(enter("new", 4), removed);
});

Deno.test("Inodes: where all is held, each name of a file is, until it goes", () => {
  const { inodes, enter, held } = table(true);
  const names = () => [...new Set(held.slice(1).map((node) => (node as { name: string }).name))].sort();
  const file = enter("a", 2);
  enter("b", 2);
  enter("c", 2);
  assert.deepEqual(names(), ["a", "b", "c"]);
  inodes.unlink(inodes.root, "c");
  assert.deepEqual(names(), ["a", "b"]);
  inodes.forget(file.id, 3);
  assert.deepEqual(held, [{}]);
});
