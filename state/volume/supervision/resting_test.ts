import assert from "node:assert/strict";
import { crc32 } from "node:zlib";
import { amount, slow } from "../../../tests/support/form.ts";
import { until } from "../../../tests/support/slowness.ts";
import { verify } from "../../worker/mod.ts";
import { DATABASE, DATABASE_LOG, GUARD, VolumeStore, type VolumeStoreOptions } from "../mod.ts";
import { inFolder } from "../../../tests/support/lux9_command.ts";
import { createFile } from "../../testing/create_file.ts";

const ROOT_INO = 1;
const time = { sec: 1_700_000_000, nsec: 5 };
/** A real node waits longer. */
const RESTING: VolumeStoreOptions = { gatherMs: 0, restMs: 20, retryMs: 100 };

const isAtRest = (store: VolumeStore) => store.state.worker === undefined;
const rests = (store: VolumeStore) => until("the Worker rests", () => isAtRest(store));

function write(store: VolumeStore, ino: number, text: string, offset = 0): void {
  store.append({ kind: "write", by: "me", time, ino, offset, bytes: new TextEncoder().encode(text) });
}

function settle(store: VolumeStore, ino: number): void {
  store.append({ kind: "settle", by: "me", time, ino });
}

function get(store: VolumeStore, name: string): string {
  const { size, content } = store.index.node(store.index.edge(ROOT_INO, name)!.ino)!;
  const into = new Uint8Array(size);
  if (content !== null) store.openContent(content).read(0, into);
  return new TextDecoder().decode(into);
}

function put(store: VolumeStore, name: string, text: string): number {
  const ino = createFile(store, name);
  write(store, ino, text);
  settle(store, ino);
  return ino;
}

/** A volume with one file, which is closed. */
async function make(folder: string): Promise<void> {
  const store = await VolumeStore.open(folder);
  put(store, "file", "first");
  await store.close();
}

const clean = (folder: string) => assert.deepEqual(verify(folder).problems, []);

Deno.test("a cleanly closed volume is read without a Worker, and the first change starts one", async () => {
  await inFolder(async (folder) => {
    await make(folder);
    let store = await VolumeStore.open(folder, { onTrouble: assert.fail });
    assert.ok(isAtRest(store));
    assert.equal(get(store, "file"), "first");
    await store.close();
    // Reading alone left no work for the next start.
    store = await VolumeStore.open(folder, { onTrouble: assert.fail });
    assert.ok(isAtRest(store));
    put(store, "second", "more");
    await store.caughtUp();
    assert.ok(!isAtRest(store));
    assert.equal(get(store, "second"), "more");
    await store.snapshot("one", "me");
    await store.close();
    store = await VolumeStore.open(folder, { onTrouble: assert.fail });
    assert.ok(isAtRest(store));
    assert.equal(get(store, "second"), "more");
    assert.equal(store.index.past.snapshots().length, 1);
    await store.close();
    clean(folder);
  });
});

Deno.test("a volume that is damaged or was not closed cleanly opens with a Worker", async () => {
  await inFolder(async (folder) => {
    await make(folder);
    let store = await VolumeStore.open(folder, { gatherMs: 1e9 });
    put(store, "later", "in the log alone");
    store.abandon();
    store = await VolumeStore.open(folder, { onTrouble: assert.fail });
    assert.ok(!isAtRest(store));
    assert.equal(get(store, "later"), "in the log alone");
    await store.close();
  });
  await inFolder(async (folder) => {
    await make(folder);
    const errors: string[] = [];
    const bytes = Deno.readFileSync(`${folder}/${DATABASE}`);
    bytes[5 * 4096 + 100] ^= 1;
    Deno.writeFileSync(`${folder}/${DATABASE}`, bytes);
    const store = await VolumeStore.open(folder, { onTrouble: (message) => errors.push(message) });
    assert.ok(!isAtRest(store));
    assert.deepEqual(errors, [`Page 6 of ${DATABASE} was damaged, and is repaired`]);
    await store.close();
    clean(folder);
  });
});

Deno.test("an idle Worker exits, and the next change starts another", async () => {
  await inFolder(async (folder) => {
    const store = await VolumeStore.open(folder, { ...RESTING, onTrouble: assert.fail });
    for (let round = 0; round < 4; round++) {
      put(store, `file ${round}`, `round ${round}`);
      await store.caughtUp();
      await rests(store);
      // Everything is checkpointed and recorded in the guard, and both logs are empty.
      assert.equal(Deno.statSync(`${folder}/${DATABASE_LOG}`).size, 0);
      clean(folder);
      for (let i = 0; i <= round; i++) assert.equal(get(store, `file ${i}`), `round ${i}`);
    }
    // As when the process is killed.
    store.abandon();
    const again = await VolumeStore.open(folder, { onTrouble: assert.fail });
    assert.ok(isAtRest(again));
    for (let i = 0; i < 4; i++) assert.equal(get(again, `file ${i}`), `round ${i}`);
    await again.close();
    clean(folder);
  });
});

