import assert from "node:assert/strict";
import type { Inode } from "../inodes.ts";
import { OutdatedPaths } from "./outdated_paths.ts";

const directory = (dir?: Inode) => ({ isDirectory: true, place: dir && { dir } }) as Inode;

Deno.test("OutdatedPaths: refuses each thread once below a moved directory", () => {
  const root = directory();
  const moved = directory(root);
  const file = { dentries: [{ dir: directory(moved) }] } as Inode;
  const paths = new OutdatedPaths();
  paths.moved(moved);
  for (const pid of [1, 2]) {
    paths.check(pid, directory(root));
    assert.throws(() => paths.check(pid, root, file), { code: "ESTALE" });
    paths.check(pid, root, file);
  }
});
