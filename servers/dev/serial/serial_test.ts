import assert from "node:assert/strict";
import { connect, O, type RemoteFile } from "lux9";
import { until } from "../../../tests/support/slowness.ts";
import { Pty } from "../testing/pty.ts";
import serial, { stop } from "./main.ts";
import { Reader, UNREAD_BYTES_MAX } from "./reader.ts";

const ALL_BYTES = Uint8Array.from({ length: 256 }, (_, i) => i);

async function readExactly(file: RemoteFile, count: number): Promise<Uint8Array> {
  const bytes: number[] = [];
  while (bytes.length < count) bytes.push(...await file.readBytes(0, count - bytes.length));
  return Uint8Array.from(bytes);
}

Deno.test("serial: readers, one writer, settings and unplugging", async (t) => {
  const stateFolder = await Deno.makeTempDir();
  await using cleanUp = new AsyncDisposableStack();
  cleanUp.defer(() => Deno.remove(stateFolder, { recursive: true }));
  cleanUp.defer(stop);
  const device = `${stateFolder}/tty`;
  let error: string | undefined;
  const start = async (line: string) =>
    cleanUp.use(
      await connect(serial, { stateFolder, options: { device, line }, setTrouble: (text) => error = text }),
    );
  let tree = await start("b4800");
  const status = async () => JSON.parse(await tree.readText("/status.json"));
  using pty = new Pty();

  await t.step("it waits for its device", async () => {
    assert.match(error!, /is not there/);
    await assert.rejects(tree.open("/data"), { code: "ENODEV" });
    await Deno.symlink(pty.path, device);
    await until("the line is open", () => error === undefined);
    assert.equal((await status()).line, "b4800 l8 pn s1 m0");
    assert.deepEqual(await Array.fromAsync(tree.list("/"), ({ name }) => name), [
      "ctl",
      "status",
      "status.json",
    ]);
  });

  await t.step("each reader gets every byte since its open, unchanged", async () => {
    await using both = await tree.open("/data", O.RDWR);
    await using other = await tree.open("/data");
    const waiting = readExactly(both, 256);
    await both.write(0, ALL_BYTES);
    await until("the bytes are sent", () => pty.received.length >= 256);
    pty.send(ALL_BYTES);
    assert.deepEqual([await waiting, await readExactly(other, 256)], [ALL_BYTES, ALL_BYTES]);
    assert.deepEqual(new Uint8Array(pty.received), ALL_BYTES);
  });

  await t.step("a second writer gets the line when the first closes it, and else EBUSY", async () => {
    const first = await tree.open("/data", O.WRONLY);
    await assert.rejects(tree.open("/data", O.WRONLY), { code: "EBUSY", message: /owner has borrowed/ });
    const second = tree.open("/data", O.WRONLY);
    await first.close();
    await (await second).close();
    assert.equal((await status()).writer, undefined);
  });

  await t.step("ctl takes all words or none, and its settings outlast the process", async () => {
    await assert.rejects(tree.writeFile("/ctl", "b300 x1"), { code: "EINVAL" });
    await assert.rejects(tree.writeFile("/ctl", "d1"), { code: "ENOTTY" });
    assert.equal(await tree.readText("/ctl"), "b4800 l8 pn s1 m0\n");
    // A pty has no parity, and the status says what holds.
    await tree.writeFile("/ctl", "b250000 s2 pe k 1 f\n");
    for (const [line, expected] of [["b4800", "b250000 l8 pn s2 m0"], ["b300", "b300 l8 pn s1 m0"]]) {
      await stop();
      tree = await start(line);
      assert.equal((await status()).line, expected);
    }
  });

  await t.step("unplugging ends reads and writes", async () => {
    await using file = await tree.open("/data", O.RDWR);
    const waiting = assert.rejects(file.readBytes(0, 1), { code: "ENODEV" });
    await Deno.remove(device);
    pty[Symbol.dispose]();
    await waiting;
    await assert.rejects(file.write(0, ALL_BYTES), { code: "ENODEV" });
    assert.equal((await status()).state, "failing");
  });
});

Deno.test("Reader keeps a bounded amount, and reports the gap where it is", async () => {
  const reader = new Reader();
  const { signal } = new AbortController();
  assert.equal(reader.add(new Uint8Array(UNREAD_BYTES_MAX)), 0);
  assert.equal(reader.add(Uint8Array.of(1, 2)), 2);
  assert.equal((await reader.read(10, signal)).length, 10);
  assert.equal(reader.add(Uint8Array.of(3)), 1);
  assert.equal((await reader.read(Infinity, signal)).length, UNREAD_BYTES_MAX - 10);
  await assert.rejects(reader.read(1, signal), { code: "EOVERFLOW", message: /^3 bytes/ });
  reader.add(Uint8Array.of(4));
  assert.deepEqual(await reader.read(9, signal), Uint8Array.of(4));
});
