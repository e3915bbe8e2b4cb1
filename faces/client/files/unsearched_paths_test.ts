import assert from "node:assert/strict";
import type { Tree } from "../../../9p/mod.ts";
import { unsearchedPaths } from "./unsearched_paths.ts";

Deno.test("a walk leaves out the paths that the node names, and the first ones on an older node", async () => {
  async function skipped(mounts?: readonly object[]): Promise<string[]> {
    const readText = () =>
      mounts ? Promise.resolve(JSON.stringify(mounts)) : Promise.reject(new Error("denied"));
    const paths = await unsearchedPaths({ readText } as unknown as Tree, ["/proc"]);
    return ["/data", "/log", "/new", "/proc"].filter((path) => paths.includes(path));
  }
  const today = [{ path: "/data", openTo: ["translators"] }, { path: "/new", openTo: [] }];
  assert.deepEqual(await skipped(today), ["/log", "/new"]);
  assert.deepEqual(await skipped([{ path: "/log" }, { path: "/proc" }]), ["/log"]);
  assert.deepEqual(await skipped(), ["/log", "/proc"]);
});
