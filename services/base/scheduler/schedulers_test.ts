import assert from "node:assert/strict";
import { PASSED_OVER_MAX, PRIORITIES } from "../../../lib/async/precedence.ts";
import { Random } from "../../../tests/fuzz/random.ts";
import { type Scheduler, type SchedulerName, SCHEDULERS, type Waiter } from "./schedulers.ts";

const always = () => true;
const make = (name: SchedulerName): Scheduler<Waiter> => new SCHEDULERS[name]();

for (const name of ["round-robin", "priority"] as const) {
  Deno.test(`${name}: gives each waiter once, a user's in order, and within a bounded number of turns`, () => {
    for (let seed = 1; seed <= 50; seed++) {
      const random = new Random(seed);
      const scheduler = make(name);
      const shares = Array.from(
        { length: 1 + random.below(6) },
        () => ({ priority: random.pick(PRIORITIES) }),
      );
      const waiting = new Map(shares.map((share) => [share, { own: [] as Waiter[], passedOver: 0 }]));
      const turnsMax = shares.length * (name === "priority" ? PASSED_OVER_MAX.low + 2 : 1);
      for (let step = 0; step < 1000; step++) {
        const share = random.pick(shares);
        const { own } = waiting.get(share)!;
        const dice = random.below(10);
        if (dice < 5) scheduler.add(own[own.length] = { share });
        else if (dice === 5 && own.length > 1) scheduler.remove(own.splice(random.below(own.length), 1)[0]);
        // A pace that lets nobody start costs nobody a turn.
        else if (dice === 6) assert.equal(scheduler.next(() => false), undefined);
        else {
          const next = scheduler.next(always);
          assert.equal(
            next === undefined,
            waiting.values().every(({ own }) => own.length === 0),
            `seed ${seed}`,
          );
          for (const [share, user] of waiting) {
            if (share === next?.share) assert.equal(user.own.shift(), next, `seed ${seed}`);
            user.passedOver = share === next?.share || user.own.length === 0 ? 0 : user.passedOver + 1;
            assert.ok(user.passedOver < turnsMax, `seed ${seed}: passed over ${user.passedOver} times`);
          }
        }
      }
    }
  });
}

Deno.test("schedulers: the classes' parts of the turns, when all always wait", () => {
  function turns(name: SchedulerName, lowConnections: number): number[] {
    const scheduler = make(name);
    const shares = PRIORITIES.map((priority) => ({ priority }));
    for (const share of [...shares, ...Array(lowConnections - 1).fill(shares[2])]) scheduler.add({ share });
    const taken = Array.from({ length: 1700 }, () => {
      const next = scheduler.next(always)!;
      scheduler.add(next);
      return next.share;
    });
    return shares.map((share) => Math.round(taken.filter((one) => one === share).length / 17));
  }
  assert.deepEqual(turns("round-robin", 50), [33, 33, 33]);
  assert.deepEqual(turns("priority", 50), [75, 19, 6]);
});
