import assert from "node:assert/strict";
import { closeSync, openSync } from "node:fs";
import { useOf } from "./file_use.ts";

Deno.test("useOf sees another reader, and does not call a file idle that takes no lease", () => {
  using stack = new DisposableStack();
  const path = stack.adopt(Deno.makeTempFileSync(), Deno.removeSync);
  const open = (path: string) => stack.adopt(openSync(path, "r"), closeSync);
  const fd = open(path);
  assert.equal(useOf(fd), "idle");
  open(path);
  assert.equal(useOf(fd), "open");
  assert.equal(useOf(open("/dev/null")), "unknown");
});
