import assert from "node:assert/strict";
import { parseDuration, parseDurationIn, parseNamedAmount, parseSize } from "./amounts.ts";

Deno.test("sizes keep the values that quotas, manifests and limits on memory gave them", () => {
  const sizes = {
    "0": 0,
    "4096": 4096,
    "12 B": 12,
    "1k": 1024,
    "1kB": 1000,
    "1KB": 1000,
    "64  KiB": 65_536,
    "200MB": 2e8,
    "200mb": 2e8,
    "200M": 209_715_200,
    "1.5 mib": 1_572_864,
    "1.01k": 1034,
    "1GiB": 2 ** 30,
    "2TB": 2e12,
    "1P": 2 ** 50,
  };
  for (const [text, bytes] of Object.entries(sizes)) assert.equal(parseSize(text), bytes, text);
  for (const text of ["", "M", "-1", "1.5", "1.5B", "1,5G", "1.000M", "1e3", "0x10", "5s"]) {
    assert.equal(parseSize(text), NaN, text);
  }
});

Deno.test("durations keep their released values, and a bare number needs its setting's unit", () => {
  const durations = {
    "500ms": 500,
    "20.5s": 20_500,
    "1.001 s": 1001,
    "0.5m": 30_000,
    "2min": 120_000,
    "1.1h": 3_960_000,
    "3 days": 259_200_000,
    "1w": 604_800_000,
  };
  for (const [text, ms] of Object.entries(durations)) assert.equal(parseDuration(text), ms, text);
  for (const text of ["", "10", "s", "-1s", "1M", "1y", "1e3s"]) assert.equal(parseDuration(text), NaN, text);
  assert.deepEqual(["0.5", "12h", "2w", ""].map((text) => parseDurationIn("d", text)), [0.5, 0.5, 14, NaN]);
  assert.deepEqual(["bytes", "idleSec", "keys"].map((name) => parseNamedAmount(name, "1m")), [
    2 ** 20,
    60,
    NaN,
  ]);
});

Deno.test("a setting in days refuses 6m, which may mean months", () => {
  assert.deepEqual(["6m", "6 m", "1.5m"].map((text) => parseDurationIn("d", text)), [NaN, NaN, NaN]);
  assert.equal(parseDurationIn("d", "720min"), 0.5);
  assert.equal(parseDurationIn("h", "30m"), 0.5);
});
