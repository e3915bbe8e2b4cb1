import assert from "node:assert/strict";
import { NineError, O } from "../../9p/mod.ts";
import { openAsBefore } from "./open_as_before.ts";

/** Reopens a file whose server checks the owner's bits. Returns the outcome, and each mode that the file was given. */
async function reopen(mode, { flags = O.WRONLY, openError, chmodError } = {}) {
  const modes = [];
  const answer = (code) => code ? Promise.reject(new NineError(code, "Refused")) : Promise.resolve();
  const file = {
    open: () => answer(mode & (flags === O.RDONLY ? 0o400 : 0o200) ? openError : "EACCES"),
    getattr: () => ({ mode: 0o100000 | mode }),
    setattr: (change) => answer(chmodError).then(() => modes.push(mode = change.mode)),
  };
  return [await openAsBefore(file, flags).then(() => "open", ({ code }) => code), ...modes];
}

Deno.test("a file that was created read-only is reopened for its writer, and gets its mode back in any case", async () => {
  assert.deepEqual(await reopen(0o2444), ["open", 0o2644, 0o2444]);
  assert.deepEqual(await reopen(0o444, { openError: "EIO" }), ["EIO", 0o644, 0o444]);
});

Deno.test("no other open changes a mode, and another user's file stays refused", async () => {
  assert.deepEqual(await reopen(0o644), ["open"]);
  assert.deepEqual(await reopen(0o644, { openError: "EACCES" }), ["EACCES"]);
  assert.deepEqual(await reopen(0, { flags: O.RDONLY }), ["EACCES"]);
  assert.deepEqual(await reopen(0o444, { chmodError: "EPERM" }), ["EACCES"]);
});
