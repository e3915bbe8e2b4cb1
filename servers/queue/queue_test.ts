import assert from "node:assert/strict";
import { served } from "../../9p/client/testing/served.ts";
import { type FileServer, O, QueueReader, type RemoteFile, Tree } from "../../9p/mod.ts";
import { faultTest, pathsIn, withFault } from "../../tests/io_errors/inject.ts";
import { until } from "../../tests/support/slowness.ts";
import { queueFiles } from "./files.ts";
import { Queues } from "./queues.ts";
import { LIMITS, Store } from "./store.ts";

/** A server with the queue `/q`. */
async function rig(limits: Partial<typeof LIMITS> = {}) {
  const stack = new AsyncDisposableStack();
  const folder = stack.adopt(Deno.makeTempDirSync(), (path) => Deno.removeSync(path, { recursive: true }));
  const store = stack.use(new Store(folder, { ...LIMITS, ...limits }));
  const server = stack.use(
    await served(queueFiles(new Queues(store), { name: "me", group: "me" }) as FileServer),
  );
  const dial = async () => stack.use(await Tree.dial(server.address));
  const tree = await dial();
  await tree.mkdir("/q");
  const status = async () => JSON.parse(await tree.readText("/q/status.json"));
  return {
    tree,
    dial,
    status,
    server,
    folder,
    send: (text: string, file = "send") => tree.writeFile(`/q/${file}`, text),
    waiting: (count: number) => until(`${count} reads wait`, async () => (await status()).waiting === count),
    names: async (path: string) => (await Array.fromAsync(tree.list(path))).map(({ name }) => name),
    [Symbol.asyncDispose]: () => stack.disposeAsync(),
  };
}

async function read(file: RemoteFile, offset: number, count?: number, signal?: AbortSignal): Promise<string> {
  return new TextDecoder().decode(await file.readBytes(offset, count ?? 100, signal));
}

Deno.test("queue: messages come by priority, then in order, and next keeps their bytes", async () => {
  await using it = await rig();
  await it.send("low", "send-low");
  await it.send("one\n");
  await it.send("two");
  await it.send("high", "send-high");
  assert.equal(await it.tree.readText("/status"), "q ready 4 held 0 dead 0 bytes 14 waiting 0\n");
  assert.equal(await it.tree.readText("/q/next"), "high");
  assert.equal(await it.tree.readText("/q/drain"), "one\ntwo\nlow\n");
  assert.equal(await it.tree.readText("/q/drain"), "");
  const largest = crypto.getRandomValues(new Uint8Array(65536));
  await it.tree.writeFile("/q/send", largest);
  assert.deepEqual(await it.tree.readFile("/q/next"), largest);
  await assert.rejects(it.send("x".repeat(65537)), { code: "EMSGSIZE" });
});

Deno.test("queue: only a read at the end of a message acknowledges it", async () => {
  await using it = await rig();
  for (const text of ["a\nb\n", "c\n", "d\n"]) await it.send(text);
  const file = await it.tree.open("/q/receive");
  assert.deepEqual([await read(file, 0, 1), await read(file, 1), await read(file, 2)], ["a", "\nb\n", "b\n"]);
  await assert.rejects(read(file, 5), { code: "ESPIPE" });
  assert.equal(await read(file, 4), "c\n");
  await assert.rejects(read(file, 0), { code: "ESPIPE" });
  assert.equal(await it.tree.readText("/q/next"), "d\n");
  const other = it.tree.readText("/q/next");
  await it.waiting(1);
  await file.close();
  assert.equal(await other, "c\n");
  assert.equal((await it.status()).bytes, 0);
});

Deno.test("queue: a flushed read and a lost connection lose nothing", async () => {
  await using it = await rig({ attempts: 1 });
  const other = await it.dial();
  const file = await other.open("/q/receive");
  const aborter = new AbortController();
  const flushed = assert.rejects(read(file, 0, 100, aborter.signal));
  await it.waiting(1);
  await assert.rejects(read(file, 0), { code: "EBUSY" });
  aborter.abort();
  await flushed;
  await it.send("one");
  assert.equal((await it.status()).ready, 1);
  assert.equal(await read(file, 0), "one\n");
  await other.client[Symbol.asyncDispose]();
  assert.equal(await it.tree.readText("/q/next"), "one");
});

Deno.test("queue: a poison message is set aside, and can be read, retried and removed", async () => {
  await using it = await rig({ attempts: 2 });
  const die = async () => {
    await using file = await it.tree.open("/q/receive");
    return await read(file, 0);
  };
  await it.send("poison");
  await it.send("good");
  assert.deepEqual(
    [await die(), await die(), await it.tree.readText("/q/drain")],
    ["poison\n", "poison\n", "good\n"],
  );
  assert.deepEqual([await it.names("/q/dead"), await it.tree.readText("/q/dead/1")], [["1"], "poison"]);
  await it.send("retry\n", "ctl");
  await assert.rejects(it.tree.stat("/q/dead/1"), { code: "ENOENT" });
  assert.deepEqual([await die(), await die()], ["poison\n", "poison\n"]);
  await it.tree.remove("/q/dead/1");
  assert.deepEqual(await it.status(), { name: "q", ready: 0, held: 0, dead: 0, bytes: 0, waiting: 0 });
});

