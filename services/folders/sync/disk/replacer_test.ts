import assert from "node:assert/strict";
import { RENAME_EXCHANGE } from "../../../../os/libc/mod.ts";
import { NineError } from "../../../../os/mod.ts";
import { authorOf } from "../../../../state/tree/mod.ts";
import { filesIn, plain } from "../../../../tests/folders/synced_folder.ts";
import { inFolder } from "../../../../tests/support/lux9_command.ts";
import { Disk } from "./disk.ts";
import { Replacer } from "./replacer.ts";

class Crash extends Error {}

/** Runs `before` ahead of each rename and removal. */
class SteppedDisk extends Disk {
  before = () => {};
  hasFlags = true;

  override rename(from: string, path: string, flags: number): void {
    if (flags !== 0 && !this.hasFlags) throw new NineError("EINVAL", "No flags");
    this.before();
    super.rename(from, path, flags);
  }

  override remove(path: string, isDirectory?: boolean): void {
    this.before();
    super.remove(path, isDirectory);
  }
}

function newReplacer(root: string): Replacer {
  return Object.assign(new Replacer("test", root), { author: authorOf(new Uint8Array(8).fill(7)) });
}

/** Replaces or removes `f`, and returns the files after a restart. Undefined if there are fewer steps than `step`. */
function interfered(
  { removes = false, hasFlags = true, crashAt = -1 },
  step: number,
  interfere: (file: string) => void | (() => void),
): Record<string, string> | undefined {
  const root = Deno.makeTempDirSync();
  try {
    using disk = Object.assign(new SteppedDisk(root), { hasFlags });
    Deno.writeTextFileSync(`${root}/f`, "old");
    Deno.utimeSync(`${root}/f`, 1000, 1000);
    const replacer = newReplacer(root);
    const old = disk.stat("f")!;
    const staged = replacer.stage("f");
    Deno.writeTextFileSync(`${root}/${staged}`, "incoming");
    let steps = 0;
    let later: void | (() => void) = undefined;
    disk.before = () => {
      if (steps++ === step) later = interfere(`${root}/f`);
      if (crashAt >= 0 && steps > crashAt) throw new Crash();
    };
    try {
      if (removes) replacer.remove(disk, "f", old);
      else replacer.place(disk, staged, disk.stat(staged)!, "f", old);
    } catch (thrown) {
      if (!(thrown instanceof Crash || thrown instanceof NineError)) throw thrown;
    }
    (later as (() => void) | undefined)?.();
    replacer.close();
    disk.before = () => {};
    const next = newReplacer(root);
    for (const name of disk.list("")) next.recover(disk, name);
    next.close();
    return steps > step ? filesIn(root) : undefined;
  } finally {
    Deno.removeSync(root, { recursive: true });
  }
}

const EDITS: Record<string, (file: string) => void | (() => void)> = {
  "a write in place": (file) => Deno.writeTextFileSync(file, "edit"),
  "a save by rename": (file) => {
    Deno.writeTextFileSync(`${file}.tmp`, "edit");
    Deno.renameSync(`${file}.tmp`, file);
  },
  "an open that writes later": (file) => {
    const open = Deno.openSync(file, { write: true, create: true });
    return () => {
      open.truncateSync();
      open.writeSync(new TextEncoder().encode("edit"));
      open.close();
    };
  },
};

for (const [name, edit] of Object.entries(EDITS)) {
  Deno.test(`${name} survives at every step of a replacement or removal, and a crash at every later one`, () => {
    let cases = 0;
    for (const how of [{}, { removes: true }, { hasFlags: false }, { hasFlags: false, removes: true }]) {
      for (let step = 0; step < 8; step++) {
        for (const crashAt of [-1, step, step + 1, step + 2, step + 3]) {
          const files = interfered({ ...how, crashAt }, step, edit);
          if (files === undefined) continue;
          const about = JSON.stringify({ how, step, crashAt, files });
          assert.ok(Object.values(files).includes("edit"), about);
          assert.ok(Object.keys(plain(files)).every((name) => name === "f" || name === "f.conflict"), about);
          cases++;
        }
      }
    }
    assert.ok(cases > 40);
  });
}

