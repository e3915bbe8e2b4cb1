/** The objects in which a vault keeps its restore points, as they are after decryption. */
import assert from "node:assert/strict";
import { parseJson } from "../../../node/releases/manifest/mod.ts";
import { advanceClock } from "../../../services/vaults/archive/clock.ts";
import { packEntry, unpackEntry } from "../../../services/vaults/archive/entry.ts";
import { packChange, unpackChanges, unpackPoints } from "../../../services/vaults/archive/parts.ts";
import { expiredPoints } from "../../../services/vaults/archive/retention.ts";
import { ARCHIVE } from "../../../services/vaults/head/archive.ts";
import { FixedPacker } from "../../../state/operation/mod.ts";
import { ofBytes, ofText, type Parser } from "./parsers.ts";

export const ENTRY = packEntry({
  mode: 0o100644,
  size: 3,
  content: Uint8Array.of(1, 2, 3),
  mtime: { sec: 1, nsec: 2 },
  uid: "ann",
  gid: "staff",
  rdev: 0,
  target: "",
  link: "l",
  xattrs: new Map([["user.é", Uint8Array.of(1)]]),
});
export const POINT = { number: 1, id: "0123456789ab", timeMs: 1, ageSec: 0, node: "nas", files: 1, bytes: 3 };
const SNAPSHOT = { ...POINT, number: 2, snapshot: { name: "s", seq: 1, holders: ["0123456789abcdef"] } };
const KEY = "ab".repeat(32);
const OBJECT = { name: "cd".repeat(16), key: KEY };
const REF = { ...OBJECT, bytes: 9, spare: OBJECT, zstd: { frameBytes: 9, plainBytes: 20 } };
const ARCHIVE_FIELDS = {
  chunkKey: KEY,
  clock: { ageSec: 5, writers: [{ key: KEY, timeSec: 1, ageSec: 5, pausesSec: [600_000, 0] }] },
  thinnedSec: 0,
  generation: "ef".repeat(8),
  sum: 1,
  points: [REF],
  changes: [{ ref: REF, first: "/a", last: "/b" }],
  recentPoints: [POINT, SNAPSHOT],
  recentChanges: packChange(new FixedPacker(), { point: 1, path: "/a", entry: ENTRY }).packed().toBase64(),
};

export const RESTORE_POINTS: Readonly<Record<string, Parser>> = {
  "archives in heads": ofText((text) => {
    const archive = parseJson(ARCHIVE, text, "head");
    const clock = advanceClock(archive.clock, KEY, 1e6);
    assert.ok(ARCHIVE.safeParse({ ...archive, clock }).success);
    expiredPoints(archive.recentPoints, { everything: 1, hourly: 2, daily: 3 }, clock.ageSec);
    Array.from(unpackChanges(Uint8Array.fromBase64(archive.recentChanges)));
  }, JSON.stringify(ARCHIVE_FIELDS)),
  "entries of restore points": ofBytes((bytes) => {
    const entry = unpackEntry(new Uint8Array(bytes));
    assert.deepEqual(unpackEntry(packEntry(entry)), entry);
  }, ENTRY),
  "changes of restore points": ofBytes(
    (bytes) => {
      for (const change of unpackChanges(new Uint8Array(bytes))) {
        assert.deepEqual([...unpackChanges(packChange(new FixedPacker(), change).packed())], [change]);
      }
    },
    ...[ENTRY, null].map((entry) =>
      packChange(new FixedPacker(), { point: 1, path: "/a/é", entry }).packed()
    ),
  ),
  "lists of restore points": ofBytes((bytes) => {
    const points = unpackPoints(bytes);
    for (const { timeMs } of points) assert.doesNotThrow(() => new Date(timeMs).toISOString());
    expiredPoints(points, { everything: 1, hourly: 2, daily: 3 }, 1e6);
  }, new TextEncoder().encode(JSON.stringify([POINT, SNAPSHOT]))),
};
