/** Each way in which the folder's disk code treats a failed system call. Most guard against taking an error for a missing file. */
import assert from "node:assert/strict";
import { RENAME_EXCHANGE, RENAME_NOREPLACE } from "../../../../os/libc/mod.ts";
import { failingCall } from "../../../../os/libc/testing/failing_call.ts";
import { type Errno, NineError } from "../../../../os/mod.ts";
import { authorOf } from "../../../../state/tree/mod.ts";
import { attempt, Disk } from "./disk.ts";
import { linkedDirectory } from "./linked_directory.ts";
import { hasLocalWriter } from "./local_writers.ts";
import { MountFinder } from "./mount_finder.ts";
import { prefetch } from "./prefetch.ts";
import { move, Replacer } from "./replacer.ts";
import { serialOf } from "./serial_number.ts";
import { Watches } from "./watches.ts";

type Code = keyof typeof Errno;
type Call = Parameters<typeof failingCall>[0];
type When = Parameters<typeof failingCall>[2];

/** Runs a test on a folder with the files `f` and `d/f`. */
function test(name: string, body: (disk: Disk, replacer: Replacer) => unknown): void {
  Deno.test(name, async () => {
    using stack = new DisposableStack();
    const root = stack.adopt(Deno.makeTempDirSync(), (path) => Deno.removeSync(path, { recursive: true }));
    Deno.mkdirSync(`${root}/d`);
    for (const path of ["f", "d/f"]) Deno.writeTextFileSync(`${root}/${path}`, "old");
    const replacer = stack.adopt(new Replacer("test", root), (replacer) => replacer.close());
    replacer.author = authorOf(new Uint8Array(8).fill(7));
    await body(stack.use(new Disk(root)), replacer);
  });
}

function during<T>(call: Call, code: Code, act: () => T, when?: When): T {
  using _failing = failingCall(call, code, when);
  return act();
}

/** Asserts that `act` throws the error of a failed call, or `expected` in its place. */
function fails(call: Call, code: Code, act: () => unknown, expected = code): void {
  assert.throws(() => during(call, code, act), { code: expected }, `${call} failed with ${code}`);
}

/** The texts of the files at the top of the folder, by name. */
function filesOf({ root }: Disk): Record<string, string> {
  const files = [...Deno.readDirSync(root)].filter(({ isFile }) => isFile);
  return Object.fromEntries(files.map(({ name }) => [name, Deno.readTextFileSync(`${root}/${name}`)]));
}

const hasFlags = (flags: number): When => (...args) => args.at(-1) === flags;
const isFirstCall = (): When => {
  let calls = 0;
  return () => calls++ === 0;
};

test("Disk: a folder that cannot be examined is not opened", ({ root }) => {
  for (const call of ["open", "fstatfs", "statx"] as const) fails(call, "EIO", () => new Disk(root));
});

test("Disk.stat, find and checkGone: only ENOENT means that a file is gone", (disk) => {
  assert.equal(disk.stat("missing"), undefined);
  assert.equal(disk.find("missing/f"), undefined);
  for (const code of ["EIO", "EACCES", "ENOMEM", "ENOTCONN"] as const) {
    fails("statx", code, () => disk.stat("f"));
    fails("statx", code, () => disk.find("f"));
    fails("statx", code, () => disk.checkGone("f", new Set()));
  }
});

test("Disk.directory: a directory that is gone or replaced has changed, and other errors stay errors", (disk) => {
  for (const code of ["ENOENT", "ENOTDIR", "ELOOP"] as const) {
    fails("openat", code, () => disk.directory("d"), "ESTALE");
  }
  fails("openat", "EACCES", () => disk.directory("d"));
  fails("statx", "EIO", () => disk.directory("d"));
});

test("Disk.list: a failed listing is not an empty one", (disk) => {
  fails("getdents64", "EIO", () => disk.list("d"));
  fails("getdents64", "ENOENT", () => disk.list("d"), "ESTALE");
  // On other file systems, each listing opens the directory again.
  Object.assign(disk, { keepsNames: false });
  fails("openat", "EMFILE", () => disk.list("d"));
});

test("Disk.readlink: a name that is no symlink any more has changed", (disk) => {
  assert.throws(() => disk.readlink("f"), { code: "ESTALE" });
  fails("readlinkat", "EIO", () => disk.readlink("f"));
});

