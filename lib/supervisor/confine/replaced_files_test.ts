import assert from "node:assert/strict";
import { existingRules } from "./paths.ts";
import { firstReplacedFile } from "./replaced_files.ts";
import { place } from "./testing/place.ts";

Deno.test("a file counts as replaced if it is another inode or is new, unless its folder is granted", async () => {
  using here = place();
  const [file, link, late] = ["file", "link", "late"].map((name) => `${here.root}/${name}`);
  await Deno.writeTextFile(file, "first");
  await Deno.symlink(file, link);
  // Like a Landlock rule, this keeps the inode's number from being used again.
  using _held = await Deno.open(file);
  const rules = await existingRules([link, late], "read");
  const replaced = (more = rules) => firstReplacedFile([link, late], more);

  await Deno.writeTextFile(file, "written in place");
  assert.equal(await replaced(), undefined);
  await Deno.writeTextFile(late, "new");
  assert.equal(await replaced(), late);
  await Deno.rename(late, file);
  assert.equal(await replaced(), link);
  assert.equal(await replaced(await existingRules([here.root], "read")), undefined);
  await Deno.remove(file);
  assert.equal(await replaced(), undefined);
});
