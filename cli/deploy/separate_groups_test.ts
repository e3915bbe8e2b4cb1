import assert from "node:assert/strict";
import { separateGroups } from "./separate_groups.ts";

const groupsOf = (reached: Record<string, string[]>, others: string[] = []) =>
  separateGroups(new Map(Object.entries(reached)), others);

Deno.test("separateGroups: a later host joins the groups that it reaches", () => {
  assert.deepEqual(groupsOf({ pi: [], nas: [], vps: ["pi", "nas"] }), [["nas", "pi", "vps"]]);
  assert.deepEqual(groupsOf({ pi: ["desk"], nas: ["tv"] }, ["desk", "tv"]), [["desk", "nas", "pi", "tv"]]);
});

Deno.test("separateGroups: finds islands, and a host that reaches nobody", () => {
  assert.deepEqual(groupsOf({ a: [], b: ["a"], c: ["d"], d: [] }), [["a", "b"], ["c", "d"]]);
  assert.deepEqual(groupsOf({ pi: [] }, ["desk", "tv"]), [["desk", "tv"], ["pi"]]);
});
