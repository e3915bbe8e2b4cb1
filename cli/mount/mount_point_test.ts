import assert from "node:assert/strict";
import { hiddenBy, neededWith, suggestedMountPoint } from "./mount_point.ts";

Deno.test("hiddenBy: a mount above the program or the home hides it, one beside or in it does not", async () => {
  const above = await Deno.makeTempDir({ prefix: "lux9-point-" });
  try {
    const home = `${above}/share/lux9`;
    const root = new URL("../..", import.meta.url).pathname.replace(/\/$/, "");
    const hides = (folder: string) => hiddenBy(folder, neededWith(home))?.what;
    assert.equal(hides(home), undefined, "there is no home yet");
    Deno.mkdirSync(`${home}/volumes`, { recursive: true });
    assert.equal(hides(root), "the program itself");
    assert.equal(hides("/"), "the program itself");
    assert.equal(hides(above), "the node's data directory");
    assert.equal(hides(home), "the node's data directory");
    assert.equal(hides(`${home}/mnt`), undefined);
    assert.equal(hides(`${above}/share/lux`), undefined);
    assert.equal(hides(`${root}-tree`), undefined);
  } finally {
    await Deno.remove(above, { recursive: true });
  }
});

Deno.test("suggestedMountPoint: not where something is, and not where the program is", async () => {
  const folder = await Deno.makeTempDir({ prefix: "lux9-point-" });
  try {
    const suggested = (path = "/nowhere") => suggestedMountPoint([{ path, what: "it" }], folder);
    assert.equal(suggested(), `${folder}/tree`);
    Deno.mkdirSync(`${folder}/tree`);
    assert.equal(suggested(), `${folder}/tree`, "an empty folder is as good");
    assert.equal(suggested(`${folder}/tree/lux9`), `${folder}/lux9-tree`);
    Deno.writeTextFileSync(`${folder}/tree/file`, "");
    Deno.writeTextFileSync(`${folder}/lux9-tree`, "");
    assert.equal(suggested(), `${folder}/lux9-tree2`);
    assert.equal(suggestedMountPoint([], `${folder}/lux9-tree`), "/mnt", "nothing can be in a file");
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
