import assert from "node:assert/strict";
import { deletablePoint } from "./deletable_point.ts";

const snapshotOf = (holder) => ({ name: "s", holders: [holder] });
const POINTS = [
  { id: "plain" },
  { id: "own snapshot", snapshot: snapshotOf("me") },
  { id: "other's snapshot", snapshot: snapshotOf("other") },
  { id: "foreign", snapshot: snapshotOf("me"), isForeign: true },
  { id: "present" },
].map((point, number) => ({ ...point, number }));

Deno.test("any restore point can be deleted but the present state and this node's own snapshots", () => {
  for (const id of ["plain", "other's snapshot", "foreign"]) {
    assert.equal(deletablePoint(id, POINTS, "me").id, id);
  }
  for (const id of ["present", "own snapshot"]) {
    assert.throws(() => deletablePoint(id, POINTS, "me"), { code: "EINVAL" });
  }
  for (const id of ["pla", ""]) assert.throws(() => deletablePoint(id, POINTS, "me"), { code: "ENOENT" });
});
