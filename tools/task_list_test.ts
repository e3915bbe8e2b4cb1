import assert from "node:assert/strict";
import config from "../deno.json" with { type: "json" };
import { ok } from "../tests/support/lux9_command.ts";

Deno.test("./lux9 task lists every task in one group, with a description", async () => {
  const listed: string[] = (await ok("task")).match(/(?<=^ {2})\S+/gm) ?? [];
  for (const [name, { description }] of Object.entries(config.tasks)) {
    assert.ok(description, `Give ${name} a description in deno.json`);
    const count = listed.filter((other) => other === name).length;
    assert.equal(count, 1, `${name} is in ${count} groups: change GROUPS in tools/task_list.ts`);
  }
});
