/** A node for the tests of the keeper: HOME VERSION GOAL. 1.0.0 asks once for GOAL. 2.0.0 is healthy, 3.0.0 is not. With the GOAL "crash", 2.0.0 crashes. */
import { existsSync } from "node:fs";
import { KeeperLink } from "../keeper_link.ts";
import { Starts } from "../starts.ts";

const [home, version, goal] = Deno.args;
const link = await KeeperLink.connect(version);
link.ending.then(() => Deno.exit(0));
const { trial, last } = link.state;
if (trial) {
  Deno.writeTextFileSync(`${home}/lux9.yaml`, "new");
  const answered = new Promise<void>((resolve) => link.changed.once(resolve));
  link.say(version === "2.0.0" ? { kind: "healthy" } : { kind: "unhealthy", reason: "it is ill" });
  await answered;
} else if (goal && !last) {
  const from = { version, storageFormat: 7, folder: `${home}/1.0.0` };
  const next = {
    id: "1",
    version: goal,
    storageFormat: 7,
    from,
    isRollback: false,
    timeoutMs: 600_000,
    hadPeers: false,
  };
  if (await link.prepare(next)) {
    link.say({ kind: "switch" });
    await link.ending;
  }
}
if (version === "2.0.0" && goal === "crash") Deno.exit(9);
if (goal === "crash once" && !existsSync(`${home}/crashed`)) {
  Deno.writeTextFileSync(`${home}/crashed`, "");
  Deno.exit(9);
}
new Starts(home).clear();
// The exit code names the version that serves in the end.
Deno.exit(parseInt(version));
