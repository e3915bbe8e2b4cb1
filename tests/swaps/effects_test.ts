/** Time-outs, flushes, swaps and idle stops neither lose nor repeat the effect of a request. */
import assert from "node:assert/strict";
import { NineError, O, QueueReader, type RemoteFile, Tree } from "../../9p/mod.ts";
import { pause } from "../../lib/async/pause.ts";
import { Random } from "../fuzz/random.ts";
import { type HostingNode, hostingNode } from "../../services/hosting/testing/hosting.ts";
import { slow } from "../support/form.ts";
import { seeds } from "../support/seeds.ts";
import { until } from "../support/slowness.ts";

/** A write to `send` and a read of `ticket` have their effect first, and then take their time. All state is in memory. */
const SOURCE = `import { setTimeout as sleep } from "node:timers/promises";
import { files } from "lux9";
let state = { sent: [], tickets: 0 };
export const save = () => state;
export const restore = (saved) => void (state = saved);
export default files({
  state: () => JSON.stringify(state),
  send: { write: (text, { signal }) => (state.sent.push(text), sleep(parseInt(text), undefined, { signal })) },
  ticket: () => sleep(20, String(++state.tickets)),
  slowTicket: () => sleep(2500, String(++state.tickets)),
  stuck: { isFinite: true, read: () => state.isTaken ? "again" : new Promise(() => state.isTaken = true) },
  short: { isFinite: true, async *stream() { yield "1"; yield await sleep(50, "2"); } },
  long: { isFinite: true, async *stream() { yield "1"; yield "2"; await new Promise(() => {}); } },
});`;

const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);

async function nodeWithServer(): Promise<HostingNode> {
  const node = await hostingNode();
  await node.order("add", "s", { module: node.source("s.ts", SOURCE), at: "/s", idleSeconds: 0.3 });
  return node;
}

async function untilResting(node: HostingNode, ...names: string[]): Promise<void> {
  for (const name of names) await until(`${name} rests`, async () => (await node.status(name)).pid === null);
}

/** Runs clients with random time-outs while both servers are swapped and stopped, and then counts the effects. */
async function mix(seed: number): Promise<void> {
  await using node = await nodeWithServer();
  const { client } = node;
  await node.order("add", "queue", {
    builtin: "queue",
    at: "/queue",
    idleSeconds: 0.3,
    options: { attempts: 1000 },
  });
  await client.mkdir("/queue/jobs");
  const reader = new QueueReader(client, "/queue/jobs");
  const jobs = new Map<string, Outcome>();
  const writes = new Map<string, Outcome>();
  const handled: string[] = [];
  const tickets: number[] = [];
  const handle = (lines: string) => handled.push(...lines.match(/.+\n/g) ?? []);
  let count = 0;

  const clients: ((random: Random, signal: AbortSignal) => Promise<unknown>)[] = [
    async (_, signal) => {
      const job = `${count++}\n`;
      jobs.set(job, await outcomeOf(client.writeFile("/queue/jobs/send", job, undefined, signal)));
    },
    (random, signal) =>
      client.readText(`/queue/jobs/${random.pick(["next", "drain"])}`, undefined, signal).then(handle),
    async (random, signal) => {
      await using job = await reader.receive(signal);
      if (random.once(3)) return;
      await job.ack();
      handle(job.text);
    },
    async (random, signal) => {
      const line = `${random.pick([0, 0, 30])} ${count++}`;
      writes.set(line, await outcomeOf(client.writeFile("/s/send", line, undefined, signal)));
    },
    async () => {
      const line = `300 ${count++}`;
      await client.writeFile("/s/send", line);
      writes.set(line, "done");
    },
    // It keeps its file open, and reads again after each flush.
    async (random) => {
      await using file = await client.open("/s/ticket");
      let bytes: Uint8Array | undefined;
      while (!bytes) bytes = await file.readBytes(0, 99, timeoutOf(random)).catch(unlessTimeout);
      tickets.push(Number(text(bytes)));
    },
  ];
  // Each client has its own generator, so its choices do not depend on the others' speed.
  const randoms = clients.map((_, i) => new Random(seed * 100 + i));
  const random = new Random(seed);
  for (let round = 0; round < 2; round++) {
    let isOver = false;
    const load = clients.map(async (act, i) => {
      for (; !isOver; await pause(5)) await act(randoms[i], timeoutOf(randoms[i])).catch(unlessTimeout);
    });
    const swaps = async () => {
      for (const name of random.once(2) ? ["s", "queue"] : ["queue", "s"]) {
        const goal = handled.length + random.pick([3, 6, 12]);
        await until("jobs are handled", () => handled.length >= goal);
        await node.order("swap", name);
      }
    };
    await Promise.all([...load, swaps().finally(() => isOver = true)]);
    if (round === 0) await untilResting(node, "s", "queue");
  }

  await until("no job is held", async () => (await node.json("/queue/jobs/status.json")).held === 0);
  handle(await node.read("/queue/jobs/drain"));
  const state = await node.json("/s/state");
  checkEffects(jobs, handled);
  checkEffects(writes, state.sent);
  assert.deepEqual(tickets, Array.from({ length: state.tickets }, (_, i) => i + 1));
}

