/** `lux9 mount` and `lux9 umount`, by FUSE and by the Linux kernel as root, and README's session by the latter. */
import assert from "node:assert/strict";
import { matches } from "../docs/masks.ts";
import { sessionsOf } from "../docs/session.ts";
import type { FlowsResult } from "./flows/flows.ts";
import { rigMissing } from "./fuse/rig.ts";
import { PROJECT_ROOT } from "./guest/cache.ts";
import { guestMissing, projectMissing } from "./guest/mod.ts";
import { interopTest } from "./interop_test_case.ts";
import { mountsByFuse, mountsInGuest, outputsInGuest } from "./mount/mount.ts";

const external = Deno.env.get("LUX9_TEST_ADDR") === undefined
  ? undefined
  : "only a node of our own has a home";
const noGuest = external ?? await guestMissing() ?? projectMissing();

interopTest("lux9 mount by FUSE, and umount", external ?? rigMissing(), async () => {
  mustPass(await mountsByFuse());
});

interopTest("lux9 mount by the Linux kernel as root, and umount", noGuest, async () => {
  mustPass(await mountsInGuest());
});

interopTest("README: its mount works where the Linux kernel mounts", noGuest, async () => {
  const session = sessionsOf(await Deno.readTextFile(`${PROJECT_ROOT}/README.md`))
    .find((steps) => steps[0].command.includes("lux9 mount"));
  if (session === undefined) throw new Error("README mounts nothing");
  // wasmtime is not in the guest, where compiling a module would take minutes.
  const steps = session.filter(({ command }) => !command.includes("/x/"));
  const outputs = await outputsInGuest([
    ...steps.map(({ command }) => command),
    "lux9 cat /data/notes/today.txt",
  ]);
  assert.equal(outputs.at(-1)!.trim(), "buy stamps");
  for (const [index, { command, expected, line }] of steps.entries()) {
    // The README shows the messages of a FUSE mount in a user's folder.
    if (/lux9 u?mount/.test(command) && /mounted/.test(outputs[index])) continue;
    if (matches(expected, outputs[index])) continue;
    throw new Error(`README.md:${line}: ${command}\nshown:\n${expected}\nprinted:\n${outputs[index]}`);
  }
});

function mustPass({ failed, failures }: FlowsResult): void {
  if (failed > 0) throw new Error(`${failed} flows failed\n${failures}`);
}
