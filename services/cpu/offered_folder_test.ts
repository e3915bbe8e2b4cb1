import assert from "node:assert/strict";
import { Client, O, S, Tree } from "../../9p/mod.ts";
import { duplexPair } from "../../lib/io/duplex_pair.ts";
import { FileServers } from "../../node/mounts/mod.ts";
import { parseConfig } from "../../node/config/mod.ts";
import { loadUsers } from "../../node/users/mod.ts";
import type { CpuHost } from "./cpu_host.ts";
import { offeredFolder } from "./offered_folder.ts";
import { SERVICE_KEYS } from "../declared.ts";

Deno.test("offeredFolder: a client that is no honest kernel gains no rights on the caller's machine, and locks hold there", async () => {
  await using stack = new AsyncDisposableStack();
  const top = await Deno.makeTempDir();
  stack.defer(() => Deno.remove(top, { recursive: true }));
  for (const name of ["home", "work"]) Deno.mkdirSync(`${top}/${name}`);
  for (const name of ["beside", "work/file", "work/setuid"]) Deno.writeTextFileSync(`${top}/${name}`, "text");
  Deno.chmodSync(`${top}/work/setuid`, 0o4755);
  const users = loadUsers(parseConfig("", "lux9.yaml", SERVICE_KEYS));
  const servers = stack.adopt(new FileServers(users), (all) => all.closeAll());
  const owned = { uid: users.owner.name, gid: [...users.owner.groups][0] };
  const call = { user: users.owner, signal: new AbortController().signal };
  const host = { node: { home: `${top}/home`, users, servers, owned, call } } as CpuHost;

  async function offered(path: string, write: boolean, inode = Deno.statSync(path).ino!): Promise<Tree> {
    const served = stack.adopt(await offeredFolder(host, { path, write, inode }), (one) => one.close!());
    const [ours, theirs] = duplexPair();
    served.serve(theirs);
    return await Tree.attach(stack.use(await Client.start(ours)));
  }

  await assert.rejects(offered(top, false), /overlaps the node's data directory/);
  await assert.rejects(offered(`${top}/work`, false, 1), /another folder/);

  const tree = await offered(`${top}/work`, true);
  await tree.writeFile("/files/new", "made");
  await tree.symlink(`${top}/beside`, "/files/link");
  for (const path of ["/files/../beside", "/files/link"]) {
    await assert.rejects(tree.readFile(path), { code: "ENOENT" });
  }
  await assert.rejects(tree.setattr("/files/new", { mode: 0o4755 }), { code: "EPERM" });
  await assert.rejects(tree.create("/files/other", 0o2755, O.WRONLY), { code: "EPERM" });
  await assert.rejects(tree.make("/files/device", { mode: S.IFCHR | 0o666, rdev: 259 }), { code: "EPERM" });
  await assert.rejects(tree.open("/files/setuid", O.WRONLY), { code: "EPERM" });
  await assert.rejects(tree.remove("/files"));
  await tree.setattr("/files/new", { uid: "uid:4321" });
  assert.equal(Deno.statSync(`${top}/work/new`).uid, Deno.uid());

  // Another job has a tree of its own, so only the kernel can keep the two apart.
  const files = [tree, await offered(`${top}/work`, true)].map((one) => one.open("/files/file", O.RDWR));
  const [first, second] = await Promise.all(files);
  const range = { type: "write", start: 10, length: 5, procId: 1, clientId: "" } as const;
  for (const procId of [1, 2]) assert.ok(await first.lock({ ...range, type: "read", procId }));
  await first.lock({ ...range, type: "unlock", start: 0, length: 0 });
  assert.equal(await second.lock(range), false, "the other process of the first job still reads");
  assert.partialDeepStrictEqual(await second.getlock(range), { type: "read", start: 10, length: 5 });
  assert.ok(await second.lock({ ...range, start: 15 }));
  await first.close();
  assert.ok(await second.lock(range));
  using own = Deno.openSync(`${top}/work/file`);
  const flock = { ...range, start: 0, length: 0, clientId: "flock 7" };
  own.lockSync(true);
  assert.equal(await second.lock(flock), false);
  own.unlockSync();
  assert.ok(await second.lock(flock));

  const readOnly = await offered(`${top}/work`, false);
  assert.equal(await readOnly.readText("/files/new"), "made");
  await assert.rejects(readOnly.open("/files/file", O.RDONLY | O.TRUNC), { code: "EROFS" });
  await assert.rejects(readOnly.remove("/files/file"), { code: "EROFS" });
  await assert.rejects(readOnly.rename("/files/file", "/files/moved"), { code: "EROFS" });
  await assert.rejects(readOnly.mkdir("/files/dir"), { code: "EROFS" });
});
