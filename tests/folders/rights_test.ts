/** A version that arrives in a synced folder gives nobody more access than the file that it replaces. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { Disk } from "../../services/folders/sync/disk/disk.ts";
import { keepRights, KeptRights } from "../../services/folders/sync/rights/kept_rights.ts";
import { readRights } from "../../services/folders/sync/rights/mod.ts";
import { mustRun, run, which } from "../interop/command.ts";
import { FolderNode, settle, type SyncedFolder } from "./synced_folder.ts";

const ignore = Deno.uid() !== 0 || which("setfacl") === undefined;

function rightsOf(path: string): string {
  const { uid, gid, mode } = Deno.statSync(path);
  return `${uid}:${gid} ${(mode! & 0o7777).toString(8)}`;
}

function sh({ folder }: SyncedFolder, script: string) {
  return mustRun("sh", ["-ec", script], { cwd: folder });
}

Deno.test({ name: "rights in a synced folder (needs root and setfacl)", ignore }, async ({ step }) => {
  await using lab = await FolderNode.start();

  await step("a replaced file does not get its directory's default ACL", async () => {
    const f = lab.folder({ closed: "one", shared: "one" });
    await mustRun("sh", ["-ec", "chmod 640 *; setfacl -m u:2004:r shared; setfacl -dm u:2003:rw ."], {
      cwd: f.folder,
    });
    const acls = () => mustRun("getfacl", ["-n", "closed", "shared"], { cwd: f.folder });
    const before = await acls();
    await f.add();
    for (const name of ["closed", "shared"]) await f.put(name, "two");
    await f.has({ closed: "two", shared: "two" });
    assert.equal(await acls(), before);
  });

  await step("a chmod that arrives does not open what a chmod here has closed meanwhile", async () => {
    const f = lab.folder({ moded: "one", edited: "one" });
    const names = ["moded", "edited"];
    for (const name of names) Deno.chmodSync(f.at(name), 0o664);
    await f.add();
    const g = await lab.folder({}, f.path).add();
    await f.whilePaused(async () => {
      for (const name of names) Deno.chmodSync(g.at(name), 0o775);
      g.write("edited", "two");
      await g.order("wait");
      for (const name of names) Deno.chmodSync(f.at(name), 0o600);
    });
    await settle(f, g);
    await f.has({ moded: "one", edited: "two" });
    await settle(f, g);
    assert.deepEqual(
      [f, g].flatMap((one) => names.map((name) => rightsOf(one.at(name)))),
      Array(4).fill("0:0 711"),
    );
  });

  await step("both files of a conflict have the owner and group of the original", async () => {
    const f = lab.folder({ salaries: "one" });
    Deno.chmodSync(f.at("salaries"), 0o660);
    await f.add();
    const g = await lab.folder({}, f.path).add();
    for (const one of [f, g]) Deno.chownSync(one.at("salaries"), 2002, 500);
    await settle(f, g);
    await f.whilePaused(async () => {
      f.write("salaries", "mine");
      g.write("salaries", "theirs");
      await g.order("wait");
    });
    await settle(f, g);
    const all = [f, g].flatMap((one) => Object.keys(one.onDisk()).map((name) => rightsOf(one.at(name))));
    assert.deepEqual(all, Array(4).fill("2002:500 660"));
  });

  const modeInTree = async (f: SyncedFolder, name: string) =>
    ((await lab.node.client.stat(`${f.path}/${name}`)).mode & 0o777).toString(8);

  await step("an ACL's mask is not sent as the group's access, and stays on its own file", async () => {
    const f = lab.folder({ secret: "one", "dir/a": "one" });
    await sh(f, "chmod 600 secret; chmod 700 dir; setfacl -m u:2002:rw secret; setfacl -m u:2002:rwx dir");
    await f.add();
    const g = await lab.folder({}, f.path).add();
    const modes = () =>
      [f, g].map((one) => ["secret", "dir"].map((name) => rightsOf(one.at(name)).slice(4)).join());
    assert.deepEqual(modes(), ["660,770", "600,700"]);
    g.write("secret", "two");
    await settle(g, f);
    await sh(g, "chmod u+x secret");
    await settle(g, f);
    f.write("secret", "three");
    await settle(f, g);
    assert.deepEqual(modes(), ["760,770", "700,700"]);
    await sh(f, "setfacl -m g::r secret");
    await settle(f, g);
    assert.deepEqual(modes(), ["760,770", "740,700"]);
    await f.whilePaused(async () => {
      f.write("secret", "mine");
      g.write("secret", "theirs");
      await g.order("wait");
    });
    await settle(f, g);
    assert.deepEqual(modes(), ["760,770", "740,700"]);
    await sh(g, "chmod 600 secret");
    await settle(g, f);
    assert.deepEqual(modes(), ["600,770", "600,700"]);
  });

  await step("an inherited ACL changes no mode elsewhere, and a chmod still narrows it", async () => {
    const f = lab.folder({ a: "one", b: "one" });
    await sh(f, "chmod 640 a b");
    await f.add();
    const g = lab.folder({}, f.path);
    await sh(g, "setfacl -dm g::-,u:2002:rw .");
    await g.add();
    g.write("a", "two");
    await settle(g, f);
    assert.equal(await modeInTree(f, "a"), "640");
    await sh(f, "chmod 600 a");
    await sh(g, "chmod 600 b");
    await settle(f, g, f);
    assert.deepEqual([g.at("a"), f.at("b")].map(rightsOf), ["0:0 600", "0:0 600"]);
  });

  await step("a mask that an earlier release has sent is corrected at the next edit", async () => {
    const f = lab.folder({ a: "one" });
    await sh(f, "chmod 660 a");
    await f.add();
    // This leaves the bases that such a release has recorded.
    await f.whilePaused(async () => {
      await sh(f, "setfacl -m g::-,u:2002:rw a");
      await f.put("a", "two");
    });
    await settle(f);
    await f.has({ a: "two" });
    assert.deepEqual([rightsOf(f.at("a")), await modeInTree(f, "a")], ["0:0 660", "600"]);
  });

  const probe = lab.folder({ a: "" }).at("a");
  await step({
    name: "a chmod that is refused is a problem until it is made (needs chattr)",
    ignore: (await run("sh", ["-ec", 'chattr +i "$0"; chattr -i "$0"', probe])).code !== 0,
    async fn() {
      const f = await lab.folder({ a: "one", "dir/b": "one" }).add();
      // Root gets the same error for an immutable file as a user for somebody else's.
      await sh(f, "chattr +i a dir");
      try {
        await lab.node.client.setattr(`${f.path}/a`, { mode: 0o600 });
        await lab.node.client.setattr(`${f.path}/dir`, { mode: 0o700 });
        f.write("dir/b", "two");
        for (const verb of ["wait", "scan"]) {
          const { state, problems } = await f.order(verb);
          assert.deepEqual([state, problems.count], ["incomplete", 2]);
          assert.match(problems.first.find(({ path }) => path === "a")!.reason, /chmod 600/);
        }
        assert.equal((await f.inTree())["dir/b"], "two");
      } finally {
        await sh(f, "chattr -i a dir");
      }
      await sh(f, "chmod 600 a");
      assert.ok((await f.order("wait")).problems.first.every(({ path }) => path !== "a"));
      assert.equal((await f.order("scan")).problems.count, 0);
      assert.deepEqual([rightsOf(f.at("a")), rightsOf(f.at("dir"))], ["0:0 600", "0:0 700"]);
    },
  });

  await step(
    "without root, the owner keeps her access, and a lost group is reported until it is repaired",
    async () => {
      const f = lab.folder({ masked: "" });
      const { folder } = f;
      await sh(f, "setfacl -m g::rw,u:2003:rw,m::r masked; chmod o= masked");
      Deno.chmodSync(folder, 0o777);
      using disk = new Disk(folder);
      const kept = new KeptRights();
      const { xattrs } = readRights(disk, "masked");
      // These change only this thread, which then lacks root's rights over files.
      const setId = { parameters: ["u32"], result: "i32" } as const;
      const libc = Deno.dlopen("libc.so.6", { setfsuid: setId, setfsgid: setId });
      try {
        libc.symbols.setfsuid(2001);
        const cases = [["member", 500, 0o660], ["stranger", 600, 0o660], ["named", 500, 0o640]] as const;
        for (const [name, gid, mode] of cases) {
          libc.symbols.setfsgid(100);
          using file = disk.create(name);
          libc.symbols.setfsgid(500);
          const rights = { uid: 2002, gid, mode, xattrs: name === "named" ? xattrs : new Map() };
          assert.equal(keepRights(file, rights), name !== "stranger");
        }
      } finally {
        libc.symbols.setfsuid(0);
        libc.symbols.setfsgid(0);
        libc.close();
      }
      const acls = () =>
        execFileSync("getfacl", ["-nc", "member", "stranger", "named"], { cwd: folder, encoding: "utf8" });
      assert.deepEqual(acls().trim().split("\n\n").map((acl) => acl.replaceAll("\n", " ")), [
        "user::rw- user:2002:rw- group::rw- mask::rw- other::---",
        "user::rw- user:2002:rw- group::--- mask::rw- other::---",
        "user::rw- user:2002:rw- user:2003:r-- group::r-- mask::rw- other::---",
      ]);
      assert.deepEqual(["member", "stranger"].map((name) => rightsOf(f.at(name))), [
        "2001:500 660",
        "2001:100 660",
      ]);
      kept.noteNarrowed(disk, "stranger");
      kept.forgetRepaired(disk, false);
      assert.match(kept.notice!, /edit of stranger has/);
      Deno.chownSync(f.at("stranger"), 2002, 600);
      kept.forgetRepaired(disk, false);
      assert.equal(kept.notice, undefined);
    },
  );
});
