import assert from "node:assert/strict";
import { exists, PROGRAM_ROOT } from "../../os/mod.ts";
import { lux9, ok } from "../../tests/support/lux9_command.ts";
import { KINDS } from "./main.ts";

Deno.test("every script names files that exist", () => {
  const commands = Object.values(KINDS).flatMap(Object.values).map(({ command }) => command);
  const files = commands.join(" ").match(/\S+\.ts\b/g)!;
  assert.deepEqual(files.filter((file) => !exists(`${PROGRAM_ROOT}/${file}`)), []);
});

Deno.test("a task lists its scripts, and refuses an unknown one", async () => {
  assert.match(await ok("task", "bench"), /^ {2}mount +lux9 mount next to sshfs/m);
  const { code, err } = await lux9("task", "suite", "none");
  assert.equal(code, 2);
  assert.match(err, /^There is no suite none\.[^]*power-loss/);
});

Deno.test("a script gets its arguments, and its task ends with its code", async () => {
  const { code, err } = await lux9("task", "simulate", "copies", "--count", "not a number");
  assert.equal(code, 1);
  assert.match(err, /--first and --count are numbers/);
});
