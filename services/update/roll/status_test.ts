import assert from "node:assert/strict";
import { statusLines } from "./status.ts";

function finishedRollbackLine(versions: Record<string, string>): string {
  const nodes = Object.entries(versions).map(([name, version]) => (
    { name, version, channel: "manual", arch: "x86_64", failures: [], isAway: false }
  ));
  const roll = { kind: "rollback", version: "0.3.0", state: "done", remaining: [] } as const;
  return statusLines({ ...nodes[0], node: nodes[0].name, isPaused: false, skipped: [], roll, nodes })[1];
}

Deno.test("a finished rollback names the nodes that still run the version", () => {
  assert.equal(finishedRollbackLine({ alpha: "0.2.0" }), "The rollback from 0.3.0 is done");
  assert.equal(
    finishedRollbackLine({ alpha: "0.2.0", beta: "0.3.0" }),
    "The rollback from 0.3.0 has ended, but beta cannot go back: roll a newer release",
  );
});

Deno.test("a node that waits for its turn to leave a withdrawn version is not told to roll back", () => {
  const node = {
    name: "beta",
    version: "0.3.0",
    channel: "manual",
    arch: "x86_64",
    failures: [],
    isAway: false,
  };
  const roll = { kind: "rollback", version: "0.3.0", state: "running", remaining: ["beta"] } as const;
  const nodes = [{ ...node, withdrawn: "loses locks" }];
  const lines = statusLines({ ...node, node: "beta", isPaused: false, skipped: [], roll, nodes });
  assert.match(lines.at(-1)!, /was withdrawn \(loses locks\); waits$/);
});
