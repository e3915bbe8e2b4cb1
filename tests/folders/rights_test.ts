/** A version that arrives in a synced folder gives nobody more access than the file that it replaces. */
import assert from "node:assert/strict";
import { Disk } from "../../services/folders/sync/disk/disk.ts";
import { KeptRights } from "../../services/folders/sync/rights/kept_rights.ts";
import { mustRun, which } from "../interop/command.ts";
import { FolderNode, settle } from "./synced_folder.ts";

const ignore = Deno.uid() !== 0 || which("setfacl") === undefined;

function rightsOf(path: string): string {
  const { uid, gid, mode } = Deno.statSync(path);
  return `${uid}:${gid} ${(mode! & 0o7777).toString(8)}`;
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

  await step("without root, the group stays, or else loses its access and is reported", () => {
    const { folder } = lab.folder();
    Deno.chmodSync(folder, 0o777);
    using disk = new Disk(folder);
    const kept = new KeptRights();
    // These change only this thread, which then lacks root's rights over files.
    const setId = { parameters: ["u32"], result: "i32" } as const;
    const libc = Deno.dlopen("libc.so.6", { setfsuid: setId, setfsgid: setId });
    try {
      libc.symbols.setfsuid(2001);
      for (const [name, gid] of [["member", 500], ["stranger", 600]] as const) {
        libc.symbols.setfsgid(100);
        using file = disk.create(name);
        libc.symbols.setfsgid(500);
        kept.apply(file, name, { uid: 2002, gid, xattrs: new Map() }, 0o660);
        assert.equal(kept.notice !== undefined, name === "stranger");
      }
    } finally {
      libc.symbols.setfsuid(0);
      libc.symbols.setfsgid(0);
      libc.close();
    }
    assert.deepEqual(["member", "stranger"].map((name) => rightsOf(`${folder}/${name}`)), [
      "2001:500 660",
      "2001:100 600",
    ]);
  });
});
