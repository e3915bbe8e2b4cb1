import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { type Copy, World } from "../testing/copies.ts";
import { SHORTENED, shortenedOf } from "../store/mod.ts";
import { type Protection, RETENTION, type Retention, type UsageReport } from "../volume/mod.ts";
import { type OldVersion, planLimit } from "./limit_rules.ts";

const MB = 1_000_000;

Deno.test("planLimit drops large versions before small ones, and old ones before new ones", () => {
  type Given = number | [size: number, standing: OldVersion["standing"]];
  // The sizes, newest first; the positions of the dropped ones; and the position at which all history ends.
  const cases: [Given[], number[], number | undefined][] = [
    [[1.5 * MB, 1.5 * MB, 1.5 * MB, 3, 3], [1, 2], undefined],
    [[3, 0.9 * MB, 0.9 * MB, 0.9 * MB], [3], 3],
    [[6 * MB, 1.5 * MB, 3], [0], undefined],
    [[1.5 * MB, [1.5 * MB, "preferred"]], [0], undefined],
    [[[6 * MB, "preferred"], 3], [0], undefined],
    [[1.5 * MB, [3 * MB, "spared"], 1.5 * MB, 3], [0, 2], undefined],
    [[[3 * MB, "spared"], 1.5 * MB], [1], 1],
  ];
  for (const [given, dropped, end] of cases) {
    const versions = given.map((one, i): OldVersion => {
      const [size, standing] = typeof one === "number" ? [one, "ordinary" as const] : one;
      return { ino: i, since: 1, until: 100 - i, size, standing, isDirectory: false };
    });
    const plan = planLimit(versions, 2 * MB, { measure: ({ size }) => size, add: ({ size }) => size });
    assert.deepEqual(
      [plan.dropped.map(({ ino }) => ino), plan.floor],
      [dropped, end === undefined ? 0 : 100 - end],
      JSON.stringify(given),
    );
  }
});

function collect(copy: Copy, retention: Partial<Retention>, protection?: Protection): number {
  const { packs } = copy.writer.garbage.collect({ ...RETENTION, ...retention }, undefined, protection);
  copy.index.renew();
  assert.ok(copy.writer.garbage.removePacks(packs));
  return (copy.writer.garbage.report({ about: "usage", path: [] }) as UsageReport).history;
}

/** 16,000 bytes are always one chunk. Longer contents are sometimes cut, and their list of chunks counts as history too. */
const photo = (): string => randomBytes(8_000).toString("hex");

Deno.test("a size limit holds after large removals and overwrites, keeps a note's versions, and is reported", () =>
  World.with(1, ([copy]) => {
    for (const name of ["a", "b", "c"]) copy.write(name, photo());
    copy.write("note", "one");
    const { seq } = copy.index;
    for (const text of ["two", "end"]) copy.write("note", text);
    copy.write("a", "overwritten");
    for (const name of ["b", "c"]) copy.rm(name);
    assert.equal(collect(copy, { bytesMax: 24_000 }), 16_006);
    assert.equal(copy.index.past.keptUpTo(seq)?.seq, seq);
    assert.equal(copy.index.past.node(copy.at("note"), seq)?.size, 3);
    const { versions, names } = shortenedOf(copy.index.meta(SHORTENED), 0)!;
    assert.deepEqual([versions, names.toSorted()], [2, ["a", "b"]]);
  }));

Deno.test("a restore leaves out a removed file whose version of that time was dropped", () =>
  World.with(1, ([copy]) => {
    copy.write("note", "one");
    copy.write("file", photo());
    const { seq } = copy.index;
    copy.write("note", "two");
    copy.write("file", "small");
    copy.rm("file");
    collect(copy, { bytesMax: 12_000 });
    copy.log("restore", { snapshot: `@${seq}`, path: "", source: undefined, held: [] });
    copy.apply();
    assert.deepEqual(copy.tree(), ["note = one"]);
  }));

Deno.test("a thin volume's default limit spares last copies until a vault has them", () =>
  World.with(1, ([copy], world) => {
    world.sec = Math.floor(Date.now() / 1000) - 3600;
    copy.write("photo", photo());
    const { seq } = copy.index;
    copy.write("photo", photo());
    assert.equal(collect(copy, { bytesMax: 8_000 }, { backedUp: [], isRoomNeeded: true }), 16_000);
    assert.equal(collect(copy, { bytesMax: 8_000 }, { backedUp: [seq] }), 0);
  }));

Deno.test("a kept version outlasts the periods of history", () =>
  World.with(1, ([copy]) => {
    const ino = copy.write("note", "overwritten");
    const kept = { ino, version: copy.row("note").version, seq: copy.index.seq };
    for (const text of ["saved", "saved again"]) copy.write("note", text);
    const none = { everything: 0, hourly: 0, daily: 0 };
    collect(copy, none, { keptVersions: [kept] });
    assert.deepEqual(copy.tree(kept.seq), ["note = overwritten"]);
    assert.equal(collect(copy, none), 0);
  }));
