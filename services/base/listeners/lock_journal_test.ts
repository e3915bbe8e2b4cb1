/** Locks through restarts: a mount on the node `near` locks files in a folder that the node `far` serves. */
import assert from "node:assert/strict";
import {
  CHECKING_SUFFIX,
  Client,
  Engine,
  Errno,
  errnoOf,
  type FileServer,
  GAP_PROBE,
  type LockRecord,
  LockType,
  NineError,
  O,
  Principals,
  Service,
  Tree,
} from "../../../9p/mod.ts";
import { duplexPair } from "../../../lib/io/duplex_pair.ts";
import { Fixture, owner } from "../../../servers/host/testing/fixture.ts";
import { type Remote, remote, type RemoteOptions } from "../../../servers/remote/mod.ts";
import { errno } from "../../../tests/support/errno.ts";
import { eventually } from "../../../tests/support/slowness.ts";
import { releaseAbandoned } from "./abandoned_lock.ts";
import { LockJournalFile } from "./lock_journal.ts";
import { restoreDiskLocks } from "./restore_disk_locks.ts";

const LOCK = {
  type: "write",
  start: 0,
  length: 0,
  procId: 0,
  clientId: `flock 1${CHECKING_SUFFIX}`,
} as const;
const UNLOCK = { ...LOCK, type: "unlock" } as const;
const TGETATTR = 24;
const ONE_BYTE = new Uint8Array(1);
const fail = (thrown: unknown) => assert.fail(`${thrown}`);

class Node implements AsyncDisposable {
  /** Whether clients that reconnect by themselves get in. */
  isReachable = true;
  refusals = 0;
  losesGetattr = false;
  /** How long a node that starts now waits for this one. */
  waitMs = 60_000;
  graceMs = 3600_000;
  restored: Promise<void> | undefined;
  #running: AsyncDisposableStack | undefined;
  #service: Service | undefined;

  constructor(readonly journalPath: string, readonly serve: (stack: AsyncDisposableStack) => unknown) {}

  start(): this {
    const stack = this.#running = new AsyncDisposableStack();
    const journal = stack.use(new LockJournalFile(this.journalPath, fail));
    const onAbandoned = (lock: LockRecord) => queueMicrotask(() => releaseAbandoned(engine, lock, owner));
    const grace = { journal, graceMs: this.graceMs, onAbandoned };
    const engine = new Engine(this.serve(stack) as FileServer, { principals: new Principals(), grace });
    this.#service = stack.adopt(new Service(engine, { poll: false }), (service) => service.stop());
    this.restored = restoreDiskLocks(engine, owner);
    return this;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#service = undefined;
    await this.#running?.disposeAsync();
  }

  async restart(): Promise<void> {
    await this[Symbol.asyncDispose]();
    this.start();
  }

  get fids(): number {
    return this.#service!.engine.fids;
  }

  link(options: RemoteOptions = {}): Remote {
    const connect = () =>
      Promise.try(() => {
        if (this.isReachable) return this.#connect();
        this.refusals++;
        throw new NineError("ECONNREFUSED", "The node is down");
      });
    return remote(connect, { name: "the node", reclaimsLocks: true, waitMs: 60_000, ...options });
  }

