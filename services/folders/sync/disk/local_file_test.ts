import assert from "node:assert/strict";
import type { Entry } from "../types.ts";
import { racyChangeMs } from "./local_file.ts";

Deno.test("a file with an old mtime is racy until the tick of its ctime is over", () => {
  const stamp = "id 9 420 1000.0 2000.1000000";
  const entry: Entry = { kind: "file", id: "id", stamp, size: 9, mode: 0o644, mtime: "1000.0", nlink: 1 };
  assert.ok(racyChangeMs(entry, 2_000_002) > 0);
  assert.equal(racyChangeMs(entry, 2_000_100), 0);
});
