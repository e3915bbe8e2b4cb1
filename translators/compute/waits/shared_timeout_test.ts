import { ok, strictEqual } from "node:assert/strict";
import { SharedTimeout } from "./shared_timeout.ts";
import { sleep } from "../../../tests/support/process.ts";

Deno.test("SharedTimeout waits until the promise is settled, or the time is over", async () => {
  const timeout = new SharedTimeout(60);
  const never = new Promise(() => {});
  const ends: string[] = [];
  const begun = performance.now();
  const since = async (name: string, promise: Promise<unknown>) => {
    await timeout.wait(promise);
    ends.push(name);
    return performance.now() - begun;
  };
  const first = since("first", never);
  await since("quick", Promise.resolve());
  await since("failed", Promise.reject(new Error("no")));
  // The second wait begins partway through the first.
  await sleep(30);
  const second = since("second", never);
  const [firstMs, secondMs] = await Promise.all([first, second]);
  strictEqual(ends.join(" "), "quick failed first second");
  ok(firstMs >= 55 && secondMs >= 85, `${firstMs} ${secondMs}`);
});
