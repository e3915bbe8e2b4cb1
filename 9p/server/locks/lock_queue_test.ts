import assert from "node:assert/strict";
import { LockQueue } from "./lock_queue.ts";
import { Errno, errnoOf } from "../../../os/mod.ts";
import { type Lock, type LockOwner, LockType } from "./lock_table.ts";

const FILE = 7;
const OTHER = 8;
const session = { name: "a session" };
const { READ, WRITE } = LockType;

function lock(procId: number, type: Lock["type"], start = 0, end = Infinity): Lock {
  return { type, start, end, owner: ownerOf(procId), through: session };
}

function ownerOf(procId: number): LockOwner {
  return { session, procId, clientId: "" };
}

function all(procId: number) {
  return { start: 0, end: Infinity, owner: ownerOf(procId) };
}

/** A queue that notes who has got a lock, in order. */
function noted() {
  const locks = new LockQueue();
  const got: number[] = [];
  const wait = (file: number, wanted: Lock) => {
    const settle = (failure?: unknown) => {
      assert.equal(failure, undefined);
      got.push(wanted.owner.procId);
    };
    assert.ok(locks.wait(file, wanted, settle));
    return settle;
  };
  return { locks, got, wait };
}

Deno.test("LockQueue serves in the order of arrival, readers together, and nobody overtakes a writer that waits", () => {
  const { locks, got, wait } = noted();
  assert.ok(locks.take(FILE, lock(1, READ)));
  wait(FILE, lock(2, WRITE));
  wait(FILE, lock(3, READ));
  wait(FILE, lock(4, READ));
  wait(FILE, lock(5, WRITE, 0, 10));
  assert.deepEqual(got, []);
  assert.ok(locks.take(FILE, lock(6, READ)), "who does not wait takes what is free");
  locks.release(FILE, all(6));
  locks.release(FILE, all(1));
  assert.deepEqual(got, [2]);
  locks.release(FILE, all(2));
  assert.deepEqual(got, [2, 3, 4]);
  locks.release(FILE, all(3));
  locks.release(FILE, all(4));
  assert.deepEqual(got, [2, 3, 4, 5]);
  locks.release(FILE, all(5));
  assert.equal(locks.size, 0);
});

Deno.test("LockQueue: who holds a lock does not wait behind one who waits for it", () => {
  const { locks, got, wait } = noted();
  locks.take(FILE, lock(1, READ, 0, 10));
  locks.take(OTHER, lock(3, WRITE));
  wait(FILE, lock(2, WRITE));
  wait(FILE, lock(1, READ, 5, 20));
  wait(FILE, lock(3, READ));
  assert.deepEqual(got, [1, 3]);
});

Deno.test("LockQueue: a weaker lock in place of a stronger one lets others in, also those who came earlier", () => {
  const { locks, got, wait } = noted();
  locks.take(FILE, lock(1, WRITE, 0, 10));
  locks.take(FILE, lock(2, WRITE, 10, 20));
  wait(FILE, lock(3, READ, 0, 10));
  wait(FILE, lock(1, READ, 0, 20));
  locks.release(FILE, all(2));
  assert.deepEqual(got, [1, 3]);
});

Deno.test("LockQueue.wait tells EDEADLK where those in the way wait for the same owner, through others too", () => {
  const { locks, got, wait } = noted();
  for (const procId of [1, 2, 3]) locks.take(procId, lock(procId, WRITE));
  wait(2, lock(1, WRITE));
  wait(3, lock(2, WRITE));
  const closing = () => locks.wait(1, lock(3, READ), () => assert.fail());
  assert.throws(closing, (thrown) => errnoOf(thrown) === Errno.EDEADLK);
  locks.release(3, all(3));
  assert.deepEqual(got, [2]);
});

Deno.test("LockQueue: who was told to ask again has its old place then, and holds nobody up meanwhile", () => {
  const { locks, got, wait } = noted();
  locks.take(FILE, lock(1, WRITE));
  const patient = wait(FILE, lock(2, WRITE));
  wait(FILE, lock(3, WRITE));
  wait(FILE, lock(4, WRITE));
  locks.leave(FILE, patient, true);
  locks.release(FILE, all(1));
  assert.deepEqual(got, [3]);
  wait(FILE, lock(2, WRITE));
  locks.release(FILE, all(3));
  assert.deepEqual(got, [3, 2]);
  locks.releaseThrough(FILE, session);
  assert.equal(locks.size, 0);
});

Deno.test("LockQueue: a thousand may wait for one file; who was told to ask again makes room", () => {
  const { locks, wait } = noted();
  locks.take(FILE, lock(0, WRITE));
  const first = wait(FILE, lock(1, WRITE));
  for (let i = 2; i <= 1000; i++) wait(FILE, lock(i, WRITE));
  assert.equal(locks.wait(FILE, lock(2000, WRITE), () => assert.fail()), false);
  locks.leave(FILE, first, true);
  wait(FILE, lock(2000, WRITE));
});
