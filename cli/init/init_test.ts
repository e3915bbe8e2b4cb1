import assert from "node:assert/strict";
import { lux9 } from "../../tests/support/lux9_command.ts";
import { TestNode } from "../../tests/support/node.ts";

Deno.test("the plan of init --config names the rights that the file gives", async () => {
  await using node = await TestNode.start({ yaml: "{}\n", data: "volume" });
  const file = `${node.home}/next.yaml`;
  await Deno.writeTextFile(file, "export: [{path: /data, to: [beta]}]\n");
  const { code, out } = await lux9("init", "--config", file, "--json", "--home", node.home);
  assert.equal(code, 2);
  assert.match(JSON.parse(out).notes.join("\n"), /^export: .*beta/m);
});
