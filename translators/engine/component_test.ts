import assert from "node:assert/strict";
import { command, engineTest, LIMITS, testEngine, wat } from "./testing/fixture.ts";
import type { Limits, RunRequest } from "./run.ts";

const PATIENT: Limits = { ...LIMITS, wallMs: 120_000 };

engineTest({
  name: "WasmEngine runs components and exceptions in its confined process",
  async fn(t) {
    await using test = testEngine({ trusts: () => false, workersMax: 1 });
    const component = wat(await Deno.readTextFile(new URL("./testdata/component.wat", import.meta.url)));
    function run(input: string, more: Partial<RunRequest> = {}) {
      const stdin = { kind: "bytes", bytes: new TextEncoder().encode(input) } as const;
      return test.engine.run(test.request(component, { stdin, limits: PATIENT, ...more }));
    }

    await t.step("a long input comes out unchanged", async () => {
      const text = "grüße\0\n".repeat(40_000);
      const { failure, output } = await run(`c${text}`);
      assert.ok(output.kind === "file", failure?.error.message);
      assert.equal(await Deno.readTextFile(output.path), text);
    });

    await t.step("the seed decides the random numbers", async () => {
      const { output } = await run("r");
      assert.deepEqual((await run("r")).output, output);
      assert.notDeepEqual((await run("r", { seed: new Uint8Array(32).fill(1) })).output, output);
    });

    const failures: [string, string, Partial<Limits>, RegExp][] = [
      ["an error as its result", "e", {}, /^exit code/],
      ["an endless loop", "l", { wallMs: 100 }, /^deadline/],
      ["an endless loop with fuel", "l", { fuel: 100_000n }, /^fuel/],
      ["a long sleep", "s", { wallMs: 100 }, /^deadline/],
      ["endless recursion", "d", {}, /^stack/],
      ["too much output", "cabc", { outputBytes: 2 }, /^output/],
      ["more memory than its limit", "m", {}, /^exit code/],
      ["too many handles", "h", {}, /^trap.*handles/],
      ["an import of the wrong type", "t", {}, /^trap.*another type/],
      ["a call of wasi:http", "n", {}, /^trap.*wasi:http.*does not have/],
    ];
    for (const [what, input, limits, expected] of failures) {
      await t.step(`${what} fails the run`, async () => {
        const { failure } = await run(input, { limits: { ...PATIENT, ...limits } });
        assert.match(`${failure?.reason}: ${failure?.error.message}`, expected);
      });
    }

    await t.step("a sleeping component can be cancelled", async () => {
      assert.equal((await run("s", { signal: AbortSignal.timeout(100) })).failure?.reason, "aborted");
    });

    await t.step("a trial instantiates the component, and does not run it", async () => {
      assert.equal((await run("e", { isLoadOnly: true })).failure, undefined);
      const { failure } = await run("", { isLoadOnly: true, limits: { ...PATIENT, memoryBytes: 1 } });
      assert.equal(failure?.reason, "memory");
    });

    await t.step("a component that is no command is refused", async () => {
      const { failure } = await run("", { module: wat("(component)") });
      assert.match(failure!.error.message, /does not export wasi:cli\/run/);
    });

    await t.step("a component that makes resources of its own is refused, also a nested one", async () => {
      const maker = `(type $r (resource (rep i32)))
        (core func (canon resource.drop $r)) (core func (canon resource.new $r))`;
      for (const text of [`(component ${maker})`, `(component (component ${maker}))`]) {
        const { failure } = await run("", { module: wat(text) });
        assert.match(failure!.error.message, /resources of its own/);
      }
    });

    await t.step("a component that passes a component to another is refused", async () => {
      const module = wat(`(component (component $given) (component $taker (import "c" (component)))
        (instance (instantiate $taker (with "c" (component $given)))))`);
      const { failure } = await run("", { module });
      assert.match(failure!.error.message, /passes components/);
    });

    await t.step("a core module catches an exception, and an uncaught one is a trap", async () => {
      const body =
        "(block $caught (try_table (catch_all $caught) (throw $oops)) unreachable) (call $proc_exit (i32.const 7))";
      assert.equal((await run("", { module: command(body, "(tag $oops)") })).exitCode, 7);
      const { failure } = await run("", { module: command("(throw $oops)", "(tag $oops)") });
      assert.match(`${failure?.reason}: ${failure?.error.message}`, /^trap.*exception/);
    });
  },
});
