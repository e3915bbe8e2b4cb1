import assert from "node:assert/strict";
import { readdirSync, writeFileSync } from "node:fs";
import { type KeptTurn, KeptTurns } from "./kept_turns.ts";
import type { Change } from "./note.ts";

const CHANGE: Change = { share: "s", node: "n", author: "aaaaaaaaaaa", spans: [[3, 5]] };
const COUNTS = new Map([["s aaaaaaaaaaa", 5]]);

const RUNNING: KeptTurn = {
  member: "n",
  name: "lock/job",
  holder: "running",
  fence: 7,
  note: { fence: 6, changes: [CHANGE], unsent: [] },
  baseline: {
    startMs: 1000,
    replicas: new Map([["s", { logged: 9, counts: COUNTS, pending: new Map([["/office", ["log"]]]) }]]),
  },
};

const LOST: KeptTurn = {
  ...RUNNING,
  holder: "lost",
  lost: {
    hasEnded: false,
    earlier: COUNTS,
    claimed: COUNTS,
    unseen: [{
      share: "s",
      changes: [CHANGE],
      paths: { known: ["/a", "/b"], moves: [["/a", "/b"]], hasUnknown: false },
      busy: ["log"],
      compared: COUNTS,
    }],
  },
};

async function withTurns(test: (kept: KeptTurns, failed: string[]) => Promise<void>): Promise<void> {
  const home = await Deno.makeTempDir();
  const failed: string[] = [];
  try {
    await test(new KeptTurns(`${home}/turns`, (path) => failed.push(path)), failed);
  } finally {
    await Deno.remove(home, { recursive: true });
  }
}

Deno.test("KeptTurns reads back a running turn and a lost one", () =>
  withTurns(async (kept) => {
    assert.deepEqual(kept.read("n"), []);
    for (const turn of [RUNNING, LOST]) await kept.write(turn);
    assert.deepEqual(new Set(kept.read("n")), new Set([RUNNING, LOST]));
  }));

Deno.test("KeptTurns removes a turn that is still being written", () =>
  withTurns(async (kept) => {
    void kept.write(RUNNING);
    kept.remove(RUNNING.holder);
    await kept.close();
    assert.deepEqual(readdirSync(kept.folder), []);
  }));

Deno.test("KeptTurns drops the turns of another mesh, and reports a damaged one", () =>
  withTurns(async (kept, failed) => {
    await kept.write(RUNNING);
    writeFileSync(`${kept.folder}/damaged.json`, "{");
    assert.deepEqual(kept.read("another"), []);
    await kept.close();
    assert.deepEqual([failed, readdirSync(kept.folder)], [[`${kept.folder}/damaged.json`], []]);
  }));
