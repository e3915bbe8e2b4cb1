import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { inFolder } from "../../../../tests/support/lux9_command.ts";
import { partName } from "../part_name.ts";
import { releaseFolder } from "./held_folder.ts";
import { PartFile } from "./part_file.ts";

const RIGHTS = { uid: Deno.uid(), gid: Deno.gid(), mode: 0o644, sec: 1, nsec: 0 };
const restoring = (act) => inFolder(act).finally(releaseFolder);

Deno.test("a restored file is private until it is finished, and never replaces a file that has its name", () =>
  restoring((folder) => {
    const target = `${folder}/file`;
    using part = PartFile.create(target);
    assert.equal(Deno.statSync(partName(target)).mode & 0o777, 0o600);
    assert.throws(() => PartFile.create(target), { code: "EEXIST" });
    Deno.writeTextFileSync(target, "the user's");
    assert.ok(!part.finish(RIGHTS));
    assert.equal(Deno.readTextFileSync(target), "the user's");
  }));

Deno.test("a restore does not write to a file that has taken the place of its part", () =>
  restoring((folder) => {
    const target = `${folder}/file`;
    using part = PartFile.create(target);
    Deno.writeTextFileSync(`${folder}/other`, "");
    Deno.renameSync(`${folder}/other`, partName(target));
    assert.throws(() => PartFile.open(target, part.inode), { code: "ESTALE" });
  }));

Deno.test("an interrupted restore goes on only with a private regular part that has no second name", () =>
  restoring((folder) => {
    const other = `${folder}/other`;
    Deno.writeTextFileSync(other, "kept", { mode: 0o600 });
    const rows = [
      ["own", (path) => Deno.writeTextFileSync(path, "", { mode: 0o600 })],
      ["symlink", (path) => Deno.symlinkSync(other, path)],
      ["hard link", (path) => Deno.linkSync(other, path)],
      ["other mode", (path) => Deno.writeTextFileSync(path, "", { mode: 0o700 })],
    ];
    for (const [name, make] of rows) {
      const target = `${folder}/${name}`;
      make(partName(target));
      using part = PartFile.left(target);
      assert.deepEqual(
        [part !== undefined, existsSync(partName(target))],
        [name === "own", name === "own"],
        name,
      );
    }
    assert.equal(Deno.readTextFileSync(other), "kept");
  }));

Deno.test("a restore writes through no symbolic link on the way to its folder", () =>
  restoring((folder) => {
    Deno.mkdirSync(`${folder}/real/below`, { recursive: true });
    Deno.symlinkSync("real", `${folder}/link`);
    for (const path of ["link/file", "link/below/file"]) {
      assert.throws(() => PartFile.create(`${folder}/${path}`), { code: "ENOTDIR" });
    }
  }));
