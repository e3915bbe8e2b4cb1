import assert from "node:assert/strict";
import { commandReference, PAGE } from "./command_reference.ts";

Deno.test("the reference of commands is current", async () => {
  assert.equal(await Deno.readTextFile(PAGE), await commandReference(), "run ./lux9 task generate commands");
});