Deno.test("a crash at any step leaves the old or the new file under its name, and nothing else", () => {
  for (const hasFlags of [true, false]) {
    for (let step = 0; step < 8; step++) {
      const files = interfered({ crashAt: step, hasFlags }, step, () => {});
      // Without an exchange the name may be missing. The tree's file has changed, so the engine fetches it.
      if (!hasFlags && JSON.stringify(files) === "{}") continue;
      if (files) assert.match(JSON.stringify(files), /^\{"f":"(old|incoming)"\}$/, `step ${step}`);
    }
  }
});

Deno.test("a write to a file that was just removed becomes a conflict file", () => {
  const root = Deno.makeTempDirSync();
  using disk = new Disk(root);
  Deno.writeTextFileSync(`${root}/f`, "old");
  // An open for writing whose lookup came before the removal.
  using looked = disk.open("f");
  const replacer = newReplacer(root);
  replacer.remove(disk, "f", disk.stat("f")!);
  assert.deepEqual(filesIn(root), {});
  Deno.writeTextFileSync(`/proc/self/fd/${looked.fd}`, "late edit");
  replacer.close();
  assert.deepEqual(plain(filesIn(root)), { "f.conflict": "late edit" });
  Deno.removeSync(root, { recursive: true });
});

Deno.test("a removal that sets the file's time, as on FAT, is no write", () => {
  const root = Deno.makeTempDirSync();
  using disk = new class extends Disk {
    override remove(path: string): void {
      Deno.utimeSync(`${root}/${path}`, 1000, 1000);
      super.remove(path);
    }
  }(root);
  Deno.writeTextFileSync(`${root}/f`, "old");
  const replacer = newReplacer(root);
  replacer.remove(disk, "f", disk.stat("f")!);
  replacer.close();
  assert.deepEqual(filesIn(root), {});
  Deno.removeSync(root);
});

Deno.test("no path leads through a symlink", () => {
  const root = Deno.makeTempDirSync();
  Deno.mkdirSync(`${root}/folder`);
  Deno.mkdirSync(`${root}/outside`);
  Deno.symlinkSync("../outside", `${root}/folder/link`);
  Deno.symlinkSync("../outside/new", `${root}/folder/dangling`);
  using disk = new Disk(`${root}/folder`);
  for (const path of ["link/new", "dangling", "../outside/new"]) {
    assert.throws(() => disk.create(path), NineError);
  }
  assert.throws(() => disk.rename("dangling", "link/new", RENAME_EXCHANGE), NineError);
  assert.deepEqual([...Deno.readDirSync(`${root}/outside`)], []);
  Deno.removeSync(root, { recursive: true });
});

Deno.test("a file that was rewritten with its old size and time is neither replaced nor removed", () =>
  inFolder((root) => {
    using disk = new Disk(root);
    using stack = new DisposableStack();
    const replacer = stack.adopt(newReplacer(root), (replacer) => replacer.close());
    const write = (text: string) => {
      Deno.writeTextFileSync(`${root}/f`, text);
      Deno.utimeSync(`${root}/f`, 1000, 1000);
      return disk.stat("f")!;
    };
    const old = write("old");
    // The clock of the file system has to tick.
    while (write("new").stamp === old.stamp);
    const staged = replacer.stage("f");
    Deno.writeTextFileSync(`${root}/${staged}`, "incoming");
    assert.throws(() => replacer.place(disk, staged, disk.stat(staged)!, "f", old), /keeps changing/);
    assert.throws(() => replacer.remove(disk, "f", old), /keeps changing/);
    assert.equal(Deno.readTextFileSync(`${root}/f`), "new");
    return Promise.resolve();
  }));
