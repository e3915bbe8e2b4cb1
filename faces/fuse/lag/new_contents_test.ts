import assert from "node:assert/strict";
import { NewContents } from "./new_contents.ts";

function created() {
  const inode = { writes: 3 };
  const contents = new NewContents(inode, () => clock.ms);
  function write(offset: number, ...bytes: number[]) {
    inode.writes += 2;
    contents.wrote(offset, Uint8Array.from(bytes));
  }
  return { inode, contents, write };
}
const clock = { ms: 0 };

Deno.test("NewContents has the writes of its handle, with zeros in the gaps", () => {
  const { contents, write } = created();
  write(3, 7, 8);
  write(0, 1);
  write(4, 9, 9);
  assert.deepEqual([...contents.bytes!], [1, 0, 0, 7, 9, 9]);
});

Deno.test("NewContents ends for good with another change, a large offset or its time", () => {
  for (const cause of ["change", "offset", "time"]) {
    const { inode, contents, write } = created();
    if (cause === "change") inode.writes += 2;
    else if (cause === "offset") write(2 ** 40, 1);
    else clock.ms += 1000;
    assert.equal(contents.bytes, undefined, cause);
    write(0, 1);
    assert.equal(contents.bytes, undefined, cause);
  }
});
