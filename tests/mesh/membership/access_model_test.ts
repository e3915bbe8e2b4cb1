/** `LUX9_MODEL_RELEASE=COMMIT` judges that release instead of this checkout. */
import { Random } from "../../fuzz/random.ts";
import { interopTest } from "../../interop/interop_test_case.ts";
import { unpackRelease } from "../../released/program.ts";
import { amount } from "../../support/form.ts";
import { seeds } from "../../support/seeds.ts";
import { Lab } from "../lab.ts";
import { networkMissing } from "../network.ts";
import { AccessModel } from "./access_model.ts";

const RELEASE = Deno.env.get("LUX9_MODEL_RELEASE");

interopTest(
  "nobody gains a file except by a step that names them, or names all",
  await networkMissing(),
  async () => {
    for (const seed of seeds(1, 10, 600_000)) {
      await using lab = await Lab.start([]);
      const launcher = RELEASE && await unpackRelease(RELEASE, lab.network.folder);
      for (const name of ["alpha", "beta", "gamma", "guest"]) {
        await lab.network.add(name);
        await lab.add(name, { launcher });
      }
      const model = new AccessModel(lab, new Random(seed), RELEASE !== undefined);
      await model.setUp();
      try {
        for (let step = 0; step < amount(8, 50); step++) await model.step();
      } catch (cause) {
        throw new Error(`Seed ${seed}: ${cause.message}\n${model.done.join("\n")}`, { cause });
      }
    }
  },
);
