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

engineTest({
  name: "numbers have the same digits in every base as in Deno",
  async fn() {
    await using test = testEngine({ trusts: () => false, workersMax: 1 });
    for (const seed of seeds(1, 30)) {
      const random = new Random(seed);
      const fraction = () => random.below(2 ** 26) / 2 ** 26 + random.below(2 ** 27) / 2 ** 53;
      const numbers = [
        ...[0.5, -0.1, 1 - 2 ** -53, 35.99999999999999, 2 ** 31, 2 ** 53, 2 ** 53 + 2, 1e21, -1e300],
        ...[Number.MIN_VALUE, -Number.MAX_VALUE, NaN, -Infinity, "-0"],
        ...Array.from({ length: 100 }, fraction),
        ...Array.from({ length: 100 }, () => (fraction() - 0.5) * 2 ** (random.below(160) - 80)),
      ];
      const body = `return [${numbers}].flatMap((number) =>
        Array.from({ length: 35 }, (_, i) => [number, i + 2, number.toString(i + 2)].join(" "))).join("\\n");`;
      const module = source(
        scriptModule(`export default function () {${body}}`, {}, { files: [], lines: [] }).slice(),
      );
      const results = (await scriptRunner(test.engine, module)()).output.split("\n");
      const expected: string[] = new Function(body)().split("\n");
      assert.deepEqual(expected.filter((line, i) => results[i] !== line).slice(0, 5), [], `seed ${seed}`);
    }
  },
});

engineTest({
  name: "an error in a large script has its place and its remedy, although memory is short",
  async fn() {
    await using test = testEngine({ trusts: () => false, workersMax: 1 });
    const count = 700_000;
    const code = `${
      "\n".repeat(count)
    }export default () => { throw new Error("Module not found in bundle: a.node"); };`;
    const lines = [...Array(count).fill([0, 0, 1, 9, 0, 2]), [0, 1, 7]];
    const module = source(scriptModule(code, {}, { files: ['"lines":[].js', "npm:a/b.js"], lines }).slice());
    const { notes } = await scriptRunner(test.engine, module)();
    assert.match(notes, /^npm:a\/b\.js:7: Error: Module not found in bundle: a\.node \(.*write a server/);
  },
});
