/** Replicas that meet, for the tests of forks and state merges. */
import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { realDisk } from "../disk/mod.ts";
import { DatabaseGuard, fileIdentity } from "../guard/mod.ts";
import { DATABASE } from "../volume/mod.ts";
import { carry } from "./carry_exchange.ts";
import { Volume } from "./volume_client.ts";
import { nextStep } from "../worker/mod.ts";

/** Syncs two replicas as often as needed, and returns the steps that they took. */
export async function meet(a: Volume, b: Volume): Promise<string[]> {
  const steps: string[] = [];
  for (let round = 0; round < 10; round++) {
    const { a: one, b: other } = await carry(await a.store.exchange(), await b.store.exchange());
    assert.ok("ended" in one && "ended" in other, JSON.stringify({ one, other }));
    if (one.ended?.kind === "done" && other.ended?.kind === "done") {
      assert.deepEqual([one.summary.refused, other.summary.refused], [[], []]);
      assert.deepEqual(a.tree(), b.tree());
      return steps;
    }
    steps.push(`${JSON.stringify(one.ended)} ${one.next ?? "-"} ${other.next ?? "-"}`);
    const step = nextStep(one, other);
    if (step === "own rejoins") await rejoin(a, b);
    else if (step === "other rejoins") await rejoin(b, a);
    else assert.equal(step, "again", JSON.stringify({ one, other }));
  }
  assert.fail(steps.join());
}

async function rejoin(a: Volume, b: Volume): Promise<void> {
  const requests = { request: { do: "rejoin" }, other: { do: "state" } } as const;
  const { a: taken, b: event } = await carry(await a.store.exchange(), await b.store.exchange(), requests);
  assert.ok("rejoined" in taken && taken.rejoined.absent === 0, JSON.stringify(taken));
  assert.ok("stated" in event, JSON.stringify(event));
}

/** Hides that a folder is a copy, as a block-level copy or a restored disk image would. */
export function asOriginal(folder: string): void {
  const db = new DatabaseSync(`${folder}/${DATABASE}`);
  db.prepare("UPDATE meta SET value = ? WHERE key = 'place'").run(fileIdentity(`${folder}/${DATABASE}`));
  db.close();
  using guard = new DatabaseGuard(realDisk(folder));
  guard.isCleanlyClosed(Infinity);
  guard.rebuild();
}

export async function begun(folder: string): Promise<void> {
  await using volume = await Volume.open(folder);
  await volume.mkdir("folder");
  await volume.put("folder/shared", "first");
  await volume.put("folder/moved", "moved");
  await volume.put("gone", "gone");
  await volume.put("notes.md", "one\n\ntwo\n\nthree\n");
}

/**
 * Options that prune nearly all records after a moment, without waiting for a replica that was silent in this
 * second.
 */
export const SHORT = { journal: { records: 4, bytes: 1_000_000 }, copies: { days: 0 } };

export async function shortened(volume: Volume): Promise<void> {
  await new Promise((wake) => setTimeout(wake, 1100));
  await volume.store.collect();
  for (let i = 0; i < 12; i++) await volume.put(`filler ${i % 2}`, `filler ${i}`);
  await volume.rm("filler 0");
  await volume.rm("filler 1");
}
