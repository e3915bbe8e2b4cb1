import assert from "node:assert/strict";
import { scriptModule } from "../script/mod.ts";
import { engineTest, source, testEngine } from "./testing/fixture.ts";
import { eventually } from "../../tests/support/slowness.ts";

const decoder = new TextDecoder();

engineTest({
  name: "a long script, which is loaded only once, behaves like a short one in every run",
  async fn() {
    await using test = testEngine({ trusts: () => false });
    async function run(code: string, seed: number): Promise<string> {
      const module = source(scriptModule(code, {}, { files: [], lines: [] }).slice());
      const stdin = { kind: "bytes", bytes: Uint8Array.of(97 + seed) } as const;
      const env = [["LUX9_NAMES", `["name${seed}"]`]] as const;
      const { output, stderr, exitCode } = await test.engine.run(
        test.request(module, { stdin, env, seed: new Uint8Array(32).fill(seed) }),
      );
      return `${exitCode} ${output.kind === "bytes" && decoder.decode(output.bytes)} ${
        decoder.decode(stderr)
      }`;
    }
    const loads = [
      "0",
      "Array.from({ length: 1e5 }, String).length",
      "await Promise.resolve(1)",
      "await new Promise((done) => setTimeout(done, 5, 2))",
      "Math.random()",
      "performance.now()",
      "console.log('loading')",
      "Lux9.readFile('/missing')",
      "null.x",
      "(",
    ];
    const scripts = loads.map((load) =>
      `const seen = [${load}]; export default (input) => (seen.push(input.text(), input.name, Math.random()), seen.join())`
    );
    assert.match(await run(scripts[0], 0), /^0 0,a,name0,0\.\d+ $/);
    for (const seeds of [[0, 1], [2]]) {
      for (const script of scripts) {
        for (const seed of seeds) {
          assert.equal(await run(`${script}\n//${"x".repeat(9000)}`, seed), await run(script, seed), script);
        }
      }
    }
  },
});

engineTest({
  name: "extra runs of an order have their own input and seed, and end before one that fails",
  async fn() {
    await using test = testEngine({ trusts: () => false });
    const code =
      "let runs = 0; export default (input) => [++runs, input.name, JSON.parse(input.text()), Math.random()]";
    const module = source(scriptModule(code, {}, { files: [], lines: [] }).slice());
    const more = ["1", "2", "x", "4"].map((text, i) => ({
      stdin: new TextEncoder().encode(text),
      seed: new Uint8Array(32).fill(i),
      env: [["LUX9_NAMES", `["${i}"]`]] as const,
    }));
    const alone = more.map((one) =>
      test.request(module, { ...one, stdin: { kind: "bytes", bytes: one.stdin } })
    );
    // On a busy machine, the turn may end early.
    await eventually(async () => {
      const { more: results = [] } = await test.engine.run({ ...alone[3], more });
      for (const [i, { output }] of results.entries()) {
        assert.deepEqual(output, (await test.engine.run(alone[i])).output);
      }
      return results.length === 2;
    }, "two extra runs");
  },
});
