import assert from "node:assert/strict";
import { type Entry, Principals, S } from "../../9p/mod.ts";
import { fails, Fixture, owner, run } from "./testing/fixture.ts";
import { host } from "./host.ts";
import type { Dentry } from "./dentry.ts";

/** What the machine says, with a character for each byte. Octal numbers in `command` are bytes: `$'gr\366'`. */
function shell(f: Fixture, command: string): string[] {
  const { stdout, success } = new Deno.Command("bash", { args: ["-c", command], cwd: f.served }).outputSync();
  assert.ok(success, command);
  return [...stdout].map((byte) => String.fromCharCode(byte)).join("").split("\n").filter((line) =>
    line !== ""
  );
}

Deno.test("names that are not UTF-8 are served as text, and lead back to their files", () => {
  using f = new Fixture();
  const names = () => {
    const handle = f.open(f.root, 0);
    const entries = f.server.list(f.root, handle, 0, 100, true, owner) as Entry[];
    f.close(f.root, handle);
    return entries.map(({ name }) => name).sort();
  };
  shell(
    f,
    `mkdir $'d\\351j\\340' && echo old > $'d\\351j\\340/gr\\366\\337e.txt' && ln -s $'d\\351j\\340/gr\\366\\337e.txt' link`,
  );
  assert.deepEqual(names(), ["d\\xe9j\\xe0", "link"]);
  const file = f.walk("d\\xe9j\\xe0/gr\\xf6\\xdfe.txt");
  assert.equal(f.read(file), "old\n");
  assert.equal(f.server.readlink(f.walk("link"), owner), "d\\xe9j\\xe0/gr\\xf6\\xdfe.txt");

  // What is made under such a name has it on the machine.
  f.drop(f.create(f.root, "\\xff", "new"));
  f.drop(f.mkdir(f.root, "dir\\xfe"));
  const link = { mode: S.IFLNK | 0o777, uid: owner.user.name, target: "dir\\xfe/\\xff" };
  f.server.make(f.root, "link\\xfd", link, owner);
  f.server.rename(file, f.walk("dir\\xfe"), "moved\\xfc", false, owner);
  f.server.link(file, f.root, "second\\xfb", owner);
  assert.deepEqual(shell(f, "find . -type f | sort; readlink link?"), [
    "./dir\xfe/moved\xfc",
    "./second\xfb",
    "./\xff",
    "dir\xfe/\xff",
  ]);

  f.server.setxattr(file, "user.\\xf6", new Uint8Array([1, 255]), 0, owner);
  assert.deepEqual(f.server.listxattr(file, owner), ["user.\\xf6"]);
  assert.deepEqual(f.server.getxattr(file, "user.\\xf6", owner), new Uint8Array([1, 255]));
  fails("ENODATA", () => f.server.getxattr(file, "user.\\xf7", owner));

  for (const name of ["\\xff", "second\\xfb", "link\\xfd", "link"]) f.server.remove(f.walk(name), owner);
  assert.deepEqual(names(), ["d\\xe9j\\xe0", "dir\\xfe"]);
});

Deno.test("a real name that looks like a written one keeps a name of its own", () => {
  using f = new Fixture();
  shell(f, `echo text > 'a\\xff' && echo byte > $'a\\377' && echo unit > 'J\\xc3\\xbcrg.mount'`);
  assert.equal(f.read(f.walk("a\\xff")), "byte\n");
  assert.equal(f.read(f.walk("a\\x5cxff")), "text\n");
  assert.equal(f.read(f.walk("J\\xc3\\xbcrg.mount")), "unit\n");
  const handle = f.open(f.root, 0);
  const entries = f.server.list(f.root, handle, 0, 100, false, owner) as Entry[];
  assert.deepEqual(entries.map(({ name }) => name).sort(), ["J\\xc3\\xbcrg.mount", "a\\x5cxff", "a\\xff"]);
  f.close(f.root, handle);
});

Deno.test("a folder whose own name is not UTF-8 is served by its text", () => {
  const folder = Deno.makeTempDirSync({ prefix: "lux9_host_" });
  try {
    assert.equal(run("bash", "-c", `mkdir "$0"/$'\\366' && echo in > "$0"/$'\\366/file'`, folder).code, 0);
    using server = host(`${folder}/\\xf6`, { principals: new Principals() });
    assert.ok((server.walk(server.attach("", owner) as Dentry, "file", owner) as Dentry).inode.isRegular);
  } finally {
    run("rm", "-r", folder);
  }
});
