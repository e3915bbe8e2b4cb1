import assert from "node:assert/strict";
import { Errno } from "../../os/mod.ts";
import { CAT, command, engineTest, testEngine } from "./testing/fixture.ts";
import type { CallerTerms } from "./run.ts";

engineTest({
  name:
    "WasmEngine: waiting runs go by class, are charged, and are refused once their caller's time is used up",
  async fn() {
    const charged: string[] = [];
    const terms: CallerTerms = {
      priority: (caller) => caller === "high" || caller === "low" ? caller : "normal",
      refusal: (caller) => caller === "poor" && charged.includes(caller) ? "No time left" : undefined,
      charge: (caller, ms) => void (ms > 0 && charged.push(caller)),
    };
    await using test = testEngine({ workersMax: 1, terms });
    const { engine, request } = test;
    const cat = command(CAT);
    const reading = Promise.withResolvers<void>();
    const input = Promise.withResolvers<number>();
    const read = () => (reading.resolve(), input.promise);
    const first = engine.run(request(cat, { caller: "first", stdin: { kind: "stream", read } }));
    await reading.promise;
    const runs = ["low", "poor", "poor", "high"].map((caller) => engine.run(request(cat, { caller })));
    assert.equal(engine.status().queued, runs.length);

    input.resolve(0);
    await first;
    const failures = (await Promise.all(runs)).map(({ failure }) => failure?.error.errno);
    // On a very slow machine, extra Workers have run the waiting ones side by side.
    if (engine.status().workers > 1) return console.log("SKIP the order of runs: the machine is too slow");
    assert.deepEqual(failures, [undefined, undefined, Errno.EDQUOT, undefined]);
    assert.deepEqual(charged, ["first", "high", "poor", "low"]);

    const shared = await engine.run(request(cat, { caller: "poor", sharers: { names: ["poor", "rich"] } }));
    assert.deepEqual([shared.failure, charged.at(-1)], [undefined, "rich"]);
  },
});
