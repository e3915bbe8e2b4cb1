/** The cost of one change among up to 1,000 holders whose streams are all closed, in virtual time: `deno task simulate fanout`. */
import { randomFrom } from "../../../../../state/tree/testing/simulation.ts";
import { ScheduleWorld } from "./schedule_world.ts";

const CHANGES = 5;
const REST_MS = 20 * 60_000;
const LOOKS = 200;

for (const count of [5, 20, 50, 100, 1000]) {
  const below = randomFrom(count);
  const world = new ScheduleWorld(count, () => below(2 ** 30) / 2 ** 30).start();
  let streams = 0;
  const { dials } = world.costs;
  for (let i = 0; i < LOOKS; i++) {
    world.run(world.nowMs + REST_MS / LOOKS);
    for (const node of world.nodes) streams += node.streams.size / LOOKS / count;
  }
  const dialsAMinute = (world.costs.dials - dials) / count / (REST_MS / 60_000);
  console.log(
    `${count} nodes at rest: each has ${streams.toFixed(2)} streams, and dials ${
      dialsAMinute.toFixed(1)
    } times a minute`,
  );
  for (const hasGossip of [true, false]) {
    world.hasGossip = hasGossip;
    // The order of two keys decides who begins an exchange, so the writers range from the first node to the last.
    const spread = Array.from(
      { length: CHANGES },
      (_, i) => world.spread(Math.round(i * (count - 1) / (CHANGES - 1)), `${i} ${hasGossip}`),
    );
    const each = (cost: "dials" | "hints" | "exchanges") =>
      `${(spread.reduce((sum, one) => sum + one[cost], 0) / CHANGES / count).toFixed(2)} ${cost}`;
    const ms = Math.max(...spread.map(({ ms }) => ms)).toFixed(0);
    console.log(
      `  a change ${hasGossip ? "with" : "without"} gossip: ${each("exchanges")}, ${each("dials")} and ${
        each("hints")
      } ` +
        `for each node; everywhere after at most ${ms} ms`,
    );
  }
}
