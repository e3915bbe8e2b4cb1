import assert from "node:assert/strict";
import { NineError } from "../../os/mod.ts";
import { RefusedTexts, Removals, REPLACEMENT_MS } from "./mod.ts";

const ANN = { name: "ann", standing: "claimed" };
const OWNER = { name: "me", standing: "owner" };
const bytes = (text: string) => new TextEncoder().encode(text);

function tempFolder(): Disposable & { path: string } {
  const path = Deno.makeTempDirSync();
  return { path, [Symbol.dispose]: () => Deno.removeSync(path, { recursive: true }) };
}

Deno.test("removals: old contents are there for their remover, for a short time or while they are held", () => {
  let nowMs = 0;
  const removals = new Removals<string>(10, () => nowMs);
  removals.note("a", "ann", "old a");
  removals.note("b", "ann", "old b");
  assert.deepEqual([removals.find("a", "ann"), removals.find("a", "eve")], ["old a", undefined]);
  {
    using _hold = removals.hold("b", "ann");
    nowMs += REPLACEMENT_MS;
    assert.deepEqual([removals.find("a", "ann"), removals.find("b", "ann")], [undefined, "old b"]);
  }
  assert.equal(removals.find("b", "ann"), undefined);
});

Deno.test("refused texts: only the writer and the owner reach a text, and it is reported while it exists", async () => {
  using folder = tempFolder();
  const open = () => new RefusedTexts(folder.path, { shownAt: "kept", bytesMax: 100 });
  const error = await open().refuse({ user: "ann", file: "/a" }, bytes("x"), new NineError("EINVAL", "Bad"));
  const texts = open();
  const [name] = texts.names(ANN);
  assert.deepEqual([error.code, error.message], ["EINVAL", `Bad. The text is in kept/${name}`]);
  for (const reader of [ANN, OWNER]) assert.equal(Deno.readTextFileSync(texts.pathOf(reader, name)!), "x");
  for (const reader of [{ ...ANN, name: "eve" }, { ...OWNER, scopes: [] }]) {
    assert.deepEqual([texts.names(reader), texts.pathOf(reader, name)], [[], undefined]);
    assert.throws(() => texts.remove(reader, name), { code: "ENOENT" });
  }
  assert.deepEqual([texts.names({ ...ANN, scopes: [] }), texts.reports("eve")], [[], []]);
  assert.deepEqual(texts.reports().map(({ file, text }) => `${file} ${text}`), [
    `/a was not saved. ${error.message}`,
  ]);
  texts.remove(OWNER, name);
  assert.deepEqual([open().reports(), texts.names(ANN)], [[], []]);
});

Deno.test("refused texts: a correction ends only the reports of its own read, and keeps their texts", async () => {
  using folder = tempFolder();
  const open = () => new RefusedTexts(folder.path, { shownAt: "kept", bytesMax: 100 });
  const save = { user: "ann", file: "a", read: "first" };
  for (const text of ["x", "y"]) await open().keep(save, bytes(text), "Bad");
  for (const other of [{ user: "eve" }, { file: "b" }, { read: "second" }]) {
    open().noteCorrection({ ...save, ...other });
  }
  assert.equal(open().reports().length, 1);
  open().noteCorrection(save);
  assert.deepEqual([open().reports(), open().names(ANN).length], [[], 2]);
});

Deno.test("refused texts: older texts of the same user make room", async () => {
  using folder = tempFolder();
  const texts = new RefusedTexts(folder.path, { shownAt: "kept", bytesMax: 10, hasReasonFiles: true });
  await texts.keep({ user: "me", file: "mine" }, bytes("123456"), "Bad");
  for (const file of ["a", "b"]) await texts.keep({ user: "ann", file }, bytes("123456"), "Bad");
  assert.deepEqual(texts.names(ANN).map((name) => name.split("-").at(-1)), ["b", "b.why"]);
  assert.deepEqual(texts.reports().map(({ file }) => file), ["b", "mine"]);
});

Deno.test("refused texts: the file with the most texts makes room first", async () => {
  using folder = tempFolder();
  const texts = new RefusedTexts(folder.path, { shownAt: "kept", bytesMax: 3 });
  const kept = () => texts.names(ANN).map((name) => Deno.readTextFileSync(texts.pathOf(ANN, name)!)).join("");
  for (const [i, file] of [..."abbbb"].entries()) {
    await texts.keep({ user: "ann", file }, bytes(`${i}`), "Bad");
  }
  assert.equal(kept(), "034");
  await texts.keep({ user: "ann", file: "c" }, bytes("5"), "Bad");
  assert.equal(kept(), "045");
});
