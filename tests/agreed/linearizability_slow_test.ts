import assert from "node:assert/strict";
import { interopTest } from "../interop/interop_test_case.ts";
import { Histories, type Operation, porcupineMissing } from "./history.ts";
import { runSchedule } from "./schedule.ts";

interopTest(
  "Porcupine accepts 700 simulated schedules, and refuses three wrong histories",
  porcupineMissing(),
  async () => {
    using histories = new Histories();
    for (let seed = 1001; seed <= 1700; seed++) {
      histories.add({ name: `seed ${seed}`, operations: runSchedule(seed).operations ?? [] });
    }
    const wrong: Record<string, Pick<Operation, "kind" | "value" | "fence">[]> = {
      "stale read": [{ kind: "write", value: "a" }, { kind: "read", value: "" }],
      "two holders": [{ kind: "take", value: "a", fence: 1 }, { kind: "take", value: "b", fence: 2 }],
      "same fence": [
        { kind: "take", value: "a", fence: 1 },
        { kind: "release", value: "a" },
        { kind: "take", value: "b", fence: 1 },
      ],
    };
    for (const [name, steps] of Object.entries(wrong)) {
      histories.add({
        name,
        operations: steps.map((one, at) => ({ ...one, key: "k", result: "ok", call: at, end: at })),
      });
    }
    const { report } = await histories.check();
    assert.deepEqual(
      report.split("\n").slice(0, -1),
      Object.keys(wrong).map((name) => `not linearizable: ${name}`),
    );
  },
);