Deno.test("queue: competing readers get each message once", async () => {
  await using it = await rig();
  const sent = Array.from({ length: 100 }, (_, i) => `${i}`);
  const got = Promise.all([0, 1, 2, 3].map(async () => {
    const own: string[] = [];
    while (own.length < 25) own.push(await it.tree.readText("/q/next"));
    return own;
  }));
  await Promise.all(sent.map((text) => it.send(text)));
  assert.deepEqual((await got).flat().sort(), sent.sort());
});

Deno.test("queue: listings, limits, removal and bad input", async () => {
  await using it = await rig({ messages: 2, bytes: 10, queues: 2 });
  assert.deepEqual(await it.names("/q"), [
    "ctl",
    "dead",
    "send",
    "send-high",
    "send-low",
    "status",
    "status.json",
  ]);
  await it.tree.mkdir("/r");
  assert.deepEqual(await it.names("/"), ["status", "status.json", "q", "r"]);
  await assert.rejects(it.tree.mkdir("/s"), { code: "EDQUOT" });
  await assert.rejects(it.tree.mkdir("/status"), { code: "EEXIST" });
  await assert.rejects(it.tree.writeFile("/file", "x"), { code: "EPERM" });
  await assert.rejects(it.send("x", "next"), { code: "EACCES" });
  await assert.rejects(it.send("flush", "ctl"), { code: "EINVAL" });
  const outcomes = await Promise.allSettled(["a", "b", "c"].map((text) => it.send(text)));
  assert.deepEqual(outcomes.flatMap((one) => one.status === "rejected" ? [one.reason.code] : []), ["EDQUOT"]);
  await assert.rejects(it.tree.writeFile("/r/send", "123456789"), { code: "EDQUOT" });
  assert.throws(() => new Store(it.folder), { code: "EBUSY" });

  await assert.rejects(it.tree.remove("/q"), { code: "ENOTEMPTY" });
  await it.send("purge", "ctl");
  await using sender = await it.tree.open("/q/send", O.WRONLY);
  const waiting = assert.rejects(it.tree.readText("/q/next"), { code: "ENOENT" });
  await it.waiting(1);
  await it.tree.remove("/q");
  await waiting;
  await it.tree.mkdir("/q");
  await assert.rejects(sender.write(0, new Uint8Array(1)), { code: "ENOENT" });
});

Deno.test("queue: readText returns what it has taken, whichever request its time-out meets", async () => {
  await using it = await rig({ attempts: 100 });
  const worker = await it.dial();
  for (const name of ["next", "drain"]) {
    for (let requests = 1; requests < 12; requests++) {
      for (const job of "abc") await it.send(`${job}\n`);
      const timeout = new AbortController();
      let left = requests;
      worker.client.observer = {
        conditionsOf: () => undefined,
        sent: () => --left === 0 && timeout.abort(),
        answered() {},
      };
      const taken = await worker.readText(`/q/${name}`, undefined, timeout.signal).catch(() => "");
      assert.equal(taken + await worker.readText("/q/drain"), "a\nb\nc\n", `${name}, request ${requests}`);
    }
  }
  for (const job of "abc") await it.send(job);
  await assert.rejects(worker.readText("/q/receive", 100), { code: "EINVAL" });
  assert.deepEqual(
    [await worker.readText("/q/drain", 5), await worker.readText("/q/drain", 5)],
    ["a\nb\n", "c\n"],
  );
});

Deno.test("QueueReader: a message of many reads stays until it is acknowledged", async () => {
  await using it = await rig();
  await using narrow = await Tree.dial(it.server.address, { msize: 1024 });
  const jobs = new QueueReader(narrow, "/q");
  await assert.rejects(jobs.receive(AbortSignal.timeout(1)), { name: "TimeoutError" });
  for (const length of [1, 1000, 1999, 65536]) {
    const bytes = crypto.getRandomValues(new Uint8Array(length));
    await it.tree.writeFile("/q/send", bytes);
    const first = await jobs.receive();
    await first.release();
    await assert.rejects(first.ack(), { code: "EBADF" });
    await using again = await jobs.receive();
    assert.deepEqual([again.bytes, (await it.status()).held], [bytes, 1]);
    await again.ack();
    assert.equal((await it.status()).bytes, 0);
  }
});

Deno.test("QueueReader: its example gives a failed job back", async () => {
  await using it = await rig();
  const source = Deno.readTextFileSync(new URL("../../9p/client/queue_reader.ts", import.meta.url));
  const example = source.split(/```(?:ts)?/)[1].replace(/^ \*/gm, "").replace("/queue/jobs", "/q")
    .replace("lux9/9p", import.meta.resolve("../../9p/mod.ts"));
  const { work } = await import(`data:application/typescript,${encodeURIComponent(example)}`);
  await it.send("job");
  await assert.rejects(work(it.tree, (job: string) => Promise.reject(new Error(job))), { message: "job" });
  await work(it.tree, (job: string) => assert.equal(job, "job"));
  assert.equal((await it.status()).bytes, 0);
});

faultTest("queue: a message is acknowledged only once the disk has synced it", async () => {
  await using it = await rig();
  // SQLite syncs the start of its log in any case.
  await it.send("synced");
  await withFault(
    { call: "fsync", error: "EIO", paths: pathsIn(it.folder) },
    () => assert.rejects(it.send("not synced"), { code: "EIO" }),
  );
  assert.equal(await it.tree.readText("/q/drain"), "synced\n");
});
