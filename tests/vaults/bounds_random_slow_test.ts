/** No order of writing, evicting, freeing and being killed loses contents. LUX9_SCHEDULES sets how many orders are tried. */
import assert from "node:assert/strict";
import { seeded } from "../../state/disk/random.ts";
import { verify } from "../../state/worker/mod.ts";
import { BoundedWorld, contentOf } from "./bounded_world.ts";

const SCHEDULES = Number(Deno.env.get("LUX9_SCHEDULES") ?? 1);
const FIRST = Number(Deno.env.get("LUX9_SEED") ?? 1);
const SIZES = [900, 40_000, 300_000, 700_000, 800_000, 900_000];
const NOW = { checkpoints: "now" } as const;

for (let seed = FIRST; seed < FIRST + SCHEDULES; seed++) {
  Deno.test(`two bounded replicas and a whole one keep their files and snapshots, seed ${seed}`, async () => {
    const { below, chance } = seeded(seed);
    await using all = new BoundedWorld();
    for (const isBounded of [true, true, false]) await all.add(isBounded);
    for (let step = 0; step < 120; step++) {
      const member = all.members[below(5) % 3];
      const file = `${all.members.indexOf(member)}-${below(2)}.bin`;
      const snapshot = `s${below(2)}`;
      const write = () => member.copy.write(file, contentOf(SIZES[below(SIZES.length)]));
      const update = () => member.update(chance(0.6) ? NOW : {}, chance(0.2) ? below(30) : Infinity);
      const purge = async () => {
        await member.purge(file);
        await member.copy.store.purge([]);
      };
      const acts = [
        write,
        write,
        update,
        update,
        update,
        update,
        purge,
        purge,
        () => member.evict(),
        () => member.evict(chance(0.2) ? below(16) : Infinity),
        () => all.sweep(member),
        () => member.check(),
        () => member.snapshots.has(snapshot) ? member.unsnapshot(snapshot) : member.snapshot(snapshot),
      ];
      await acts[below(acts.length)]();
    }
    for (const member of [...all.members, ...all.members]) await member.update();
    await all.sweep();
    for (const member of all.members) {
      await member.evict();
      await member.check();
      await member.copy.close();
      assert.deepEqual(verify(member.copy.store.folder).problems, []);
    }
    await all.restore();
  });
}
