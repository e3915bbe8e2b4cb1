import assert from "node:assert/strict";
import { pause } from "./pause.ts";
import { Serial } from "./serial.ts";

Deno.test("Serial runs steps in order, and goes on after a failure", async () => {
  const serial = new Serial();
  const ran: string[] = [];
  const failed = serial.run(async () => {
    // A slow step, which the second would overtake.
    await pause(1);
    ran.push("first");
    throw new Error("broken");
  });
  const second = serial.run(() => ran.push("second"));
  await serial.idle;
  assert.deepEqual(ran, ["first", "second"]);
  await assert.rejects(failed, /broken/);
  assert.equal(await second, 2);
});
