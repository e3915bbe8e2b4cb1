import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import type { AddressInfo, Socket } from "node:net";
import { connect } from "lux9";
import { Meter } from "../../../docs/examples/meter.ts";
import { until } from "../../../tests/support/slowness.ts";
import { Pty } from "../testing/pty.ts";
import modbus, { type ModbusOptions, stop } from "./main.ts";
import { RoundRobin, WAITING_MAX } from "./round_robin.ts";

const registers: ModbusOptions["registers"] = {
  a: { holding: 0, write: true },
  b: { holding: 1 },
  "west/relay": { coil: 3, write: true },
  "west/energy": { holding: 2, type: "u32", write: true },
  wrong: { input: 999 },
};
/** Frames of id 1 that pymodbus made: the reads of `a` and `b`, and answers with the values 10 and 11. */
const READ_A = "010300000001840a";
const READ_B = "010300010001d5ca";
const TEN = "010302000a3843";
const ELEVEN = "010302000bf983";

async function started(options: Omit<ModbusOptions, "registers">) {
  const errors: (string | undefined)[] = [];
  const tree = await connect(modbus, {
    options: { ...options, registers },
    setTrouble: (text) => errors.push(text),
  });
  return {
    tree,
    troubles: errors,
    [Symbol.asyncDispose]: () => stop().then(() => tree[Symbol.asyncDispose]()),
  };
}

/** Answers each request with the next reply, and records it. */
function scripted(pty: Pty, replies: string[]): string[] {
  const requests: string[] = [];
  pty.onBytes = () => {
    if (pty.received.length < 8) return;
    requests.push(pty.received.toString("hex"));
    pty.received = Buffer.alloc(0);
    pty.send(Uint8Array.fromHex(replies.shift() ?? ""));
  };
  return requests;
}

Deno.test("modbus RTU finds an answer amid noise", async () => {
  using pty = new Pty();
  await using driver = await started({ device: pty.path, timeoutMs: 60_000 });
  const requests = scripted(pty, [`00010302ff0183${TEN}ff`, "01".repeat(9000) + ELEVEN]);
  assert.deepEqual([await driver.tree.readText("/a"), await driver.tree.readText("/b")], ["10\n", "11\n"]);
  assert.deepEqual(requests, [READ_A, READ_B]);
});

Deno.test("modbus RTU reports silence and noise, and never repeats a write", async () => {
  using pty = new Pty();
  await using driver = await started({ device: pty.path, timeoutMs: 20 });
  const { tree, troubles } = driver;
  const status = async () => JSON.parse(await tree.readText("/status.json"));
  await assert.rejects(tree.readText("/a"), { code: "ETIMEDOUT", message: /Id 1, holding 0: no answer/ });
  assert.match(troubles.at(-1)!, /the last request to id 1 failed/);
  // Under load even the scripted bytes may come too late.
  const damaged = TEN.replace("0a", "0b");
  scripted(pty, Array(1000).fill(damaged));
  await until(
    "noise is reported",
    () => tree.readText("/a").then(assert.fail, ({ code }) => code === "EPROTO"),
  );
  const { requests } = await status();
  await assert.rejects(tree.writeFile("/a", "1"), /may have taken the value/);
  assert.equal((await status()).requests, requests + 1);
  scripted(pty, Array(1000).fill(TEN));
  await until("it reads again", () => tree.readText("/a").then((text) => text === "10\n", () => false));
  assert.equal(troubles.at(-1), undefined);
});

Deno.test("modbus RTU does not take a late answer for that of the next request", async () => {
  using pty = new Pty();
  await using driver = await started({ device: pty.path, timeoutMs: 300 });
  const next = assert.rejects(driver.tree.readText("/a"), { code: "ETIMEDOUT" }).then(() =>
    driver.tree.readText("/b")
  );
  await until("the first request has timed out", () => driver.troubles.at(-1) !== undefined);
  pty.send(Uint8Array.fromHex(TEN));
  scripted(pty, [ELEVEN]);
  assert.equal(await next, "11\n");
});

Deno.test("modbus RTU does not take an adapter's echo for the answer to a write", async () => {
  const WRITE = "010600000001480a";
  const REFUSAL = "0186030261";
  using pty = new Pty();
  {
    await using driver = await started({ device: pty.path, timeoutMs: 60_000 });
    const requests = scripted(pty, [READ_A + TEN, WRITE + REFUSAL, WRITE + WRITE]);
    await assert.rejects(driver.tree.writeFile("/a", "1"), { code: "EINVAL" });
    await driver.tree.writeFile("/a", "1");
    assert.deepEqual(requests, [READ_A, WRITE, WRITE]);
  }
  await using driver = await started({ device: pty.path, timeoutMs: 60_000 });
  const requests = scripted(pty, [TEN, WRITE, WRITE]);
  for (const text of ["1", "1"]) await driver.tree.writeFile("/a", text);
  assert.deepEqual(requests, [READ_A, WRITE, WRITE]);
});

Deno.test("modbus TCP shares one connection, and makes a new one when that ends", async () => {
  const meter = new Meter();
  await using server = await meter.listen(0);
  const sockets: Socket[] = [];
  server.on("connection", (socket) => sockets.push(socket));
  await using driver = await started({
    address: `127.0.0.1:${(server.address() as AddressInfo).port}`,
    timeoutMs: 60_000,
  });
  const { tree } = driver;
  await Promise.all([
    tree.writeFile("/a", "7\n"),
    tree.writeFile("/west/relay", "1"),
    tree.writeFile("/west/energy", "65538"),
  ]);
  assert.deepEqual([meter.holding.toString("hex", 0, 8), meter.coils[3]], ["0007000000010002", 1]);
  const paths = Array.from({ length: 60 }, (_, i) => ["/a", "/b", "/west/relay"][i % 3]);
  assert.equal(
    (await Promise.all(paths.map((path) => tree.readText(path)))).join(""),
    "7\n0\n1\n".repeat(20),
  );
  await assert.rejects(tree.readText("/wrong"), { code: "ENXIO", message: /illegal data address/ });
  await assert.rejects(tree.writeFile("/b", "1"), { code: "EACCES" });
  assert.equal(sockets.length, 1);
  sockets[0].end("HTTP/1.1 400 Bad Request\r\n");
  assert.equal(await tree.readText("/west/energy"), "65538\n");
  assert.equal(sockets.length, 2);
});

Deno.test("RoundRobin lets users take turns, skips cancelled jobs, and has a bound", async () => {
  const turns = new RoundRobin();
  const { signal } = new AbortController();
  const cancel = new AbortController();
  const order: string[] = [];
  const run = (name: string, until = signal) =>
    turns.run(name[0], until, async () => void await order.push(name));
  const all = [
    run("a1"),
    run("a2"),
    run("a3"),
    run("b1"),
    assert.rejects(run("b2", cancel.signal)),
    run("b3"),
  ];
  cancel.abort();
  await Promise.all(all);
  assert.deepEqual(order, ["a1", "b1", "a2", "b3", "a3"]);
  const crowd = Array.from({ length: WAITING_MAX + 2 }, () => run("c").then(() => "ran", ({ code }) => code));
  assert.equal((await Promise.all(crowd)).at(-1), "ENOBUFS");
});
