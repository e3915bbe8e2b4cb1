import assert from "node:assert/strict";
import { errorReporter } from "./error_reporter.ts";

Deno.test("a long notice shows that it was cut", { sanitizeOps: false }, () => {
  const half = "x".repeat(499);
  for (const [length, text] of [[1000, "x".repeat(1000)], [1001, `${half}…${half}`]] as const) {
    const reports: unknown[] = [];
    errorReporter((report) => reports.push(report), "notice")("x".repeat(length));
    assert.deepEqual(reports, [{ kind: "notice", text }]);
  }
});
