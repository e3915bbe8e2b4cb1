import assert from "node:assert/strict";
import { O } from "../../9p/mod.ts";
import { Inode } from "./inodes.ts";
import { OpenFile } from "./open_file.ts";

Deno.test("the second handle of an open file appends the other way, and never truncates again", async () => {
  for (const [first, second] of [[0, O.APPEND], [O.APPEND, 0]]) {
    const opened = [];
    const server = { open: (_node, flags) => opened.push(flags) };
    const file = new OpenFile(server, new Inode(1, {}, {}), {}, "first", O.RDWR | O.TRUNC | first);
    await Promise.all([file.twin(), file.twin()]);
    assert.deepEqual(opened, [O.RDWR | second]);
    assert.deepEqual(await file.handles(), ["first", 1]);
  }
});
