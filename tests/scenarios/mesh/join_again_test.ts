import assert from "node:assert/strict";
import { joinAtStart } from "../../../cli/mesh/joining.ts";
import { meshStatusOf } from "../../../services/jobs/mesh/order_mesh.ts";
import { order } from "../../../faces/client/control/mod.ts";
import { createInvitation } from "../../../faces/client/invitation/mod.ts";
import { treeOf } from "../../agreed/local_node.ts";
import { slow } from "../../support/form.ts";
import { until } from "../../support/slowness.ts";
import { lux9, ok } from "../../support/lux9_command.ts";
import { TestNode } from "../../support/node.ts";

const yaml = 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false}\n';

Deno.test("a node joins again at the moment when its status says that it was removed", async () => {
  await using alpha = await TestNode.start({ yaml, data: "volume" });
  await using beta = await TestNode.start({ yaml, data: "volume" });
  await using tree = await treeOf(beta.home);
  const state = async () =>
    JSON.parse(new TextDecoder().decode(await tree.readFile("/mesh/status.json"))).state;
  await ok("mesh", "init", "lab", "--name", "alpha", "--home", alpha.home);
  const join = (line: string) => order(tree, ["mesh", "join", line.trim(), "beta"], "/ctl");
  await join(await ok("invite", "--home", alpha.home));

  // Only a replacement's invitation outlasts the removal. A command would take too long to end.
  await using admin = await treeOf(alpha.home);
  const terms = { role: "member", until: 4_000_000_000, uses: 1, replace: "beta" };
  const line = await createInvitation(admin, await meshStatusOf(admin), terms);
  await until("beta knows of its removal", async () => await state() === "removed", 30_000);
  await join(line);
  assert.notEqual(await state(), "removed");
});

slow.test("init and up --join do not bring a removed node back by its old invitation", async () => {
  await using alpha = await TestNode.start({ yaml, data: "volume" });
  await using beta = await TestNode.start({ yaml, data: "volume" });
  await using tree = await treeOf(beta.home);
  const isRemoved = async () => (await meshStatusOf(tree)).state === "removed";
  const invite = () => ok("invite", "--uses", "5", "--home", alpha.home);
  await ok("mesh", "init", "lab", "--name", "alpha", "--home", alpha.home);
  const line = await invite();
  await joinAtStart(tree, beta.home, line, "beta");
  const revoked = await lux9("mesh", "revoke", "beta", "--home", alpha.home);
  assert.match(revoked.err, /Cancelled the invitation \w+ \(member, from alpha, 4 uses left\)/);
  await until("beta knows of its removal", isRemoved, 30_000);

  await joinAtStart(tree, beta.home, line, "beta");
  assert.ok(await isRemoved());
  const file = `${beta.home}/invitation`;
  await Deno.writeTextFile(file, line);
  const init = await lux9("init", "--join", file, "--home", beta.home);
  assert.match(init.err, /removed after it joined by this invitation/);

  await joinAtStart(tree, beta.home, await invite(), "beta");
  assert.ok(!await isRemoved());
});
