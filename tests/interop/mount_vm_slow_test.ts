/** `lux9 mount` and `lux9 umount`, by the Linux kernel as root, and README's session in such a mount. */
import assert from "node:assert/strict";
import { matches } from "../docs/masks.ts";
import { sessionsOf } from "../docs/session.ts";
import { PROJECT_ROOT } from "./guest/cache.ts";
import { guestMissing, projectMissing } from "./guest/mod.ts";
import { interopTest } from "./interop_test_case.ts";
import { mountsInGuest, outputsInGuest } from "./mount/mount.ts";

const external = Deno.env.get("LUX9_TEST_ADDR") === undefined
  ? undefined
  : "only a node of our own has a home";
const noGuest = external ?? await guestMissing() ?? projectMissing();

interopTest("lux9 mount by the Linux kernel as root, and umount", noGuest, async () => {
  const { failed, failures } = await mountsInGuest();
  assert.equal(failed, 0, failures);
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