test("Disk: a failed open or change of a name is an error", (disk) => {
  fails("openat", "EIO", () => disk.open("f"));
  fails("openat", "ENOSPC", () => disk.create("new"));
  fails("unlinkat", "EROFS", () => disk.remove("f"));
  disk.directory("d");
  fails("openat", "EMFILE", () => disk.rename("d/f", "new", 0));
  assert.equal(disk.linkOutside(`${disk.root}/missing`, "new"), false);
});

test("Disk.change: after EACCES alone, a read-only directory is writable for one more try", (disk) => {
  const modeOf = (path: string) => Deno.statSync(`${disk.root}/${path}`).mode! & 0o777;
  const removeAfter = (code: Code, path: string) => () =>
    during("unlinkat", code, () => disk.remove(path), isFirstCall());
  assert.throws(removeAfter("EACCES", "d/f"), { code: "EACCES" }, "The directory is writable");
  for (const path of ["d", "."]) Deno.chmodSync(`${disk.root}/${path}`, 0o555);
  try {
    assert.throws(removeAfter("EACCES", "f"), { code: "EACCES" }, "The folder's own mode stays");
    assert.throws(removeAfter("EPERM", "d/f"), { code: "EPERM" });
    assert.throws(() => during("fchmod", "EPERM", removeAfter("EACCES", "d/f")), { code: "EACCES" });
    assert.throws(removeAfter("EACCES", "d/missing"), { code: "ENOENT" });
    removeAfter("EACCES", "d/f")();
    assert.deepEqual([disk.stat("d/f"), modeOf("d")], [undefined, 0o555]);
  } finally {
    for (const path of ["d", "."]) Deno.chmodSync(`${disk.root}/${path}`, 0o755);
  }
});

test("Disk.sync: a file that is gone or unreadable is skipped, and other errors of its open are not", async (disk) => {
  for (const code of ["ENOENT", "ESTALE", "ELOOP", "ENXIO", "EACCES"] as const) {
    using _failing = failingCall("openat", code);
    await disk.sync(new Set(["f"]));
  }
  using _failing = failingCall("openat", "EMFILE");
  await assert.rejects(disk.sync(new Set(["f"])), { code: "EMFILE" });
});

test("Disk.sync: a failed sync is an error, unless directories cannot be synced there", async (disk) => {
  using _syncfs = failingCall("syncfsInThread", "EIO");
  const many = new Set(Array.from({ length: 100 }, (_, i) => `missing-${i}`));
  await assert.rejects(disk.sync(many), { code: "EIO" });
  using _fsync = failingCall("fsyncInThread", "EIO");
  await assert.rejects(disk.sync(new Set(["d"])), { code: "EIO" }, "Only the repeated call succeeds");
  for (const code of ["EINVAL", "EROFS"] as const) {
    using _repeated = failingCall("fsync", code);
    await disk.sync(new Set(["d"]));
    await assert.rejects(disk.sync(new Set(["f"])), { code: "EIO" });
  }
  using _repeated = failingCall("fsync", "EIO");
  await assert.rejects(disk.sync(new Set(["d"])), { code: "EIO" });
  Object.assign(disk, { isShared: true });
  await disk.sync(new Set(["d"]));
});

test("attempt: only errors of the disk are passed over", (disk) => {
  assert.equal(attempt(() => disk.open("missing")), undefined);
  assert.throws(() => attempt(() => JSON.parse("{")), SyntaxError);
});

test("LocalFile: a failed stat, read or write is an error, and a short file has changed", (disk) => {
  using file = disk.create("f", { mayExist: true });
  using copy = disk.create("copy");
  fails("statx", "EIO", () => file.stat());
  assert.throws(() => during("pread", "EIO", () => file.readBlock(0, 3), isFirstCall()), { code: "EIO" });
  assert.throws(() => file.readBlock(0, 4), { code: "ESTALE" });
  const write = () => copy.writeBlock(0, new Uint8Array(3));
  assert.throws(() => during("pwrite", "ENOSPC", write, isFirstCall()), { code: "ENOSPC" });
  fails("ftruncate", "EFBIG", () => copy.truncate(1));
  assert.equal(during("copy_file_range", "EXDEV", () => copy.copyFrom(file, 0, 3), isFirstCall()), false);
});

