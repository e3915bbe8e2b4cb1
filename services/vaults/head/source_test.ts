import assert from "node:assert/strict";
import type { Head } from "./head.ts";
import { takenOverBy } from "./source.ts";

function head(serial: number, source: string | undefined, format = 4): Head {
  const mark = source && { key: source, incarnation: "", node: `${source}-host` };
  return { format, time: 0, lineage: [["own", serial]], source: mark } as unknown as Head;
}

Deno.test("takenOverBy: tells a takeover from other changes of the mark", () => {
  const source = { head: head(2, "own"), wasSource: true };
  const cases: [string, Head, string, Parameters<typeof takenOverBy>[1], string | undefined][] = [
    ["own mark", head(2, "own"), "own", source, undefined],
    ["another mark", head(2, "heir"), "heir", source, "heir-host"],
    ["the heir has removed its mark", head(2, undefined), "heir", source, ""],
    ["and that was noticed before", head(2, undefined), "heir", { takenOverBy: "heir-host" }, "heir-host"],
    ["taken back", head(3, "own"), "own", { takenOverBy: "heir-host" }, undefined],
    ["this node has removed its mark", head(3, undefined), "own", source, undefined],
    ["0.3.0 has dropped it", head(2, undefined, 3), "old", { ...source, head: head(2, "own", 3) }, undefined],
    ["an old head with the predecessor's mark", head(1, "first"), "first", source, undefined],
    ["never the source", head(2, "other"), "other", { head: head(2, undefined) }, undefined],
  ];
  for (const [name, head, by, memory, expected] of cases) {
    assert.equal(takenOverBy({ head, by }, memory, ["own"]), expected, name);
  }
});