type Outcome = "done" | "cancelled" | "unknown";

function outcomeOf(writing: Promise<void>): Promise<Outcome> {
  return writing.then(
    () => "done",
    (thrown) =>
      thrown instanceof NineError && thrown.code === "EIO" ? "unknown" : unlessTimeout(thrown) ?? "cancelled",
  );
}

function checkEffects(outcomes: Map<string, Outcome>, effects: string[]): void {
  const allowed = { done: [1], cancelled: [0], unknown: [0, 1] };
  for (const [line, outcome] of outcomes) {
    const times = effects.filter((one) => one === line).length;
    assert.ok(
      allowed[outcome].includes(times),
      `${line.trim()} was ${outcome}, and took effect ${times} times`,
    );
  }
}

function timeoutOf(random: Random): AbortSignal {
  return AbortSignal.timeout(random.pick([1, 2, 3, 5, 8, 13, 21, 34, 200]));
}

/** EINTR comes instead if a busy machine takes over a second for the flush. */
function unlessTimeout(thrown: NineError | DOMException): undefined {
  if (thrown.name !== "TimeoutError" && thrown.code !== "EINTR") throw thrown;
}

slow.test("time-outs, flushes, swaps and idle stops lose no job and repeat no write", async (t) => {
  for (const seed of seeds(1, 10)) await t.step(`seed ${seed}`, () => mix(seed));
});

slow.test("a server's effects across a swap", async (t) => {
  await using node = await nodeWithServer();

  await t.step("a finite stream goes on or fails, and a slow read is not repeated", async () => {
    await using short = await node.client.open("/s/short");
    await using long = await node.client.open("/s/long");
    for (const file of [short, long]) assert.equal(text(await file.readBytes(0, 9)), "1");
    const [ticket] = await Promise.all([
      node.read("/s/slowTicket"),
      assert.rejects(node.read("/s/stuck"), { code: "EIO" }),
      node.order("swap", "s"),
    ]);
    for (const file of [short, long]) assert.equal(text(await file.readBytes(1, 9)), "2");
    assert.equal(text(await short.readBytes(2, 9)), "");
    await assert.rejects(long.readBytes(2, 9), { code: "EIO" });
    assert.equal(ticket, "1");
  });

  await t.step("the state of an idle stop outlasts a failed swap, and reaches the next version", async () => {
    await untilResting(node, "s");
    const module = node.source("bad.ts", SOURCE.replace("export const restore", "const restore"));
    await assert.rejects(node.order("swap", "s", { module }), /exports no `restore`/);
    await node.order("swap", "s");
    assert.equal((await node.json("/s/state")).tickets, 1);
  });
});

Deno.test("a value whose writer times out or disconnects is not stored", async () => {
  await using node = await hostingNode();
  await node.order("add", "kv", { builtin: "kv", at: "/kv" });
  await node.write("/kv/keys/a", "old");
  const timeout = new AbortController();
  let pieces = 0;
  const read = () => Promise.resolve(pieces++ === 0 ? 1 : (timeout.abort(), 1));
  await assert.rejects(node.client.writeFile("/kv/keys/a", { read }, undefined, timeout.signal));
  assert.equal(await node.read("/kv/keys/a"), "old");

  const other = await Tree.dial(`unix!${node.home}/run/9p`, { uname: "", nUname: Deno.uid()! });
  await (await other.create("/kv/keys/b", 0o644, O.WRONLY)).write(0, Uint8Array.of(1));
  await other[Symbol.asyncDispose]();
  await until("the new key is gone", () => node.client.stat("/kv/keys/b").then(() => false, () => true));
});

Deno.test("a half-written document is saved whole after a swap, and not at all after a crash or restart", async () => {
  await using node = await hostingNode();
  const source = `import { document, files, folder } from "lux9";
export default ({ stateFolder }) => {
  const write = (text) => Deno.writeTextFileSync(stateFolder + "/saves", text + ";", { append: true });
  return files(folder(() => ({ note: document({ write }) })));
};`;
  await node.order("add", "d", { module: node.source("d.ts", source), at: "/d" });
  const half = new TextEncoder().encode("half");
  async function halfWritten(): Promise<RemoteFile> {
    const file = await node.client.open("/d/note", O.WRONLY | O.TRUNC);
    await file.write(0, half);
    return file;
  }
  const swapped = await halfWritten();
  await node.order("swap", "d", { probation: 0 });
  await swapped.write(half.length, half);
  await swapped.close();
  for (const command of ["kill", "restart"]) {
    const file = await halfWritten();
    await node.write("/proc/d/ctl", command);
    await assert.rejects(file.write(half.length, half), { code: "EIO" });
    await assert.rejects(file.close(), { code: "EIO" });
  }
  assert.equal(Deno.readTextFileSync(`${node.home}/servers/d/state/saves`), "halfhalf;");
});
