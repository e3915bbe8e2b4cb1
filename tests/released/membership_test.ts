import { Random } from "../fuzz/random.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder } from "../scenarios/lux9_command.ts";
import { seeds } from "../seeds.ts";
import { MembershipWorld } from "./membership_world.ts";
import { BUCKET_RELEASE, releaseMissing, unpackRelease } from "./program.ts";

interopTest(
  `no key gains a right that nobody gave it, in a mesh with the rules of ${BUCKET_RELEASE} and today's`,
  await releaseMissing(BUCKET_RELEASE),
  () =>
    inFolder(async (folder) => {
      const launcher = await unpackRelease(BUCKET_RELEASE, folder);
      const release = await import(new URL("mesh/member/mod.ts", `file://${launcher}`).href);
      for (const seed of seeds(12, 300)) {
        const world = new MembershipWorld(new Random(seed), release);
        try {
          for (let step = 1; step <= 90; step++) {
            world.step();
            if (step % 30 === 0) world.heal();
          }
        } catch (cause) {
          throw new Error(`Seed ${seed}: ${world.done.join(" ")}`, { cause });
        }
      }
    }),
);
