import assert from "node:assert/strict";
import { type Copy, meet, World } from "../testing/copies.ts";

/** Each saves `f` and leaves the old file, `old`, as `f~`, where the file `backup` was. */
const SAVES: Record<string, (copy: Copy, old: number, backup: number) => void> = {
  emacs(copy, old, backup) {
    copy.move(old, "f", "f~", backup);
    copy.writeNew("f", "new\n");
  },
  "perl -i~"(copy, old, backup) {
    const fresh = copy.writeNew("f.new", "new\n");
    copy.remove(backup, "f~");
    copy.ln("f", "f~");
    copy.move(fresh, "f.new", "f", old);
  },
};

for (const [program, save] of Object.entries(SAVES)) {
  Deno.test(`a write to the backup survives in one transaction with a save by ${program}`, () =>
    World.with(2, ([a, b]) => {
      const old = a.at("f");
      a.batch(() => {
        save(a, old, a.at("f~"));
        a.log("write", { ino: old, offset: 4, bytes: new TextEncoder().encode("more\n") });
        a.log("settle", { ino: old });
      });
      meet([a, b]);
      assert.deepEqual([b.read("f"), b.read("f~")], ["new\n", "old\nmore\n"]);
    }, (copy) => {
      copy.write("f", "old\n");
      copy.write("f~", "older\n");
    }));
}

Deno.test("a ref that git removes under its lock comes back under its own name after a concurrent write", () =>
  World.with(2, ([a, b]) => {
    a.writeNew("main.lock", "first");
    a.mv("main.lock", "main");
    meet([a, b]);
    a.writeNew("main.lock", "");
    for (const name of ["main", "main.lock"]) a.rm(name);
    b.write("main", "second");
    assert.deepEqual(meet([a, b]), ["main = second"]);
  }));
