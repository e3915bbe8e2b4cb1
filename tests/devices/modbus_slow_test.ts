/** The drivers modbus and serial of a real node, judged by pymodbus and mbpoll. */
import assert from "node:assert/strict";
import { O, type RemoteFile, Tree } from "../../9p/mod.ts";
import { freePort } from "../../tools/test/free_port.ts";
import { mustRun } from "../interop/command.ts";
import { Rig, rigMissing, sh } from "../interop/fuse/rig.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { cable, pymodbus, pymodbusMissing } from "./far_ends.ts";
import { eventually } from "../support/slowness.ts";

const MAP = ["--map", `${import.meta.dirname}/meter.yaml`, "--timeout", "30s"];
const READINGS = "1234.5 W\n-12.3 °C\n1152921504606846977 Wh\n1\n-0.1 W";

async function mbpoll(...words: string[]): Promise<string> {
  return /^\[\d+\]:\s+(\S+)/m.exec(await mustRun("mbpoll", ["-0", "-1", "-o", "10", ...words]))?.[1] ?? "";
}

async function relay(from: RemoteFile, to: RemoteFile): Promise<never> {
  for (;;) await to.write(0, await from.readBytes(0, 256));
}

interopTest("devices: pymodbus and mbpoll", rigMissing("socat", "mbpoll") ?? pymodbusMissing(), async (t) => {
  await using rig = await Rig.start();
  await using mount = await rig.mount();
  await using tree = await Tree.dial(rig.address);
  const run = (script: string) => sh(`cd "$1"; ${script}`, `${mount.directory}/dev`);
  const json = async (path: string) => JSON.parse(await tree.readText(path));
  const near = `${rig.folder}/near`;
  const far = `${rig.folder}/far`;
  async function plugIn(): Promise<AsyncDisposable> {
    const stack = new AsyncDisposableStack();
    stack.use(await cable(near, far));
    stack.use(await pymodbus("rtu", far));
    return stack;
  }
  const reads = () =>
    eventually(() => tree.readText("/dev/rtu/power").then(() => true, () => false), "it reads");

  await t.step("TCP: mbpoll finds what was written to the files, and the reverse", async () => {
    const port = `${freePort()}`;
    await using _meter = await pymodbus("tcp", port);
    await rig.lux9("dev", "add", "tcp", "modbus", `127.0.0.1:${port}`, ...MAP);
    assert.equal(await run("cd tcp; cat power cold energy door west/power"), READINGS);
    await run("cd tcp; echo 1 >relay; echo 0.25 >ratio; if cat absent; then exit 1; fi");
    assert.match(await rig.lux9("why", "/dev/tcp/absent"), /input 500: exception 2/);
    assert.equal(await mbpoll("-p", port, "-t0", "-r2", "127.0.0.1"), "1");
    assert.equal(await mbpoll("-p", port, "-t4:float", "-r2", "127.0.0.1"), "0.25");
    await mbpoll("-p", port, "-t4", "-r0", "127.0.0.1", "4711");
    assert.equal(await run("cat tcp/limit"), "4711");
  });

  await t.step("RTU: a line that comes later is shared by many programs", async () => {
    assert.match(await rig.lux9("dev", "add", "rtu", "modbus", near, ...MAP), /but .*near is not there/);
    assert.match((await json("/status.json")).serverTrouble, /dev-rtu reports that .*near is not there/);
    await using _plugged = await plugIn();
    await reads();
    const script =
      "cd rtu; for i in 1 2 3 4 5 6; do echo $(cat power cold energy door west/power) & done; wait";
    assert.deepEqual((await run(script)).split("\n"), Array(6).fill(READINGS.replaceAll("\n", " ")));
    assert.equal(
      await run("cd rtu; echo 7 >limit; echo -1.5 >ratio; echo 1 >relay; cat limit ratio relay"),
      "7\n-1.5\n1",
    );
    assert.equal((await json("/status.json")).serverTrouble, undefined);
  });

  await t.step("RTU: it survives unplugging, and its crash touches no other driver", async () => {
    await assert.rejects(tree.readText("/dev/rtu/power"));
    await using _plugged = await plugIn();
    await reads();
    const other = (await json("/proc/dev-tcp/status.json")).pid;
    Deno.kill((await json("/proc/dev-rtu/status.json")).pid, "SIGKILL");
    await reads();
    assert.equal((await json("/proc/dev-tcp/status.json")).pid, other);
    await rig.lux9("dev", "rm", "rtu");
  });

  await t.step("serial: mbpoll reaches pymodbus through the data files of two lines", async () => {
    await using _plugged = await plugIn();
    await using _second = await cable(`${near}2`, `${far}2`);
    await rig.lux9("dev", "add", "a", "serial", near);
    await rig.lux9("dev", "add", "b", "serial", `${near}2`);
    await using a = await tree.open("/dev/a/data", O.RDWR);
    await using b = await tree.open("/dev/b/data", O.RDWR);
    void Promise.allSettled([relay(a, b), relay(b, a)]);
    assert.equal(await mbpoll("-mrtu", "-b9600", "-Pnone", "-t3:float", "-B", "-r0", `${far}2`), "1234.5");
  });
});
