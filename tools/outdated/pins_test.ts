import assert from "node:assert/strict";
import { cratesIn, packagesIn, report } from "./pins.ts";

Deno.test("report lists the packages of Deno's table, and marks one that stays behind on purpose", () => {
  const table = `
│ Package         │ Current │ Update │ Latest │
├─────────────────┼─────────┼────────┼────────┤
│ npm:cborg       │ 6.1.5   │ 6.1.5  │ 7.0.1  │
│ npm:@scure/base │ 2.4.0   │ 2.4.0  │ 2.5.1  │`;
  assert.deepEqual(report("npm", packagesIn(table)).split("\n"), [
    "npm:",
    "  @scure/base  2.4.0 → 2.5.1",
    "  cborg        6.1.5 → 7.0.1  (behind on purpose: nodes must agree on which signed records are valid)",
  ]);
});

Deno.test("report leaves out a pin that is the newest release", () => {
  const pins = [{ name: "deno", version: "2.9.11", newest: "2.9.11" }];
  assert.equal(report("Programs", pins), "Programs: up to date");
});

Deno.test("cratesIn takes the newest release, whether or not the requirement allows it", () => {
  const plan = `    Updating crates.io index
    Updating bstr v1.14.0 -> v1.15.0
    Updating png v0.18.1 -> v0.18.2 (available: v0.19.0)
   Unchanged grep-regex v0.1.14 (available: v0.1.15, requires Rust 1.96)`;
  assert.deepEqual(cratesIn(plan), [
    { name: "bstr", version: "1.14.0", newest: "1.15.0" },
    { name: "png", version: "0.18.1", newest: "0.19.0" },
    { name: "grep-regex", version: "0.1.14", newest: "0.1.15" },
  ]);
});
