import assert from "node:assert/strict";
import { O } from "../../../9p/mod.ts";
import { call, type Dentry, mkdir, now, put, type Server, walk, withVolume } from "../testing/fixture.ts";
import { volume } from "../mod.ts";

const NAMES = Array.from({ length: 30 }, (_, i) => `f${i}`);

/**
 * Lists a directory that was just filled, and so is wholly in memory. `change` runs after the first ten
 * names.
 */
async function listedAround(change: (server: Server, dir: Dentry, root: Dentry) => void): Promise<string[]> {
  const seen: string[] = [];
  await withVolume(async (_server, _root, store) => {
    const server = volume(store, { placesMax: 40 });
    const root = now(server.attach("", call));
    const dir = mkdir(server, root, "dir");
    server.hold(dir);
    for (const name of NAMES) put(server, dir, name, "");
    await store.caughtUp();
    const handle = now(server.open(dir, O.RDONLY, call));
    for (let cookie = 0;;) {
      const page = now(server.list(dir, handle, cookie, 10, false, call));
      if (page.length === 0) break;
      seen.push(...page.map(({ name }) => name));
      if (cookie === 0) change(server, dir, root);
      await store.caughtUp();
      cookie = Number(page.at(-1)!.cookie);
    }
  });
  return seen;
}

const without = (name: string) => NAMES.filter((other) => other !== name);

Deno.test("a listing from memory reflects changes to the names that it has not reached yet", async () => {
  const at = (server: Server, dir: Dentry) => walk(server, dir, "f15");
  assert.deepEqual(await listedAround((server, dir) => server.remove(at(server, dir), call)), without("f15"));
  assert.deepEqual(
    await listedAround((server, dir, root) => server.rename(at(server, dir), root, "f15", false, call)),
    without("f15"),
  );
  assert.deepEqual(
    await listedAround((server, dir) => server.rename(at(server, dir), dir, "last", false, call)),
    [...without("f15"), "last"],
  );
});

Deno.test("a listing from memory continues in the index when its names are evicted", async () => {
  const crowd = (server: Server, _dir: Dentry, root: Dentry) => {
    for (let i = 0; i < 100; i++) put(server, root, `other ${i}`, "");
  };
  assert.deepEqual(await listedAround(crowd), NAMES);
});
