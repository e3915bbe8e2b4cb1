import assert from "node:assert/strict";
import { join } from "node:path";
import { pause } from "../../../lib/async/pause.ts";
import { whyUnconfinable } from "../../../lib/supervisor/confine/mod.ts";
import { children } from "../../../lib/supervisor/mod.ts";
import { CAT, command, engineTest, LIMITS, testEngine } from "../testing/fixture.ts";
import type { RunResult } from "../run.ts";

const CONFINED = { workersMax: 1, trusts: () => false };
const MOCK = { ...CONFINED, processProgram: new URL("./testing/mock.ts", import.meta.url) };

function textOf({ failure, output }: RunResult): string {
  assert.equal(failure, undefined, failure?.error.message);
  return new TextDecoder().decode(output.kind === "bytes" ? output.bytes : Deno.readFileSync(output.path));
}

for (const landlockAbiMax of [undefined, 0]) {
  engineTest({
    name: `a process ${
      landlockAbiMax === 0 ? "without Landlock" : "that is confined"
    } streams, stops, and is restarted`,
    async fn() {
      await using test = testEngine({ ...CONFINED, landlockAbiMax });
      const { engine, request } = test;
      const cat = command(CAT);
      const text = "0123456789abcde\n".repeat(150_000);
      const bytes = new TextEncoder().encode(text);
      let shown = 0;
      const long = request(cat, { stdin: { kind: "bytes", bytes } });
      const onProgress = (count: number) =>
        assert.ok(Deno.statSync(long.output.spool).size >= (shown = count));
      assert.ok(textOf(await engine.run({ ...long, output: { ...long.output, onProgress } })) === text);
      assert.ok(shown > 0);

      const child = children.get("translators")!;
      const { pid, fences } = child.instance!;
      assert.equal(fences!.fences.files.holds, whyUnconfinable(landlockAbiMax) === undefined ? "yes" : "no");

      const aborter = new AbortController();
      const read = () => (aborter.abort(), new Promise<number>(() => {}));
      const aborted = await engine.run(
        request(cat, { stdin: { kind: "stream", read }, signal: aborter.signal }),
      );
      assert.equal(aborted.failure?.reason, "aborted");
      assert.equal(child.instance!.pid, pid);

      // Killed in a run, which is then tried again.
      let reads = 0;
      const killing = () => reads++ === 0 ? (child.send("kill"), new Promise<number>(() => {})) : 0;
      assert.equal(textOf(await engine.run(request(cat, { stdin: { kind: "stream", read: killing } }))), "");
      assert.deepEqual([reads, child.state.restarts, child.state.death?.reason], [2, 1, "killed on request"]);

      child.send("stop");
      await child.stopped();
      assert.match(
        (await engine.run(request(cat))).failure!.error.message,
        /stopped.*\/proc\/translators\/ctl/,
      );
      child.send("start");
      assert.equal(textOf(await engine.run(request(cat))), "");
      await engine.close();
      assert.deepEqual([...children.keys()], []);
    },
  });
}

engineTest({
  name: "a process gets its module after the cache was removed, also one that a Worker has loaded",
  async fn() {
    let isInWorker = false;
    await using test = testEngine({ workersMax: 1, trusts: () => isInWorker });
    const { engine, request, folder } = test;
    const first = command("");
    const second = command("nop");
    textOf(await engine.run(request(first)));
    isInWorker = true;
    textOf(await engine.run(request(second)));
    Deno.removeSync(join(folder, "compiled"), { recursive: true });
    isInWorker = false;
    textOf(await engine.run(request(second)));
  },
});

engineTest({
  name: "processes start although Deno's cache lacks their code, as after a git pull",
  async fn() {
    await using test = testEngine(CONFINED);
    const cache = join(test.folder, "deno/confined");
    Deno.mkdirSync(cache, { recursive: true });
    for (const program of ["main.ts", "compile_process.ts"]) {
      Deno.createSync(join(cache, `${program}.warm`)).close();
    }
    const before = Deno.env.get("DENO_DIR");
    Deno.env.set("DENO_DIR", join(test.folder, "deno"));
    try {
      assert.equal(textOf(await test.engine.run(test.request(command("")))), "");
    } finally {
      if (before === undefined) Deno.env.delete("DENO_DIR");
      else Deno.env.set("DENO_DIR", before);
    }
  },
});

engineTest({
  name: "a guest that breaks out reaches no file, socket or program, and no run of another user",
  ignore: whyUnconfinable() !== undefined,
  async fn() {
    await using test = testEngine(MOCK);
    const { engine, request, folder } = test;
    const module = command("");
    const secret = join(folder, "secret");
    Deno.writeTextFileSync(secret, "key");
    using listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const args = ["try", secret, String(listener.addr.port)];
    const worked: Record<string, boolean> = JSON.parse(textOf(await engine.run(request(module, { args }))));
    assert.deepEqual(Object.entries(worked).filter(([, did]) => did), []);
    assert.equal(Object.keys(worked).length, 6);

    const pidOf = async (caller: string) =>
      textOf(await engine.run(request(module, { args: ["pid"], caller })));
    const first = await pidOf("alice");
    assert.notEqual(await pidOf("bob"), first);
    assert.equal(await pidOf("alice"), first);
    for (const caller of ["carol", "dave", "erin"]) await pidOf(caller);
    while ([...children.values()].filter(({ instance }) => instance).length > 4) await pause(10);
    assert.equal(
      await pidOf("alice"),
      first,
      "the process that has been idle longest is ended, which is bob's",
    );
  },
});

engineTest({
  name: "a process that breaks the protocol is killed, and leaves no output",
  async fn(t) {
    await using test = testEngine(MOCK);
    const { engine, request, folder } = test;
    const module = command("");
    const deeds = {
      "huge frame": /the limits are/,
      "ready again": /ready twice/,
      "other run": /not under way/,
      "negative offset": /ask\.offset/,
      "two calls": /two calls/,
      "too much output": /beyond the limit/,
      "false progress": /more output than it sent/,
      "false length": /another length/,
      "exit": /exited with code 3: "last words"/,
    };
    for (const [deed, message] of Object.entries(deeds)) {
      await t.step(deed, async () => {
        const { failure } = await engine.run(request(module, {
          args: [deed],
          limits: { ...LIMITS, outputBytes: 1000 },
          stdin: { kind: "stream", read: () => new Promise(() => {}) },
        }));
        assert.equal(failure?.reason, "engine");
        assert.match(failure.error.message, message);
        assert.deepEqual([...Deno.readDirSync(folder)].map(({ name }) => name), ["compiled"]);
      });
    }
  },
});
