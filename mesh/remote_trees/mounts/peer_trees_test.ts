import assert from "node:assert/strict";
import { dial, type FileServer, NineError, O, S, Tree } from "../../../9p/mod.ts";
import { pause } from "../../../lib/async/pause.ts";
import { mem } from "../../../servers/mem/mod.ts";
import { assertTook, until } from "../../../tests/support/slowness.ts";
import { alpha, beta, call, owned, presence } from "./testing/nodes.ts";
import { FollowedChanges } from "../events/followed_changes.ts";
import { errno } from "../../../tests/support/errno.ts";
import { names } from "../../../tests/support/read_tree.ts";

Deno.test("a node's exports are at /n/NAME, belong to the owner, and are closed to other users", async () => {
  await using there = await alpha();
  await using here = await beta();
  const { owner, peers } = here;
  await peers.add({ key: "aa", name: "alpha", presence, connect: (signal) => dial(there.address, signal) });
  assert.deepEqual(await names(owner, "/n"), ["alpha"]);
  await owner.stat("/n/alpha");
  assert.ok(!peers.isConnected("aa"), "listing /n connects to nobody");
  assert.deepEqual(await names(owner, "/n/alpha"), ["data"]);
  await owner.writeFile("/n/alpha/data/file", "text", 0o600);
  const { uid, mode } = await owner.stat("/n/alpha/data/file");
  assert.deepEqual([uid, mode], [(await owner.stat("/n")).uid, S.IFREG | 0o600]);
  await owner.setattr("/n/alpha/data/file", { uid });
  assert.deepEqual(await names(here.ann, "/n"), ["alpha"]);
  await assert.rejects(here.ann.stat("/n/alpha/data"), errno("EACCES"));
  await assert.rejects(here.ann.readFile("/n/alpha/data/file"), errno("EACCES"));

  await peers.add({ key: "aa", name: "renamed", presence, connect: (signal) => dial(there.address, signal) });
  assert.deepEqual(await names(owner, "/n"), ["renamed"]);
  assert.equal((await owner.readFile("/n/renamed/data/file")).byteLength, 4);
  peers.remove("aa");
  await assert.rejects(owner.stat("/n"), errno("ENOENT"));
});

Deno.test("a node that is away is listed, and nothing else waits for it", async () => {
  await using here = await beta();
  const { owner, peers, namespace } = here;
  await namespace.mount(mem(owned) as FileServer<object>, "/data", call, { label: "mem" });
  const never = (signal: AbortSignal) =>
    new Promise<never>((_, reject) => signal.addEventListener("abort", () => reject(signal.reason)));
  const away = () => Promise.reject(new NineError("EHOSTUNREACH", "no way there"));
  await peers.add({
    key: "aa",
    name: "alpha",
    presence: () => ({ isThere: false, sinceMs: 0 }),
    connect: never,
  });
  await peers.add({ key: "cc", name: "gamma", presence, connect: away });
  const start = performance.now();
  assert.deepEqual(await names(owner, "/n"), ["alpha", "gamma"]);
  for (const name of ["alpha", "gamma"]) assert.equal((await owner.stat(`/n/${name}`)).mode, S.IFDIR | 0o700);
  assertTook(performance.now() - start, 200, "looking at what is in /n");
  for (const name of ["alpha", "gamma"]) await assert.rejects(names(owner, `/n/${name}`), errno("ENOTCONN"));
  assert.deepEqual(await names(owner, "/data"), []);
  assertTook(performance.now() - start, 1000, "find /");
  await assert.rejects(owner.readFile("/n/gamma/data/file"), errno("ENOTCONN"));
  assertTook(performance.now() - start, 3000, "reading a file of a node that is away");

  let isThere = true;
  const connect = (signal: AbortSignal) => {
    setTimeout(() => (isThere = false, peers.giveUp("dd")));
    return never(signal);
  };
  await peers.add({ key: "dd", name: "delta", presence: () => ({ isThere, sinceMs: 0 }), connect });
  await assert.rejects(names(owner, "/n/delta"), errno("ENOTCONN"));
  assertTook(performance.now() - start, 6000, "waiting for a node that goes away meanwhile");
});

Deno.test("a tree's connection ends when idle, but not under an open file or a reader of events", async () => {
  const IDLE_MS = 20;
  await using there = await alpha();
  await using here = await beta(IDLE_MS);
  const { owner, peers, namespace, servers } = here;
  let dials = 0;
  await peers.add({
    key: "aa",
    name: "alpha",
    presence,
    connect: (signal) => (dials++, dial(there.address, signal)),
  });
  const rest = () => until("the connection has ended", () => !peers.isConnected("aa"));
  const staysConnected = async () => {
    const before = dials;
    // Outlasts the idle time, which must not end the connection.
    await pause(5 * IDLE_MS);
    assert.deepEqual([peers.isConnected("aa"), dials], [true, before]);
  };

  await owner.writeFile("/n/alpha/data/file", "text");
  const walked = await owner.walk("/n/alpha/data/file");
  await rest();
  assert.equal((await walked.getattr()).size, 4, "a fid outlives the connection");
  {
    await using file = await owner.open("/n/alpha/data/file", O.RDWR);
    await owner.remove("/n/alpha/data/file");
    await staysConnected();
    assert.equal(await file.read(0, new Uint8Array(10)), 4);
  }
  await rest();

  const paths: string[] = [];
  const unlisten = namespace.events.listen(({ path }) => paths.push(path));
  const followed = new FollowedChanges(namespace, call);
  followed.renew(servers.remotes);
  await using other = await Tree.dial(there.address);
  await until("alpha's changes are followed", async () => {
    await other.writeFile("/data/probe", "");
    return paths.includes("/n/alpha/data/probe");
  });
  await staysConnected();
  followed.close();
  unlisten();
  await rest();
});

Deno.test("a mount of lux9.yaml at /n/NAME stays, and is reported", async () => {
  await using here = await beta();
  const { peers, namespace, hidden, owner } = here;
  await namespace.mount(mem(owned) as FileServer<object>, "/n/alpha", call, { label: "tcp!desk!564" });
  await owner.writeFile("/n/alpha/own", "");
  const connect = () => Promise.reject(new NineError("EHOSTUNREACH", "no way there"));
  await peers.add({ key: "aa", name: "alpha", presence, connect });
  await peers.add({ key: "aa", name: "alpha", presence, connect });
  assert.deepEqual(hidden, ["alpha tcp!desk!564"], "once");
  assert.deepEqual(await names(owner, "/n/alpha"), ["own"]);
  peers.remove("aa");
  assert.deepEqual(await names(owner, "/n/alpha"), ["own"]);
  // A name that was given to another key leads there.
  await peers.add({ key: "bb", name: "gamma", presence, connect });
  await peers.add({ key: "cc", name: "gamma", presence, connect });
  assert.deepEqual(namespace.mounts().map(({ path, members }) => `${path} ${members[0].label}`), [
    "/n/alpha tcp!desk!564",
    "/n/gamma node:cc",
  ]);
});
