import assert from "node:assert/strict";
import type { Item } from "./backlog.ts";
import { findUnsynced, type UnsyncedFacts } from "./find_unsynced.ts";

const SINCE_MS = 10_000;
const END_MS = 20_000;
const WAITING: Item = { kind: "retry", dueMs: 0, tries: 0, sinceMs: 0, hasWriter: true, isHarmless: true };
const FAILED: Item = { ...WAITING, isHarmless: false, isFailure: true, reason: "It keeps changing" };

interface Case {
  readonly item: Item;
  readonly changedMs: number;
  readonly nowMs?: number;
  readonly isOpen?: boolean;
  readonly wasPending?: boolean;
}

function factsOf({ item, changedMs, nowMs = END_MS + 100, isOpen = false }: Case): UnsyncedFacts {
  return {
    items: new Map([["file", item]]),
    held: { folder: 0, tree: 0 },
    now: { dayMs: nowMs, itemMs: nowMs },
    changeTimeMs: () => changedMs,
    isOpenForWriting: () => isOpen,
    lacksTreeVersion: () => Promise.resolve(false),
  };
}

async function afterCommand(one: Case): Promise<"goes on" | "waits" | "is stuck"> {
  const found = await findUnsynced(factsOf(one), {
    side: "folder",
    command: { sinceMs: SINCE_MS, endMs: END_MS, pendingBefore: one.wasPending ? ["file"] : [] },
    awaitedMs: performance.timeOrigin + END_MS + 50,
  });
  if (found === undefined) return "goes on";
  return found.isStuck ? "is stuck" : "waits";
}

Deno.test("a file that is busy before and after a command gets a short time, and stops nobody", async () => {
  const busy = { changedMs: END_MS + 90, wasPending: true };
  assert.equal(await afterCommand({ ...busy, item: WAITING }), "waits");
  assert.equal(await afterCommand({ ...busy, item: WAITING, nowMs: END_MS + 4000 }), "goes on");
  assert.equal(await afterCommand({ ...busy, item: FAILED }), "goes on");
  assert.equal(await afterCommand({ item: FAILED, changedMs: 0, isOpen: true, wasPending: true }), "goes on");
});

Deno.test("a file that has come to rest with the command must be sent, however busy it was", async () => {
  for (const item of [WAITING, FAILED]) {
    const rested = { item, changedMs: END_MS - 1, nowMs: END_MS + 9000, wasPending: true };
    assert.equal(await afterCommand(rested), "waits");
  }
});

Deno.test("a file that became busy during the command needs one copy from after its end", async () => {
  const busy = { changedMs: END_MS + 8000, nowMs: END_MS + 9000 };
  assert.equal(await afterCommand({ ...busy, item: WAITING }), "waits");
  assert.equal(await afterCommand({ ...busy, item: FAILED }), "is stuck");
  assert.equal(await afterCommand({ ...busy, item: { ...WAITING, sinceMs: END_MS + 60 } }), "goes on");
});

Deno.test("the next holder waits for its own busy file only if that lacks the tree's version", async () => {
  const facts = factsOf({ item: FAILED, changedMs: 0 });
  const query = { side: "tree", paths: ["file"] } as const;
  assert.equal(await findUnsynced(facts, query), undefined);
  const lacking = { ...facts, lacksTreeVersion: () => Promise.resolve(true) };
  assert.equal((await findUnsynced(lacking, query))?.isStuck, true);
});
