import assert from "node:assert/strict";
import { replaceFile, replaceFileSync } from "./mod.ts";

const namesIn = (folder: string) => [...Deno.readDirSync(folder)].map(({ name }) => name).sort();
const modeOf = (path: string) => Deno.statSync(path).mode! & 0o777;

for (const replace of [replaceFile, replaceFileSync]) {
  const test = (name: string, body: (folder: string) => Promise<void>) => {
    Deno.test(`${replace.name} ${name}`, async () => {
      const folder = Deno.makeTempDirSync();
      await body(folder).finally(() => Deno.removeSync(folder, { recursive: true }));
    });
  };

  test("makes a private file, and keeps owner and mode of an old one", async (folder) => {
    const path = `${folder}/a/b/file`;
    await replace(path, "one");
    assert.deepEqual([path, `${folder}/a/b`, `${folder}/a`].map(modeOf), [0o600, 0o700, 0o700]);
    Deno.chmodSync(path, 0o664);
    if (Deno.uid() === 0) Deno.chownSync(path, 1234, 5678);
    const before = Deno.statSync(path);
    await replace(path, new Uint8Array([50]));
    const { uid, gid, mode } = Deno.statSync(path);
    assert.deepEqual([uid, gid, mode], [before.uid, before.gid, before.mode]);
    assert.deepEqual([Deno.readTextFileSync(path), namesIn(`${folder}/a/b`)], ["2", ["file"]]);
  });

  test("follows symbolic links, also to a missing file", async (folder) => {
    Deno.mkdirSync(`${folder}/git/home`, { recursive: true });
    Deno.symlinkSync("git/home", `${folder}/home`);
    Deno.symlinkSync("../real", `${folder}/home/link`);
    for (const text of ["one", "two"]) {
      await replace(`${folder}/home/link`, text);
      assert.equal(Deno.readTextFileSync(`${folder}/git/real`), text);
    }
    assert.equal(Deno.readLinkSync(`${folder}/home/link`), "../real");
    Deno.symlinkSync("loop", `${folder}/loop`);
    await assert.rejects(async () => await replace(`${folder}/loop`, ""), { code: "ELOOP" });
    await assert.rejects(async () => await replace(`${folder}/home`, ""), { code: "EISDIR" });
  });

  test("syncs the file before the rename and the folder after it; a full disk changes nothing", async (folder) => {
    const path = `${folder}/file`;
    Deno.writeTextFileSync(path, "old");
    const { prototype } = Deno.FsFile;
    const { sync, syncSync, writeSync } = prototype;
    const full = () => {
      throw Object.assign(new Error("No space left on device"), { code: "ENOSPC" });
    };
    try {
      for (const failing of [{ writeSync: full }, { writeSync, sync: full, syncSync: full }]) {
        Object.assign(prototype, failing);
        await assert.rejects(async () => await replace(path, "new"), {
          code: "ENOSPC",
          message: /file cannot be/,
        });
        assert.deepEqual([Deno.readTextFileSync(path), namesIn(folder)], ["old", ["file"]]);
      }
      const synced: string[] = [];
      const record = function (this: Deno.FsFile) {
        synced.push(`${this.statSync().isFile ? "file" : "folder"}: ${Deno.readTextFileSync(path)}`);
      };
      Object.assign(prototype, { sync: record, syncSync: record });
      await replace(path, "new");
      assert.deepEqual(synced, ["file: old", "folder: new"]);
    } finally {
      Object.assign(prototype, { sync, syncSync, writeSync });
    }
  });
}
