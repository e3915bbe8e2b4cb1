import assert from "node:assert/strict";
import { isKnownKind } from "./kinds.ts";

Deno.test("a declared kind of stream is known only with an argument of its form", () => {
  const declared = new Map([["plain", /^$/], ["job", /^\d+$/]]);
  for (const kind of ["9p", "sync a", "plain", "job 12"]) assert.ok(isKnownKind(kind, declared), kind);
  for (const kind of ["", "sync", "plain ", "plain 1", "job", "job x", "job 1 2", "job 1\n", "constructor"]) {
    assert.ok(!isKnownKind(kind, declared), kind);
  }
  assert.ok(!isKnownKind("plain", undefined));
});
