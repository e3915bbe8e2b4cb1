import assert from "node:assert/strict";
import { volumeRow } from "./volume_row.ts";
import type { VolumeStatus } from "../../services/mesh/mod.ts";

type Here = NonNullable<VolumeStatus["here"]>;

const SOME = { files: 2, bytes: 3_000_000 };
const SAME = { node: "beta", state: "differs", behind: 0, hasSameRecords: true } as const;

Deno.test("volumeRow: says what is missing in files and bytes, and which nodes have all contents", () => {
  const cases: [Partial<Here>, string][] = [
    [{ isEqual: true, copies: [{ ...SAME, state: "equal" }] }, "equal"],
    [
      { isEqual: true, missing: SOME, complete: ["beta"], copies: [{ ...SAME, state: "equal" }] },
      "equal, all contents are on beta",
    ],
    [{ copies: [{ ...SAME, unsent: SOME }] }, "beta has not sent 2 files (3.0 MB)"],
    [{}, "no other node has a replica, all contents are on alpha"],
    [
      { missing: SOME, complete: [] },
      "no other node has a replica, the contents of 2 files (3.0 MB) are not here, no connected node has all contents",
    ],
    [
      { copies: [{ ...SAME, missing: SOME }] },
      "beta lacks the contents of 2 files (3.0 MB), all contents are on alpha",
    ],
    [
      { unsent: SOME, copies: [{ ...SAME, missing: { files: 0, bytes: 0 } }] },
      "2 files (3.0 MB) not sent yet, all contents are on alpha",
    ],
    [
      { copies: [{ node: "beta", state: "away", lacks: SOME }] },
      "no other replica is connected, beta is away and may lack 2 files (3.0 MB), all contents are on alpha",
    ],
    [
      { isPaused: true, copies: [{ node: "beta", state: "away", lacks: SOME }] },
      "paused, beta may lack 2 files (3.0 MB), all contents are on alpha",
    ],
    [
      {
        copies: [1, 4, 2, 3].map((files) => ({
          node: `n${files}`,
          state: "away",
          lacks: { ...SOME, files },
        })),
      },
      "no other replica is connected, 4 replicas are away and may lack up to 4 files (3.0 MB), all contents are on alpha",
    ],
    [
      { isEqual: true, isReceiveOnly: true, copies: [{ node: "beta", state: "away", isPaused: true }] },
      "equal, receive-only, paused on beta",
    ],
  ];
  for (const [more, text] of cases) {
    const here: Here = { name: "v", at: ["/v"], state: "whole", complete: ["alpha"], copies: [], ...more };
    const volume = { name: "v", volume: "", sharer: "alpha", isReadOnly: false, holders: ["alpha"], here };
    assert.equal(volumeRow(volume)[1], `/v ${text}`);
  }
});
