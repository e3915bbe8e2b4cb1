import assert from "node:assert/strict";
import { NineError, O, RECALLED } from "../../9p/mod.ts";
import { appendsHere, isTransient, listFrom, lockedTogether, locksBeside } from "./handle.ts";

const ENTRIES = ["a", "b", "c"].map((name, i) => ({ name, cookie: 10 * (i + 1) }));

/** A directory whose listing began on a connection that has ended since. */
const reconnected = (isEnd) => ({
  life: { client: { dialect: "9P2000.L" } },
  listedIn: {},
  page: { cookie: 5, entries: ENTRIES, next: 30, isEnd },
});

Deno.test("a listing that a lost connection has cut short fails, and does not look complete", async () => {
  await assert.rejects(listFrom(reconnected(false), 30, 10), { code: "EIO" });
  await assert.rejects(listFrom({ ...reconnected(false), page: undefined }, 30, 10), { code: "EIO" });
});

Deno.test("a listing that was read to its end goes on after a lost connection, from any cookie that it kept", async () => {
  const namesAfter = async (cookie, max) =>
    (await listFrom(reconnected(true), cookie, max)).map(({ name }) => name).join("");
  assert.equal(await namesAfter(5, 10), "abc");
  assert.equal(await namesAfter(10, 1), "b");
  assert.equal(await namesAfter(30, 10), "");
  await assert.rejects(namesAfter(4, 10), { code: "EIO" });
});

Deno.test("the files on which one program has lost locks are reopened together", () => {
  const life = { client: { end: "lost" } };
  const lockedBy = (procId, rest = {}) => ({ life, locks: [{ procId, clientId: "here" }], ...rest });
  const file = lockedBy(1);
  const second = lockedBy(1, { flags: O.RDWR });
  const unlocked = { life, locks: [] };
  const all = new Set([
    file,
    second,
    unlocked,
    lockedBy(2),
    lockedBy(1, { locks: [{ procId: 1, clientId: "elsewhere" }] }),
    lockedBy(1, { life: { client: {} } }),
    lockedBy(1, { reopening: Promise.resolve() }),
    lockedBy(1, { failure: "gone" }),
  ]);
  assert.deepEqual(lockedTogether(file, all), [file, second]);
  assert.deepEqual(lockedTogether(unlocked, all), [unlocked]);
});

Deno.test("a journal is reopened for writing only after the locked files of its folder", () => {
  const journal = { life: {}, place: { parent: {} }, flags: O.WRONLY, locks: [] };
  const database = { ...journal, locks: [{}] };
  const all = new Set([journal, database, { ...database, place: { parent: {} } }, { ...database, life: {} }]);
  assert.deepEqual(locksBeside(journal, all), [database]);
  assert.deepEqual(locksBeside({ ...journal, flags: O.RDONLY }, all), []);
  assert.deepEqual(locksBeside(database, all), []);
});

Deno.test("a file is reopened again after a lost connection, but not after a refusal", () => {
  assert.ok(isTransient(RECALLED));
  assert.ok(isTransient(new NineError("ENOTCONN", "Away")));
  for (const code of ["ENOENT", "EACCES", "EIO"]) {
    assert.ok(!isTransient(new NineError(code, "Refused")), code);
  }
});

Deno.test("the client finds the end for an append only in the dialects that cannot ask for it", () => {
  const appends = (flags, dialect) => appendsHere({ flags, life: { client: { dialect } } });
  for (const dialect of ["9P2000", "9P2000.u", "9P2000.L"]) {
    assert.equal(appends(O.WRONLY | O.APPEND, dialect), dialect !== "9P2000.L");
    assert.ok(!appends(O.WRONLY, dialect));
  }
});
