import assert from "node:assert/strict";
import type { Point } from "../../services/vaults/head/mod.ts";
import { pointsByName } from "../../services/vaults/points/point_names.ts";
import { momentText } from "../base/text/field_text.ts";
import { choosePoint, passedOver } from "./choose_point.ts";

const NOW = new Date("2031-01-02T00:00:00Z");
const point = (id: string, clock: string, more: Partial<Point> = {}): Point => (
  {
    id,
    timeMs: Date.parse(`2031-01-01T${clock}Z`),
    number: 0,
    ageSec: 0,
    node: "desk",
    files: 0,
    bytes: 0,
    ...more,
  }
);

Deno.test("a time finds a trusted point by its own time, also after one from a clock that was behind", () => {
  const points = [
    point("good", "12:00:00.700"),
    point("bad", "11:05"),
    point("stolen", "13:00", { isForeign: true }),
  ];
  const chosen = ["2031-01-01T12:00:00Z", "1h ago", undefined, "stolen"].map((at) =>
    choosePoint(points, at, NOW).id
  );
  assert.deepEqual(chosen, ["good", "good", "bad", "stolen"]);
});

Deno.test("each printed time and each directory's name finds its point", () => {
  const points = [
    point("00000000000a", "11:00:01.700"),
    point("00000000000b", "12:00"),
    point("00000000000c", "12:00", { snapshot: { name: "xmas", seq: 1, holders: [] } }),
    point("00000000000d", "13:00", { isForeign: true }),
  ];
  const named = pointsByName(points);
  assert.equal(named.size, 6);
  assert.equal(named.get("latest"), points[1]);
  for (const [name, point] of named) assert.equal(choosePoint(points, name, NOW), point, name);
  const exact = "2031-01-01T11:00:01.700Z";
  for (const at of [exact, momentText(exact, true), "2031-01-01 11:00:01 UTC", "2031-01-01T11.00.01.700Z"]) {
    assert.equal(choosePoint(points, at, NOW), points[0], at);
  }
});

Deno.test("a name that two snapshots have is refused", () => {
  const points = ["one", "other"].map((id) =>
    point(id, "12:00", { snapshot: { name: "xmas", seq: 1, holders: [] } })
  );
  assert.equal(choosePoint(points.slice(1), "xmas", NOW).id, "other");
  assert.throws(() => choosePoint(points, "xmas", NOW), /several snapshots xmas.* one .* other /);
});

Deno.test("an untrusted point that a time or a snapshot's name would have found is named", () => {
  const points = [
    point("before", "10:00"),
    point("meant", "11:00", { isForeign: true, snapshot: { name: "xmas", seq: 1, holders: [] } }),
    point("last", "12:00", { isForeign: true, isKept: true }),
    point("after", "13:00"),
  ];
  const named = (at?: string) => passedOver(points, choosePoint(points, at, NOW), at, NOW)?.id;
  assert.equal(named("2031-01-01T11:30:00Z"), "meant");
  assert.equal(named(), "last");
  assert.equal(named("after"), undefined);
  assert.equal(named("meant"), undefined);
  assert.throws(() => choosePoint(points, "xmas", NOW), /snapshot xmas is an untrusted .* --at meant/);
});
