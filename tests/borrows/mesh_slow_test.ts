/** A borrow of a volume that is shared in a mesh. */
import assert from "node:assert/strict";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { until } from "../support/slowness.ts";

interopTest("another node's change arrives after a borrow, by itself", await networkMissing(), async () => {
  await using lab = await Lab.meshed(["here", "there"]);
  const [here, there] = lab.nodes;
  const flag = `${lab.network.folder}/held`;
  const script = ': >"$0"; while test -e "$0"; do sleep 0.1; done';
  const borrowing = here.run("borrow", "--shared", "/data", "--", "sh", "-c", script, flag);
  await until("it is held", () => Deno.stat(flag).then(() => true, () => false), 30_000);
  await there.run("mkdir", "/data/theirs");
  const namesHolder = async () => (await here.run("mesh", "status")).includes("/data is borrowed shared");
  await until("the status names the holder", namesHolder, 30_000);
  assert.equal(await here.run("ls", "/data"), "");
  await Deno.remove(flag);
  await borrowing;
  await until("the change arrives", async () => await here.run("ls", "/data") === "theirs/\n", 30_000);
});
