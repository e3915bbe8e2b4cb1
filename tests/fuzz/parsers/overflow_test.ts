/** Bounds that refuse nothing, and so must not change an answer in silence. */
import assert from "node:assert/strict";
import type { Tree } from "../../../9p/client_only.ts";
import { aliasesOf } from "../../../cli/translators/outputs/aliases.ts";
import { DotFiles } from "../../../translators/compute/search/dot_files.ts";

Deno.test("aliasesOf finds each of many binds, and ends at a bind of a folder into itself", async () => {
  const mounts = Array.from(
    { length: 40 },
    (_, i) => ({ path: `/b${i}`, members: [{ label: `/data/${i}` }] }),
  );
  mounts.unshift({ path: "/data/self", members: [{ label: "/data" }] });
  const tree = { readText: () => Promise.resolve(JSON.stringify(mounts)) } as unknown as Tree;
  const found = (await aliasesOf(tree, "/data")).map(({ path }) => path);
  assert.deepEqual(mounts.filter(({ path }) => !found.includes(path)), []);
});

Deno.test("a recipe that passes over too many dot files to check them says so", () => {
  const files = new DotFiles(undefined);
  const notes = () => files.notes("site.fn", (path) => path.endsWith(".htaccess")).join();
  for (let i = 0; i < 2000; i++) files.add(`${i % 1000}/.htaccess`);
  assert.equal(notes(), "");
  files.add(".well-known");
  assert.match(notes(), /only the first 1000/);
});
