import assert from "node:assert/strict";
import { Client, Engine, type FileServer, O, Principals, Service, Tree } from "../../9p/mod.ts";
import { duplexPair } from "../../lib/io/duplex_pair.ts";
import { kernelLocks } from "./kernel_locks.ts";
import { descriptorCount, Fixture, owner } from "./testing/fixture.ts";

const WRITE = { type: "write", start: 10, length: 5, procId: 1, clientId: "" } as const;
const READ = { ...WRITE, type: "read" } as const;
const UNLOCK = { ...WRITE, type: "unlock", start: 0, length: 0 } as const;

/** A served file, a client, and the locks of a program that has opened the file on the disk. */
async function start(stack: AsyncDisposableStack, name = "file") {
  const fixture = stack.use(new Fixture());
  Deno.writeTextFileSync(fixture.at(name), "text");
  const service = new Service(new Engine(fixture.server as FileServer, { principals: new Principals() }), {
    poll: false,
  });
  stack.defer(() => service.stop());
  const [ours, theirs] = duplexPair();
  service.serve(theirs, { address: "test", strict: false, identify: () => owner.user });
  const tree = await Tree.attach(stack.use(await Client.start(ours)));
  const local = kernelLocks(fixture.open(fixture.walk(name), O.RDWR))!;
  return {
    path: fixture.at(name),
    open: (flags: number) => tree.open(`/${name}`, flags),
    program: (lock: Parameters<typeof local.lock>[0]) => local.lock(lock, owner),
  };
}

Deno.test("machineLocks: a client and a program of the machine exclude each other", async () => {
  await using stack = new AsyncDisposableStack();
  const { open, program } = await start(stack);
  const file = await open(O.RDWR);
  assert.ok(await program(WRITE));
  assert.equal(await file.lock(READ), false);
  assert.partialDeepStrictEqual(await file.getlock(READ), { type: "write", start: 10, length: 5 });
  const waiting = file.lock({ ...WRITE, waits: true });
  assert.ok(await file.lock({ ...WRITE, start: 15, procId: 2 }));
  await program(UNLOCK);
  assert.ok(await waiting);
  assert.equal(await file.getlock(WRITE), undefined, "its own lock is not in its way");
  assert.equal(await program(READ), false);
  assert.ok(await file.lock(READ));
  assert.ok(await program(READ));
  await file.close();
  assert.ok(await program({ ...WRITE, start: 0, length: 0 }));
});

Deno.test("machineLocks: the kernel holds the locks of all clients, until the last one ends", async () => {
  await using stack = new AsyncDisposableStack();
  const { open, program } = await start(stack);
  const before = descriptorCount();
  const reader = await open(O.RDONLY);
  const writer = await open(O.WRONLY);
  assert.ok(await reader.lock(READ));
  assert.ok(await writer.lock(WRITE), "one owner may lock through two open files");
  assert.equal(await program(READ), false);
  for (const procId of [1, 2]) assert.ok(await writer.lock({ ...READ, procId }));
  await reader.lock(UNLOCK);
  await reader.close();
  assert.equal(await program(WRITE), false, "the second owner still reads");
  assert.ok(await program(READ));
  await writer.close();
  assert.ok(await program(WRITE));
  assert.equal(descriptorCount(), before);
});

Deno.test("machineLocks: flock in a mount is flock on the disk", async () => {
  await using stack = new AsyncDisposableStack();
  const { open, path } = await start(stack);
  const file = await open(O.RDONLY);
  const flock = { ...WRITE, start: 0, length: 0, clientId: "flock 7" };
  using own = Deno.openSync(path);
  own.lockSync(false);
  assert.equal(await file.lock(flock), false);
  assert.ok(await file.lock({ ...flock, type: "read" }));
  assert.equal(await file.lock(flock), false);
  own.unlockSync();
  assert.equal(own.tryLockSync(true), false, "a refused upgrade keeps the shared lock");
  assert.ok(await file.lock(flock));
  assert.equal(own.tryLockSync(false), false);
  await file.lock({ ...flock, type: "unlock" });
  assert.ok(own.tryLockSync(true));
});

Deno.test("machineLocks: a database in WAL mode is not open on the disk and in a mount at once", async () => {
  await using stack = new AsyncDisposableStack();
  const { open, program } = await start(stack, "db-shm");
  const file = await open(O.RDWR);
  const membership = { ...READ, start: 128, length: 1 };
  assert.ok(await program(membership));
  assert.equal(await file.lock(membership), false);
  await program(UNLOCK);
  for (const procId of [1, 2]) assert.ok(await file.lock({ ...membership, procId }));
  assert.equal(await program(membership), false);
});
