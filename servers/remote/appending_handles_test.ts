import assert from "node:assert/strict";
import { NineError, O } from "../../9p/mod.ts";
import { AppendingHandles } from "./appending_handles.ts";

/** Appends twice at offset 10 and closes the file. The options describe what a second open finds. Returns the requests. */
async function append({ path = 1, size = 10, isRefused = false }) {
  const log = [];
  const first = { name: "first", flags: O.RDWR | O.SYNC | O.TRUNC, isUsed: true, file: { qid: { path: 1 } } };
  const close = ({ name }) => Promise.resolve(log.push(`close ${name}`));
  const files = { link: {}, close, write: ({ name }, _offset, data) => log.push(`${data} to ${name}`) };
  const handles = new AppendingHandles(files, (_first, flags) => {
    log.push(flags === (O.WRONLY | O.APPEND | O.SYNC) ? "open" : `open with ${flags}`);
    if (isRefused) return Promise.reject(new NineError("EACCES", "Read-only"));
    return Promise.resolve({
      name: "second",
      file: { qid: { path }, getattr: () => Promise.resolve({ size }) },
    });
  });
  const data = new Uint8Array(1);
  await Promise.all([1, 2].map((byte) => handles.write(first, 10, data.fill(byte), {})));
  await handles.both(first, close);
  return log.join(", ");
}

Deno.test("appends go in order through one second handle, which is closed with the first", async () => {
  assert.equal(await append({}), "open, 1 to second, 2 to second, close second, close first");
});

Deno.test("appends stay with the first handle if the name leads to another file, to older contents, or is refused", async () => {
  for (const found of [{ path: 2 }, { size: 9 }]) {
    assert.equal(await append(found), "open, close second, 1 to first, 2 to first, close first");
  }
  assert.equal(await append({ isRefused: true }), "open, 1 to first, 2 to first, close first");
});
