import assert from "node:assert/strict";
import { Random } from "../../tests/fuzz/random.ts";
import { seeds } from "../../tests/support/seeds.ts";
import { engineTest, source, testEngine } from "../engine/testing/fixture.ts";
import { scriptRunner } from "../engine/testing/script_runs.ts";
import { scriptModule } from "../script/mod.ts";
import { PRELUDE, randomProgram } from "./testing/random_programs.ts";

const PROGRAMS_PER_SEED = 300;

engineTest({
  name: "generated programs have the same results in a script as in Deno",
  async fn() {
    await using test = testEngine({ trusts: () => false, workersMax: 1 });
    for (const seed of seeds(3, 300)) {
      const random = new Random(seed);
      const programs = Array.from({ length: PROGRAMS_PER_SEED }, () => randomProgram(random));
      const body = `${PRELUDE}\nreturn [${
        programs.map((one) => `() => ${one}`).join(",\n")
      }].map(result).join("\\n");`;
      const module = source(
        scriptModule(`export default function () {${body}}`, {}, { files: [], lines: [] }).slice(),
      );
      const { output, notes } = await scriptRunner(test.engine, module)();
      const results = output.split("\n");
      const expected: string[] = new Function(body)().split("\n");
      const differences = programs.flatMap((program, i) =>
        results[i] === expected[i] ? [] : [`${program} gives ${results[i]}, and not ${expected[i]}`]
      );
      assert.deepEqual(differences.slice(0, 5), [], `seed ${seed} ${notes}`);
    }
  },
});