test("LocalFile.isOpenForWriting: only EAGAIN from a lease means that there is a writer", (disk) => {
  using file = disk.open("f");
  assert.equal(during("fcntl", "EAGAIN", () => file.isOpenForWriting()), true);
  assert.equal(during("fcntl", "EACCES", () => file.isOpenForWriting()), false);
});

test("LocalFile.syncedAttributes: attributes that cannot be read are not taken for removed", (disk) => {
  using file = disk.open("f");
  const read = () => file.syncedAttributes().xattrs;
  file.setAttributes({ xattrs: [["user.a", Uint8Array.of(1)]] });
  assert.deepEqual(during("flistxattr", "EOPNOTSUPP", read), []);
  fails("flistxattr", "EIO", read);
  assert.equal(read().length, 1, "The temporary folder must support extended attributes");
  assert.deepEqual(during("fgetxattr", "ENODATA", read), []);
  fails("fgetxattr", "EIO", read);
});

test("LocalFile.setAttributes: only EPERM is a refused mode", (disk) => {
  using file = disk.open("f");
  assert.equal(during("fchmod", "EPERM", () => file.setAttributes({ mode: 0o600 })), false);
  assert.equal(during("fchmod", "EOPNOTSUPP", () => file.setAttributes({ mode: 0o600 })), true);
});

test("hasLocalWriter: without descriptors to read /proc with, a file does not look closed", (disk) => {
  using file = disk.open("f");
  for (const name of ["readDirSync", "readTextFileSync"] as const) {
    const real = Deno[name];
    const failWith = (code: Code) =>
      Object.assign(Deno, {
        [name]() {
          throw new NineError(code, `${name} failed`);
        },
      });
    try {
      for (const code of ["EMFILE", "ENFILE"] as const) {
        failWith(code);
        assert.throws(() => hasLocalWriter(file.fd), { code });
      }
      failWith("EACCES");
      assert.equal(hasLocalWriter(file.fd), false);
    } finally {
      Object.assign(Deno, { [name]: real });
    }
  }
});

test("MountFinder.isMountPoint: only a name that is gone is known to be no mount", (disk) => {
  const fd = disk.directory("");
  const finder = new MountFinder(fd);
  // Only the names of mount points are looked up.
  assert.equal(finder.isMountPoint(fd, "proc"), false);
  fails("openat", "EMFILE", () => finder.isMountPoint(fd, "proc"));
});

test("linkedDirectory: a link that cannot be followed leads to no directory", (disk) => {
  const root = Deno.realPathSync(disk.root);
  disk.symlink("loop", "loop");
  const follow = (target: string) => linkedDirectory(root, target, new Set([`${root}/share`]));
  assert.deepEqual(["d", "share/x"].map(follow), [`${root}/d`, `${root}/share/x`]);
  assert.deepEqual(["missing", "f", "loop"].map(follow), [undefined, undefined, undefined]);
});

test("a failed prefetch, watch or search for a serial number is no error", async (disk) => {
  const names = Array.from({ length: 4 }, () => ({ path: "missing", folder: disk.stat("f") }));
  assert.doesNotThrow(() => prefetch(disk, names));
  assert.equal(serialOf(4095, 4095), undefined);
  const watches = new Watches();
  try {
    const add = () => watches.add({ noticed() {} }, disk.directory(""), "");
    assert.equal(during("inotify_add_watch", "ENOSPC", add), undefined);
  } finally {
    await watches.close();
  }
});

test("move: where renames take no flags, a taken name is still refused", (disk) => {
  Deno.writeTextFileSync(`${disk.root}/g`, "other");
  const moveAfter = (code: Code, from: string, to: string) => () =>
    during("renameat2", code, () => move(disk, from, to), hasFlags(RENAME_NOREPLACE));
  assert.throws(moveAfter("EIO", "f", "linked"), { code: "EIO" });
  assert.throws(moveAfter("EINVAL", "f", "g"), { code: "EEXIST" });
  moveAfter("EINVAL", "f", "linked")();
  during("linkat", "EPERM", moveAfter("EINVAL", "linked", "renamed"));
  assert.deepEqual(filesOf(disk), { g: "other", renamed: "old" });
});

/** Replaces `f` by a file with the text "incoming". */
function replace(disk: Disk, replacer: Replacer): void {
  const staged = replacer.stage("f");
  Deno.writeTextFileSync(`${disk.root}/${staged}`, "incoming");
  replacer.place(disk, staged, disk.stat(staged)!, "f", disk.stat("f"));
}

