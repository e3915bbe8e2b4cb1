import assert from "node:assert/strict";
import { NineError } from "../../os/mod.ts";
import { fullDiskAdvice } from "./full_disk.ts";

Deno.test("fullDiskAdvice: only a target on this node gets the advice for its volumes", () => {
  const advice = (path: string, isLocal = false) =>
    fullDiskAdvice(new NineError("ENOSPC", "No space left on device"), { path, isLocal });
  assert.match(advice("/n/nas/films/a"), /^The target's disk on nas is full: free space on that machine/);
  assert.match(advice("/data/a"), /lux9 advise/);
  assert.match(advice("/n/nas/a", true), /df -h \/n\/nas$/);
});
