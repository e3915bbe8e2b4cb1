/** What a copy keeps of its source, held against `cp`, and what a move does where something cannot be kept. */
import assert from "node:assert/strict";
import { lstatSync, lutimesSync } from "node:fs";
import { folders } from "./testing/folders.ts";
import { NineError } from "../../../os/mod.ts";
import { copyTree } from "./copy.ts";
import { moveTree } from "./move.ts";
import type { CopySide } from "./side.ts";

const isRoot = Deno.uid() === 0;

/** Files of all kinds; those that only root can make, where this is root. */
async function sample(folder: string): Promise<void> {
  const write = async (name: string, text: string, mode: number) => {
    await Deno.writeTextFile(`${folder}/${name}`, text);
    await Deno.chmod(`${folder}/${name}`, mode);
  };
  await Deno.mkdir(`${folder}/closed/sub`, { recursive: true });
  await write("plain", "plain", 0o640);
  await write("closed/read-only", "text", 0o444);
  await Deno.link(`${folder}/plain`, `${folder}/closed/same`);
  await Deno.symlink("nowhere", `${folder}/link`);
  using sparse = await Deno.create(`${folder}/sparse`);
  await sparse.seek(1 << 20, Deno.SeekMode.Start);
  await sparse.write(new Uint8Array([1]));
  await sparse.truncate(2 << 20);
  await write("setuid", "#!/bin/sh", 0o755);
  if (isRoot) {
    await Deno.chown(`${folder}/setuid`, 1234, 1234);
    await Deno.chown(`${folder}/closed`, 1234, 0);
  }
  await Deno.chmod(`${folder}/setuid`, 0o4755);
  for (const [i, name] of ["plain", "setuid", "sparse", "closed/sub"].entries()) {
    await Deno.utime(`${folder}/${name}`, 1e9 + i, 1.1e9 + i + 0.25);
  }
  lutimesSync(`${folder}/link`, 1e9, 1.2e9);
  // As with mv, only root moves files out of a read-only folder.
  await Deno.chmod(`${folder}/closed`, isRoot ? 0o555 : 0o750);
  await Deno.utime(`${folder}/closed`, 1e9, 1.3e9);
}

/** All that stat(2) tells of each file, and which are one. */
function shown(folder: string): string[] {
  const inodes = new Map<bigint, string>();
  const lines: string[] = [];
  const visit = (name: string) => {
    const stat = lstatSync(`${folder}${name}`, { bigint: true });
    const isOne = stat.nlink > 1n && !stat.isDirectory();
    const first = isOne ? inodes.get(stat.ino) ?? "first" : "";
    if (isOne && first === "first") inodes.set(stat.ino, name);
    const isSparse = stat.isFile() && stat.blocks * 512n < stat.size;
    const { mode, uid, gid, mtimeNs } = stat;
    lines.push([name, mode.toString(8), uid, gid, mtimeNs, first, isSparse].join(" "));
    if (stat.isDirectory()) {
      for (const one of [...Deno.readDirSync(`${folder}${name}`)].map(({ name }) => name).sort()) {
        visit(`${name}/${one}`);
      }
    }
  };
  visit("");
  return lines;
}

async function cleared(folder: string, name: string): Promise<void> {
  for (const one of ["closed", ""]) await Deno.chmod(`${folder}/${name}/${one}`, 0o755).catch(() => {});
}

Deno.test("a copy of everything is what cp -a makes, and a move leaves nothing behind", async () => {
  await using f = await folders();
  await Deno.mkdir(`${f.folder}/source`);
  await sample(`${f.folder}/source`);
  const expected = shown(`${f.folder}/source`);
  await new Deno.Command("cp", { args: ["-a", `${f.folder}/source`, `${f.folder}/gnu`] }).output();
  assert.deepEqual(shown(`${f.folder}/gnu`), expected);

  await copyTree(f.at("/top/source"), f.at("/sub/copy"), { preserve: "all" });
  assert.deepEqual(shown(`${f.folder}/sub/copy`), expected);
  assert.equal(await moveTree(f.at("/top/source"), f.at("/mem/moved")), true);
  assert.throws(() => Deno.lstatSync(`${f.folder}/source`));
  assert.equal(await moveTree(f.at("/mem/moved"), f.at("/top/back")), true);
  // Memory knows no holes.
  const whole = (lines: string[]) => lines.map((line) => line.replace(/ true$/, " false"));
  assert.deepEqual(whole(shown(`${f.folder}/back`)), whole(expected));
  for (const name of ["gnu", "sub/copy", "back"]) await cleared(f.folder, name);
});