  /** Whether another client gets the lock now. It releases it at once. */
  async grants(name = "lock"): Promise<boolean> {
    await using client = await Client.start(this.#connect());
    await using file = await (await Tree.attach(client)).open(`/${name}`, O.RDWR);
    return await file.lock({ ...LOCK, clientId: "flock rival" });
  }

  #connect() {
    if (!this.#service) throw new NineError("ECONNREFUSED", "The node is down");
    const [ours, theirs] = duplexPair();
    this.#service.serve(theirs, { address: "test", strict: false, identify: () => owner.user });
    const write = (bytes: Uint8Array) => {
      if (this.losesGetattr && bytes[4] === TGETATTR) {
        this.losesGetattr = false;
        return Promise.resolve(bytes.length);
      }
      return ours.write(bytes);
    };
    return { read: (into: Uint8Array) => ours.read(into), write, close: () => ours.close() };
  }
}

async function start(stack: AsyncDisposableStack, graceMs?: number) {
  const folder = stack.use(new Fixture());
  for (const name of ["lock", "other"]) Deno.writeTextFileSync(folder.at(name), "");
  const far = stack.use(new Node(`${folder.folder}/far`, () => folder.server));
  far.graceMs = graceMs ?? far.graceMs;
  far.start();
  const ownRoot = { uid: "owner", gid: "owner" };
  const near = stack.use(
    new Node(
      `${folder.folder}/near`,
      (stack) => stack.use(far.link({ ownRoot, waitMs: far.waitMs, node: "distant" })).server,
    )
      .start(),
  );
  const mount = stack.use(near.link());
  const { server } = mount;
  const root = await server.attach("", owner);
  const node = await server.walk(root, "lock", owner);
  server.hold!(node);
  const handle = await server.open!(node, O.RDWR, owner);
  const locks = server.locks!(node, handle)!;
  assert.ok(await locks.lock(LOCK, owner));
  const gaps: string[] = [];
  /** Like a mount, it asks about its lock after ENOLCK. */
  async function write(): Promise<number> {
    try {
      return await server.write!(node, handle, 0, ONE_BYTE, owner);
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.ENOLCK) throw thrown;
      const answer = await locks.getlock({ ...LOCK, clientId: GAP_PROBE }, owner);
      if (answer?.clientId === GAP_PROBE) gaps.push(answer.clientId);
      return await write();
    }
  }
  return {
    far,
    near,
    mount,
    locks,
    gaps,
    write,
    close: async () => await server.close!(node, handle, owner),
    mkdir: async (name: string) =>
      await server.make!(root, name, { mode: 0o40755, uid: "owner", gid: "owner" }, owner),
    path: folder.at("lock"),
    onDisk: () => stack.use(Deno.openSync(folder.at("lock"))),
  };
}

for (const name of ["near", "far"] as const) {
  Deno.test(`a lock waits for its holder after a restart of the ${name} node`, async () => {
    await using stack = new AsyncDisposableStack();
    const all = await start(stack);
    const { far, near, locks, write } = all;
    all[name].isReachable = false;
    await all[name].restart();
    await all[name].restart();
    assert.equal(await far.grants(), false);
    assert.ok(await far.grants("other"));
    all[name].isReachable = true;
    assert.equal(await write(), 1);
    assert.equal(all.gaps.length, name === "far" ? 1 : 0, "only the serving node holds the lock on the disk");
    assert.deepEqual([await near.grants(), await far.grants()], [false, false]);
    await locks.lock(UNLOCK, owner);
    await all[name].restart();
    assert.ok(await near.grants(), "a released lock delays nobody");
  });

  Deno.test(`a lock is released whose file was closed while the ${name} node was down`, async () => {
    await using stack = new AsyncDisposableStack();
    const all = await start(stack);
    await all[name][Symbol.asyncDispose]();
    await all.close().catch(() => {});
    all[name].start();
    await eventually(() => all.far.grants());
    await eventually(() => all.near.grants());
  });
}

Deno.test("a lock holds against local programs while the mounting node is down", async () => {
  await using stack = new AsyncDisposableStack();
  const { near, onDisk } = await start(stack);
  await near[Symbol.asyncDispose]();
  assert.equal(onDisk().tryLockSync(true), false);
});

for (const isTaken of [false, true]) {
  Deno.test(`a restarted node ${isTaken ? "gives up a lock that a local program has" : "keeps local programs out"} while the holder is away`, async () => {
    await using stack = new AsyncDisposableStack();
    const { far, locks, write, onDisk } = await start(stack);
    far.isReachable = false;
    await far[Symbol.asyncDispose]();
    const program = onDisk();
    if (isTaken) assert.ok(program.tryLockSync(true));
    await far.start().restored;
    program.unlockSync();
    assert.equal(program.tryLockSync(true), isTaken);
    program.unlockSync();
    far.isReachable = true;
    if (isTaken) return await assert.rejects(write(), errno("EIO"));
    assert.equal(await write(), 1);
    assert.equal(program.tryLockSync(true), false);
    await locks.lock(UNLOCK, owner);
    assert.ok(program.tryLockSync(true));
  });
}

