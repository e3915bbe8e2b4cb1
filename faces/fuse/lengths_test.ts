import assert from "node:assert/strict";
import { PAGE_BYTES } from "./kernel/abi.ts";
import { Lengths } from "./lengths.ts";

const END = PAGE_BYTES + 10;

/** A file whose last page the kernel has read, and padded with zeros after `END`. */
async function padded({ isDirect = false, meanwhile = () => {} } = {}) {
  const told = [];
  const inode = {
    id: 1,
    opens: [{ isDirect }],
    lengthMin: END,
    lengthMax: END,
    paddedFrom: Infinity,
    cuts: 0,
  };
  const lengths = new Lengths({
    async invalidatePages(_id, from) {
      told.push(`drop from ${from}`);
      if (told.length === 1) await meanwhile(lengths, inode);
    },
    grow: (_id, size) => told.push(`grow to ${size}`),
  }, () => true);
  await lengths.endedAt(inode, END, 1);
  return { lengths, inode, told };
}

Deno.test("the kernel drops a padded page before it learns that the file has grown", async () => {
  const { lengths, inode, told } = await padded();
  await lengths.admit(inode, END);
  assert.deepEqual(told, []);
  await lengths.admit(inode, END + 1);
  assert.deepEqual(told, [`drop from ${PAGE_BYTES}`, `grow to ${END + 1}`]);
  assert.ok(lengths.isSafe(inode, END + 2));
});

Deno.test("a page that is padded during the drop is dropped too", async () => {
  const meanwhile = (lengths, inode) => {
    // A truncation has ended, so the kernel expects the short read.
    inode.lastCut = { pid: 1, size: 5 };
    lengths.heardFrom(1, inode, true);
    return lengths.endedAt(inode, 5, 1);
  };
  const { lengths, inode, told } = await padded({ meanwhile });
  await lengths.admit(inode, END + 1);
  assert.deepEqual(told, [`drop from ${PAGE_BYTES}`, "drop from 0", `grow to ${END + 1}`]);
});

Deno.test("a file that this mount truncates meanwhile does not get its older, greater length", async () => {
  const { lengths, inode, told } = await padded({ meanwhile: (_lengths, inode) => inode.cuts++ });
  await lengths.admit(inode, END + 1);
  assert.deepEqual(told, [`drop from ${PAGE_BYTES}`]);
});

Deno.test("a file without cached pages may grow at once", async () => {
  const { lengths, inode } = await padded({ isDirect: true });
  assert.ok(lengths.isSafe(inode, END + 1));
});
