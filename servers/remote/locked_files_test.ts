import assert from "node:assert/strict";
import { LockedFiles } from "./locked_files.ts";

const ATTR = { size: 10, mtimeSec: 100, mtimeNsec: 0 };

/** A file that was locked before its connection ended, at second 200. */
function locked({ attr = ATTR, isCovered = true } = {}) {
  const file = { attr, getattr: () => Promise.resolve(file.attr) };
  const handle = { place: {}, locks: [{}], life: { endedAtMs: 200_000 } };
  const files = new LockedFiles(new Set([handle]), "beta", () => isCovered);
  files.note(handle.place, file);
  const change = (fields) => file.attr = { ...file.attr, ...fields };
  return {
    change,
    write: (fields, answer = Promise.resolve()) =>
      files.changing(handle.place, file, answer.then(() => change(fields))),
    reopen: (vouchedFor?) => files.check(handle, file, vouchedFor),
  };
}

Deno.test("the holder of a lock does not go on after somebody else has changed the file", async () => {
  await locked().reopen();
  for (const fields of [{ size: 11 }, { size: 0 }, { mtimeSec: 99 }, { mtimeNsec: 1 }]) {
    const { change, reopen } = locked();
    const now = change(fields);
    await assert.rejects(reopen(), { code: "EIO" });
    await assert.rejects(reopen(ATTR), { code: "EIO" });
    // The server says that it has kept the lock all along.
    await reopen(now);
    await reopen();
  }
});

Deno.test("the holder's own answered write is no foreign change, and an unanswered one may hide one", async () => {
  const { write, change, reopen } = locked();
  await write({ size: 20 });
  await reopen();
  change({ size: 30 });
  await assert.rejects(reopen(), { code: "EIO" });
  const unanswered = locked();
  unanswered.write({}, new Promise(() => {}));
  await assert.rejects(unanswered.reopen(), { code: "EIO" });
});

Deno.test("an empty lock file may get a new time", async () => {
  for (const isCovered of [true, false]) {
    const { change, reopen } = locked({ attr: { ...ATTR, size: 0 }, isCovered });
    change({ mtimeSec: 300 });
    await reopen();
  }
});

Deno.test("a file of this machine counts as changed if its time lies between the loss and now", async () => {
  const { change, reopen } = locked({ isCovered: false });
  for (const mtimeSec of [199, 2 ** 40]) {
    change({ mtimeSec });
    await reopen();
  }
  change({ mtimeSec: 201 });
  await assert.rejects(reopen(), { code: "EIO" });
});