Deno.test("a mount's changes fail until it has asked about a lock that a local program took", async () => {
  await using stack = new AsyncDisposableStack();
  const { far, locks, write, mkdir, onDisk } = await start(stack);
  await far[Symbol.asyncDispose]();
  const program = onDisk();
  assert.ok(program.tryLockSync(true));
  far.start();
  await assert.rejects(write(), errno("EIO"));
  await assert.rejects(mkdir("late"), errno("ENOLCK"));
  await assert.rejects(locks.getlock(LOCK, owner), errno("EIO"));
  await mkdir("late");
  program.unlockSync();
  await eventually(() => far.grants());
});

Deno.test("a locked file waits for a restarted node to meet the other one, and is reopened once", async () => {
  await using stack = new AsyncDisposableStack();
  const { far, near, write } = await start(stack);
  const { fids } = near;
  far.waitMs = 0;
  far.isReachable = false;
  await near.restart();
  const waiting = [];
  for (const refusals of [2, 3, 4]) {
    waiting.push(write());
    await eventually(() => far.refusals >= refusals);
  }
  far.isReachable = true;
  assert.deepEqual(await Promise.all(waiting), [1, 1, 1]);
  assert.equal(near.fids, fids);
});

for (const isChanged of [false, true]) {
  Deno.test(`a writer that is cut off ${isChanged ? "loses" : "keeps"} its lock if the file ${isChanged ? "changes" : "stays"}`, async () => {
    await using stack = new AsyncDisposableStack();
    const { far, write, path } = await start(stack);
    // The node stops before it is asked for the file's new time.
    far.losesGetattr = true;
    await write();
    await eventually(() => !far.losesGetattr);
    await far[Symbol.asyncDispose]();
    if (isChanged) Deno.writeTextFileSync(path, "a local program's commit");
    far.start();
    if (isChanged) await assert.rejects(write(), errno("EIO"));
    else assert.equal(await write(), 1);
  });
}

for (const isTaken of [true, false]) {
  Deno.test(`after the grace period a lock comes back ${isTaken ? "not if another" : "if no other"} client had it`, async () => {
    await using stack = new AsyncDisposableStack();
    const { far, near, write, onDisk } = await start(stack, 1);
    await near[Symbol.asyncDispose]();
    const program = onDisk();
    await eventually(() => program.tryLockSync(true));
    program.unlockSync();
    if (isTaken) assert.ok(await far.grants());
    near.start();
    if (isTaken) await assert.rejects(write(), errno("EIO"));
    else assert.equal(await write(), 1);
  });
}

Deno.test("a node that starts releases the locks of mounts that have ended, also on the other node", async () => {
  await using stack = new AsyncDisposableStack();
  const { far, near, mount } = await start(stack);
  await far[Symbol.asyncDispose]();
  await near[Symbol.asyncDispose]();
  await mount.close();
  for (const { journalPath } of [far, near]) {
    const afterReboot = Deno.readTextFileSync(journalPath).replaceAll(/@(\d+)-\w+/g, "@$1-earlier");
    const isLocal = `"isLocal":${journalPath === near.journalPath}`;
    Deno.writeTextFileSync(journalPath, afterReboot.replaceAll('"isLocal":true', isLocal));
  }
  assert.equal(await far.start().grants(), false);
  near.start();
  await eventually(() => near.grants());
});

Deno.test("the end of a mount frees its locks at once while the nodes run", async () => {
  await using stack = new AsyncDisposableStack();
  const { near, mount } = await start(stack);
  await mount.close();
  await eventually(() => near.grants());
});

Deno.test("LockJournalFile stays small, skips torn lines, and reports a failed write once", async () => {
  using folder = new Fixture();
  const path = `${folder.folder}/locks`;
  const held = {
    ...LOCK,
    type: LockType.WRITE,
    file: 2n ** 60n,
    user: "me",
    clientId: "@1-a.1:x",
    isLocal: true,
  };
  {
    await using journal = new LockJournalFile(path, fail);
    for (let i = 0; i < 10_000; i++) journal.append(held, () => [held]);
  }
  assert.ok(Deno.statSync(path).size < 600_000);
  Deno.writeTextFileSync(path, '{"file":"1"}\n{"fi', { append: true });
  assert.deepEqual(new LockJournalFile(path, fail).restored.at(-1), held);
  const errors: unknown[] = [];
  await using broken = new LockJournalFile(`${folder.folder}/none/locks`, (thrown) => errors.push(thrown));
  for (let i = 0; i < 2; i++) broken.append(held, () => [held]);
  assert.equal(errors.length, 1);
});
