/** Takes the lock `job` on nodes in this process, without a command. */
import assert from "node:assert/strict";
import { ask } from "../../cli/agreed/ask.ts";
import { until } from "../support/slowness.ts";
import type { LocalNode } from "./local_node.ts";

export const WAIT_MS = 30_000;
export const NAME = "lock/job";

/** The requests of `lux9 lock`, one by one. */
export async function take(node: LocalNode) {
  let holder: string | undefined;
  await until("the lock is free", async () => {
    ({ holder } = await ask(node.tree, { kind: "take", name: NAME, ttlMs: 600_000 }));
    return holder !== undefined;
  }, WAIT_MS);
  const held = { name: NAME, holder: holder! };
  const look = () => ask(node.tree, { kind: "begin", ...held });
  const crash = () => ask(node.tree, { kind: "release", ...held });
  async function settled(kind: "begin" | "finish") {
    for (;;) {
      const answer = await ask(node.tree, { kind, ...held });
      if (answer.state !== "waiting") return answer;
    }
  }
  return {
    held,
    crash,
    begin: () => settled("begin"),
    /** Tells the node that the command of a lost lock has ended. */
    endLate: () => assert.rejects(settled("finish"), /has run out/),
    async waitsFor(): Promise<string> {
      const answer = await look();
      return answer.state === "done" ? "nothing" : answer.waitsFor;
    },
    async release() {
      const answer = await settled("finish");
      await crash();
      return answer;
    },
  };
}

export async function underLock<T>(node: LocalNode, act: () => T): Promise<Awaited<T>> {
  const turn = await take(node);
  assert.deepEqual(await turn.begin(), { state: "done", warnings: [] });
  const result = await act();
  const released = await turn.release();
  assert.deepEqual(released.state === "done" && released.warnings, []);
  return result;
}