Deno.test("unsettled files and open orphans survive the exit of an idle Worker", async () => {
  await inFolder(async (folder) => {
    let store = await VolumeStore.open(folder, { ...RESTING, onTrouble: assert.fail });
    const ino = createFile(store, "open");
    write(store, ino, "before ");
    const held = put(store, "held", "without a name");
    await store.caughtUp();
    store.append({ kind: "unlink", by: "me", time, parent: ROOT_INO, name: "held", ino: held, held: true });
    await store.caughtUp();
    await rests(store);
    // The unsettled write is still in the log.
    assert.notEqual(store.index.unsettledFrom(ino), undefined);
    assert.ok(store.index.node(held));
    write(store, ino, "and after", 7);
    await store.caughtUp();
    assert.ok(store.index.node(held), "who holds it may still read it");
    await rests(store);
    settle(store, ino);
    await store.caughtUp();
    assert.equal(get(store, "open"), "before and after");
    await rests(store);
    // The next start must delete the orphan, so it needs a Worker.
    store.abandon();
    store = await VolumeStore.open(folder, { onTrouble: assert.fail });
    assert.ok(!isAtRest(store));
    assert.equal(store.index.node(held), undefined);
    assert.equal(get(store, "open"), "before and after");
    await store.close();
    clean(folder);
  });
});

slow.test("requests made while the Worker starts or exits are served, even if the volume closes meanwhile", async () => {
  await inFolder(async (folder) => {
    const answered = new Map<string, string>();
    let next = 0;
    for (let closings = 0; closings < amount(2, 4); closings++) {
      // The Worker exits whenever it can, so that changes arrive at every stage of its exit.
      const store = await VolumeStore.open(folder, { gatherMs: 0, restMs: 0, onTrouble: assert.fail });
      for (const [name, text] of answered) assert.equal(get(store, name), text);
      for (let i = 0; i < 16; i++) {
        const name = `file ${next}`;
        const text = `text ${next}`;
        put(store, name, text);
        answered.set(name, text);
        if (next % 3 === 0) await store.caughtUp();
        if (next % 10 === 0) await store.snapshot(`snapshot ${next}`, "me");
        if (next % 13 === 7) await store.collect();
        // Even an empty merge blocks local changes.
        if (next % 9 === 2) assert.deepEqual(await store.receive({ records: [], chunks: [] }), []);
        if (next % 4 === 0) await rests(store);
        else await new Promise((wake) => setTimeout(wake, (next * 7) % 40));
        next++;
      }
      await store.close();
    }
    const store = await VolumeStore.open(folder, { onTrouble: assert.fail });
    for (const [name, text] of answered) assert.equal(get(store, name), text);
    assert.equal(store.index.past.snapshots().length, Math.ceil(next / 10));
    await store.close();
    clean(folder);
  });
});

Deno.test("a volume closes cleanly even while its Worker starts", async () => {
  await inFolder(async (folder) => {
    await make(folder);
    let store = await VolumeStore.open(folder, { gatherMs: 0, onTrouble: assert.fail });
    put(store, "late", "at the end");
    // Aims at the middle of the start. The test must pass at any other moment too.
    await new Promise((wake) => setTimeout(wake, 5));
    await store.close();
    store = await VolumeStore.open(folder, { onTrouble: assert.fail });
    assert.ok(isAtRest(store));
    assert.equal(get(store, "late"), "at the end");
    await store.close();
    clean(folder);
  });
});

Deno.test("if the Worker fails to start, waiting requests fail with the reason, and work resumes once it starts", async () => {
  await inFolder(async (folder) => {
    await make(folder);
    const errors: string[] = [];
    const store = await VolumeStore.open(folder, {
      ...RESTING,
      onTrouble: (message) => errors.push(message),
    });
    assert.ok(isAtRest(store));
    // As if a newer lux9 had opened the volume.
    const guard = Deno.readFileSync(`${folder}/${GUARD}`);
    const newer = guard.slice();
    for (const at of [0, 2048]) seal(newer.subarray(at, at + 40));
    Deno.writeFileSync(`${folder}/${GUARD}`, newer);
    put(store, "answered", "is in the log");
    const reason =
      /The volume accepts no changes until its Worker starts: index\.guard has the format LUX9GRD9/;
    await assert.rejects(store.snapshot("one", "me"), reason);
    await assert.rejects(store.collect(), reason);
    assert.throws(() => store.behind(), reason);
    assert.match(errors.join(), reason);
    Deno.writeFileSync(`${folder}/${GUARD}`, guard);
    await until("it has started", () => store.index.applied === store.log.last);
    assert.equal(store.behind(), undefined);
    await store.snapshot("one", "me");
    assert.equal(get(store, "answered"), "is in the log");
    await store.close();
    clean(folder);
  });
});

/** Turns a guard's header into that of a later format, with a valid checksum. */
function seal(head: Uint8Array): void {
  head[7] = "9".charCodeAt(0);
  new DataView(head.buffer, head.byteOffset).setUint32(36, crc32(head.subarray(0, 36)), true);
}
