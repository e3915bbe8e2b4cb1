/** The objects in which a vault keeps its restore points, as they are after decryption. */
import assert from "node:assert/strict";
import { packEntry, unpackEntry } from "../../../services/vaults/archive/entry.ts";
import { packChange, unpackChanges, unpackPoints } from "../../../services/vaults/archive/parts.ts";
import { expiredPoints } from "../../../services/vaults/archive/retention.ts";
import { Packer } from "../../../state/operation/mod.ts";
import { ofBytes, type Parser } from "./parsers.ts";

const ENTRY = packEntry({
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
const POINT = { number: 1, id: "0123456789ab", timeMs: 1, ageSec: 0, node: "nas", files: 1, bytes: 3 };
const SNAPSHOT = { ...POINT, number: 2, snapshot: { name: "s", seq: 1, holders: ["0123456789abcdef"] } };

export const RESTORE_POINTS: Readonly<Record<string, Parser>> = {
  "entries of restore points": ofBytes((bytes) => {
    const entry = unpackEntry(new Uint8Array(bytes));
    assert.deepEqual(unpackEntry(packEntry(entry)), entry);
  }, ENTRY),
  "changes of restore points": ofBytes(
    (bytes) => {
      for (const change of unpackChanges(new Uint8Array(bytes))) {
        assert.deepEqual([...unpackChanges(packChange(new Packer(), change).packed())], [change]);
      }
    },
    ...[ENTRY, null].map((entry) => packChange(new Packer(), { point: 1, path: "/a/é", entry }).packed()),
  ),
  "lists of restore points": ofBytes((bytes) => {
    const points = unpackPoints(bytes);
    for (const { timeMs } of points) assert.doesNotThrow(() => new Date(timeMs).toISOString());
    expiredPoints(points, { everything: 1, hourly: 2, daily: 3 }, 1e6);
  }, new TextEncoder().encode(JSON.stringify([POINT, SNAPSHOT]))),
};
