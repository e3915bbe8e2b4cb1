import assert from "node:assert/strict";
import { join } from "node:path";
import { userFolder } from "../../node/users/mod.ts";
import { folderIn } from "./edits.ts";
import { FOLDERS } from "./settings.ts";

const ENTRY = { folder: join(userFolder()!, "team"), path: "/vol/team" };

Deno.test("a folder of lux9.yaml may begin with ~, and a path of the tree may not", () => {
  assert.deepEqual(FOLDERS.parse([{ ...ENTRY, folder: "~/team" }]), [ENTRY]);
  for (const folder of ["team", "~bob/team", "~/team/", "~/../team"]) {
    assert.throws(() => FOLDERS.parse([{ ...ENTRY, folder }]), /absolute path/);
  }
  assert.throws(() => FOLDERS.parse([{ ...ENTRY, path: "~/team" }]), /absolute path/);
});

Deno.test("an edit finds a folder that is written with ~, and keeps that spelling", () => {
  const text = "folders:\n  - folder: ~/team\n    path: /vol/team\n";
  assert.equal(folderIn(text, ENTRY.folder, { ...ENTRY, paused: true }), `${text}    paused: true\n`);
  assert.doesNotMatch(folderIn(text, ENTRY.folder, undefined), /team/);
});
