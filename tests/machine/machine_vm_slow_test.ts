/** `lux9 image run`, and updates of the machine. */
import assert from "node:assert/strict";
import { isKvmWanted } from "../interop/guest/acceleration.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab } from "../mesh/lab.ts";
import { VERSION } from "../../cli/version.ts";
import { Box, boxMissing } from "./box.ts";
import { LAUNCHER } from "../../os/mod.ts";

/** The emulated machine receives, verifies, unpacks and compiles a whole release. */
const UPDATE_MS = 30 * 60_000;
const CONFIG = `update: {channel: manual, timeoutSeconds: 900, soakSeconds: 1}
devices: {sys: {driver: sys}}
mesh: {tpm: /dev/tpmrm0}
`;
const missing = await boxMissing("qemu-system-x86_64", "swtpm");

interopTest("an image joins, survives a bad update, and attests a good one", missing, async (t) => {
  await using stack = new AsyncDisposableStack();
  const box = new Box(stack.use(await Lab.start(["alpha"])).nodes[0], "x86_64");
  await box.build(CONFIG);
  const emulate = isKvmWanted() ? [] : ["--emulate"];
  const machine = stack.use(
    box.start(LAUNCHER, "image", "run", box.image, ...emulate, "--", ...await box.tpm(stack)),
  );

  await t.step("it boots and joins", async () => {
    await machine.says(/eth0: 10\.0\.2\.15\/24 via 10\.0\.2\.2/);
    await machine.says(/serves your tree/);
    assert.equal(JSON.parse(await box.run("cat", "/machine/status.json")).name, "box");
    assert.match(await box.run("cat", "/machine/log"), /lux9: Mounted \/dev\/vda2/);
    assert.match(await box.run("ls", "/dev/sys"), /memory/);
    await box.put("kept\n", "/data/note");
  });

  await t.step("it survives a bad update", async () => {
    // Its program loads, and dies when it has taken over the home.
    await box.publish("9.0.0", ["services/node.ts", "const { lock } = taken;", "$&\n  Deno.exit(7);"]);
    await box.retry(["update", "roll", "9.0.0", "--canary", "box"]);
    await machine.says(/Trying 9\.0\.0[^]*9\.0\.0 has failed/, UPDATE_MS);
    assert.equal(JSON.parse(await box.run("cat", "/status.json")).version, VERSION);
  });

  await t.step("it keeps a good update and a file across a reboot", async () => {
    await box.publish("9.0.1");
    await box.retry(["update", "roll", "9.0.1", "--canary", "box"]);
    await machine.says(/9\.0\.1 has passed/, UPDATE_MS);
    await box.put("reboot\n", "/machine/ctl");
    await machine.says(/Stopped: all data is on disk[^]*Unmounted the disk/);
    await machine.says(/9\.0\.1 serves your tree/);
    assert.equal(await box.run("cat", "/data/note"), "kept\n");
  });

  await t.step("the release on its disk was measured, but not its kernel", async () => {
    const said = await box.attest(0);
    assert.match(said, /PCR 15: release 9\.0\.1 .* equal to the signed release/);
    assert.match(said, /did not measure: kernel, command line, initramfs/);
  });

  await t.step("the power button shuts it down", async () => {
    machine.process.kill("SIGINT");
    await machine.says(/Powering off[^]*Unmounted the disk/);
    assert.equal((await machine.process.status).code, 0);
  });
});