Deno.test("a copy has the permissions that cp gives it, and nobody else's setuid", async () => {
  await using f = await folders();
  const umask = 0o027;
  const gnu = (source: string, target: string) =>
    new Deno.Command("sh", {
      args: ["-c", `umask 027; cp "$0" "$1"`, `${f.folder}/${source}`, `${f.folder}/${target}`],
    }).output();
  const mode = (name: string) => Deno.lstatSync(`${f.folder}/${name}`).mode! & 0o7777;
  for (const bits of [0o666, 0o4777, 0o2755, 0o600, 0o440]) {
    await Deno.writeTextFile(`${f.folder}/file`, "x");
    if (isRoot) await Deno.chown(`${f.folder}/file`, 1234, 1234);
    await Deno.chmod(`${f.folder}/file`, bits);
    await gnu("file", "expected");
    await copyTree(f.at("/top/file"), f.at("/sub/new"), { preserve: "mode", umask });
    assert.equal(mode("sub/new"), mode("expected"), bits.toString(8));
    // One that is there has its own already.
    for (const name of ["sub/new", "expected"]) await Deno.chmod(`${f.folder}/${name}`, 0o700);
    await gnu("file", "expected");
    await copyTree(f.at("/top/file"), f.at("/sub/new"), { preserve: "mode", umask });
    assert.equal(mode("sub/new"), mode("expected"), bits.toString(8));
    await copyTree(f.at("/top/file"), f.at("/mem/new"));
    assert.equal((await f.side.stat("/mem/new"))!.mode & 0o7777, bits & 0o777);
    for (const name of ["file", "sub/new", "expected"]) await Deno.remove(`${f.folder}/${name}`);
    await f.side.remove("/mem/new");
  }
});

Deno.test("extended attributes go along; without one the source of a move stays, and so does what changed meanwhile", async () => {
  await using f = await folders();
  for (const name of ["one", "two"]) await Deno.writeTextFile(`${f.folder}/${name}`, name);
  const value = new Uint8Array([0, 255, 61]);
  {
    await using file = await f.side.file("/top/one");
    await file.setXattr("user.k=v%", value);
  }
  assert.equal(await moveTree(f.at("/top/one"), f.at("/mem/one")), true);
  const xattrs = async (path: string) => {
    await using file = await f.side.file(path);
    return await file.xattrs();
  };
  assert.deepEqual(await xattrs("/mem/one"), new Map([["user.k=v%", value]]));

  /** The tree, where new files keep no attributes. */
  const poor: CopySide = {
    ...f.side,
    async create(path, mode) {
      const file = await f.side.create(path, mode);
      file.setXattr = () => Promise.reject(new NineError("EOPNOTSUPP", "None here"));
      return file;
    },
  };
  const lost: string[] = [];
  const options = { onLost: (path: string, what: string) => lost.push(`${path} ${what}`) };
  assert.equal(await moveTree(f.at("/mem/one"), { side: poor, path: "/top/one" }, options), false);
  assert.deepEqual(lost, ['/mem/one its attribute "user.k=v%"']);
  assert.equal((await f.side.stat("/mem/one"))?.size, 3);

  /** The tree, where somebody writes to a file that was just read. */
  const busy: CopySide = {
    ...f.side,
    async source(path, size) {
      const source = await f.side.source(path, size);
      await Deno.writeTextFile(`${f.folder}/two`, "newer", { append: true });
      return source;
    },
  };
  const stayed: string[] = [];
  const from = { side: busy, path: "/top/two" };
  assert.equal(await moveTree(from, f.at("/mem/two"), { onError: (path) => stayed.push(path) }), false);
  assert.deepEqual([stayed, f.text("two")], [["/top/two"], "twonewer"]);
});

Deno.test("a source that cannot be read leaves the old contents of its target", async () => {
  await using f = await folders();
  for (const name of ["from", "to"]) await Deno.writeTextFile(`${f.folder}/${name}`, name);
  const broken: CopySide = {
    ...f.side,
    source: () =>
      Promise.resolve({
        read: () => Promise.reject(new NineError("EIO", "Broken")),
        [Symbol.asyncDispose]: () => Promise.resolve(),
      }),
  };
  for (const preserve of ["mode", "all"] as const) {
    await assert.rejects(copyTree({ side: broken, path: "/top/from" }, f.at("/top/to"), { preserve }));
  }
  await assert.rejects(moveTree({ side: broken, path: "/top/from" }, f.at("/bound/to")));
  assert.equal(f.text("to") + f.text("from"), "tofrom");
  assert.deepEqual([...Deno.readDirSync(f.folder)].map(({ name }) => name).sort(), ["from", "sub", "to"]);
});
