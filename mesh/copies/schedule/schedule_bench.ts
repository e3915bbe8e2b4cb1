/** What one change costs among up to 1,000 connected nodes, in virtual time: `deno task simulate-fanout`. */
import { randomFrom } from "../../../state/tree/simulation.ts";
import { ScheduleWorld } from "./_schedule_world.ts";

const CHANGES = 5;

for (const count of [5, 20, 100, 1000]) {
  const below = randomFrom(count);
  const world = new ScheduleWorld(count, () => below(2 ** 30) / 2 ** 30, 0);
  world.connectAll();
  // The order of two keys decides who begins an exchange, so the writers range from the first node to the last.
  const spread = Array.from(
    { length: CHANGES },
    (_, i) => world.spread(Math.round(i * (count - 1) / (CHANGES - 1)), `${i}`),
  );
  const perNode = spread.reduce((sum, { messages }) => sum + messages, 0) / CHANGES / count;
  const ms = Math.max(...spread.map(({ ms }) => ms));
  console.log(
    `${count} nodes: ${perNode.toFixed(1)} messages for each; everywhere after at most ${ms.toFixed(0)} ms`,
  );
}
