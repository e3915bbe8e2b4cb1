/** The rows of the table of failures in which the machine never joins. */
import assert from "node:assert/strict";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab } from "../mesh/lab.ts";
import { mustRun } from "../interop/command.ts";
import { until } from "../support/slowness.ts";
import { STEP_MS } from "./console.ts";
import { Box, boxMissing } from "./box.ts";
import { LAUNCHER } from "../../os/mod.ts";

const missing = await boxMissing(`qemu-system-${Deno.build.arch}`, "debugfs");

interopTest("an image that cannot start", missing, async (t) => {
  await using lab = await Lab.start(["alpha"]);
  const box = new Box(lab.nodes[0], Deno.build.arch);
  await box.build("{}");
  const boot = (...more: string[]) =>
    box.start(LAUNCHER, "image", "run", box.image, "--emulate", "--", "-snapshot", ...more);

  await t.step("the console says that the invitation has expired", async () => {
    await using machine = boot("-rtc", `base=${new Date().getFullYear() + 2}-01-01`);
    await machine.says(/invitation.* expired.*\n/);
  });

  await t.step("the kernel dies with the first process, and reboots", async () => {
    await mustRun("debugfs", ["-w", "-R", "rm name", `${box.image}/disk.img?offset=${256 << 20}`]);
    // QEMU then exits in place of the reboot.
    await using machine = boot("-no-reboot");
    await machine.says(/Cannot start: .*name[^]*Attempted to kill init/);
    await until("it reboots", () => machine.isOff, STEP_MS);
    assert.equal((await machine.process.status).code, 0);
  });
});
