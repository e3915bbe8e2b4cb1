import assert from "node:assert/strict";
import { summary } from "./summary.ts";

/** A node whose folder is too busy to report its progress in time. `scan` answers the order to scan it. */
function busyNode(scan: () => Promise<void>) {
  const lines = [{
    kind: "folder",
    name: "/notes",
    level: "unknown",
    text: "its disk is slow, or does not answer",
  }];
  return {
    readText: () => Promise.resolve(JSON.stringify({ level: "unknown", verdict: "", lines })),
    open: () => Promise.resolve({ write: scan, [Symbol.asyncDispose]: () => Promise.resolve() }),
  } as never;
}

Deno.test("status --wait trusts a finished scan, although the folder is slow to answer afterwards", async () => {
  await summary(busyNode(() => Promise.resolve()), { wait: true });
  await assert.rejects(
    summary(busyNode(() => Promise.reject(new Error("stuck"))), { wait: true }),
    /Not all is known to be sent/,
  );
});
