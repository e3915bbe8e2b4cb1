import assert from "node:assert/strict";
import { LastingFailures } from "./lasting_failures.ts";

Deno.test("LastingFailures reports a long streak and its end once each, and no short one", () => {
  const reports: string[] = [];
  const failures = new LastingFailures((key, news) => reports.push(`${key} ${news}`));
  for (const seconds of [10, 600]) {
    for (let second = 0; second < seconds; second++) failures.failed("nas", "It is full", second * 1000);
    failures.succeeded("nas");
  }
  assert.deepEqual(reports, ["nas keeps failing: It is full. See lux9 mesh status", "nas works again"]);
});