test("Replacer.place: only EINVAL makes it swap by three renames", (disk, replacer) => {
  const replaceAfter = (code: Code) => () =>
    during("renameat2", code, () => replace(disk, replacer), hasFlags(RENAME_EXCHANGE));
  assert.throws(replaceAfter("EIO"), { code: "EIO" });
  assert.deepEqual(filesOf(disk), { f: "old" });
  replaceAfter("EINVAL")();
  assert.deepEqual(filesOf(disk), { f: "incoming" });
});

test("Replacer.place: if the last of the three renames fails, the old file returns", (disk, replacer) => {
  const { rename } = disk;
  let hasFailed = false;
  disk.rename = (from, path, flags) => {
    if (flags === RENAME_EXCHANGE) throw new NineError("EINVAL", "No exchange");
    if (flags === RENAME_NOREPLACE && !hasFailed) {
      hasFailed = true;
      throw new NineError("EIO", "The disk failed");
    }
    rename.call(disk, from, path, flags);
  };
  assert.throws(() => replace(disk, replacer), { code: "EIO" });
  assert.deepEqual(filesOf(disk), { f: "old" });
});

test("Replacer.place: an old file that cannot be checked for writers stays", (disk, replacer) => {
  disk.isOpenForWriting = (path) => {
    if (path !== "f") throw new NineError("EMFILE", "Too many open files");
    return false;
  };
  assert.throws(() => replace(disk, replacer), { code: "ETXTBSY" });
  assert.deepEqual(filesOf(disk), { f: "old" });
});

test(
  "Replacer.remove: only on a full disk is a file removed in place, and only if it is unchanged",
  (disk, replacer) => {
    const remove = () => replacer.remove(disk, "f", disk.stat("f")!);
    fails("renameat2", "EIO", remove);
    const editMeanwhile = () => {
      Deno.writeTextFileSync(`${disk.root}/f`, "edited");
      return true;
    };
    assert.throws(() => during("renameat2", "ENOSPC", remove, editMeanwhile), { code: "ESTALE" });
    assert.deepEqual(filesOf(disk), { f: "edited" });
    during("renameat2", "ENOSPC", remove);
    assert.deepEqual(filesOf(disk), {});
  },
);

test(
  "Replacer.remove: an unreadable file is removed, but not one whose open fails otherwise",
  (disk, replacer) => {
    disk.isOpenForWriting = () => false;
    const remove = (path: string) => () => replacer.remove(disk, path, disk.stat(path)!);
    for (const code of ["EACCES", "ENOENT"] as const) {
      Deno.writeTextFileSync(`${disk.root}/g`, "other");
      during("openat", code, remove("g"));
    }
    fails("openat", "EMFILE", remove("f"));
    assert.deepEqual(Object.values(filesOf(disk)), ["old"]);
  },
);

test("Replacer: a temporary file that cannot be removed is left for later", (disk, replacer) => {
  const temporaries = [replacer.stage("f"), replacer.partialPath("f")];
  for (const path of temporaries) Deno.writeTextFileSync(`${disk.root}/${path}`, "part");
  replacer.partials.add(temporaries[1]);
  during("unlinkat", "EIO", () => {
    replacer.discard(disk, temporaries[0]);
    replacer.dropPartials(disk, () => []);
  });
  assert.deepEqual(Object.keys(filesOf(disk)).sort(), [...temporaries, "f"].sort());
});

test(
  "Replacer: a write to a removed file is rescued after a failed try, also if its directory is gone",
  (disk, replacer) => {
    {
      using file = disk.open("d/f");
      replacer.remove(disk, "d/f", file.entry);
      Deno.writeTextFileSync(`/proc/self/fd/${file.fd}`, "late edit");
    }
    disk.remove("d", true);
    let tries = 0;
    // So many removals make the replacer look at the oldest one without waiting.
    during("pwrite", "ENOSPC", () => {
      for (let count = 0; count < 300; count++) {
        Deno.writeTextFileSync(`${disk.root}/g`, "other");
        replacer.remove(disk, "g", disk.stat("g")!);
      }
    }, () => ++tries > 0);
    assert.ok(tries > 0);
    replacer.close();
    assert.deepEqual(Object.values(filesOf(disk)).sort(), ["late edit", "old"]);
  },
);
