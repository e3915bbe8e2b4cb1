import assert from "node:assert/strict";
import { errorReporter } from "./error_reporter.ts";

Deno.test("a long notice shows that it was cut", { sanitizeOps: false }, () => {
  for (const [length, end] of [[1000, "x"], [1001, "…"]] as const) {
    const reports: unknown[] = [];
    errorReporter((report) => reports.push(report), "notice")("x".repeat(length));
    assert.deepEqual(reports, [{ kind: "notice", text: "x".repeat(999) + end }]);
  }
});
