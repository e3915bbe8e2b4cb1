import assert from "node:assert/strict";
import { skipTime } from "../../tests/support/skip_time.ts";
import { until } from "../../tests/support/slowness.ts";
import { startProcess } from "./testing/process.ts";
import { Child, children, WorkerThread } from "./mod.ts";

Deno.test("Child: a process is restarted after a signal, and gone after close", async () => {
  const child = new Child({
    spawn(run) {
      run.ready();
      return startProcess(new Deno.Command("sleep", { args: ["600"] }), run);
    },
  });
  assert.equal(children.get(child.list("sleeper")), child);
  child.send("start");
  const first = child.instance!.pid!;
  assert.ok("rssBytes" in (await child.instance!.memory!())!);
  Deno.kill(first, "SIGKILL");
  await until("it is restarted", () => child.state.restarts === 1);
  assert.equal(child.state.death?.reason, "killed by SIGKILL");
  const second = child.instance!.pid!;
  await child.close();
  assert.throws(() => Deno.kill(second, "SIGCONT"), Deno.errors.NotFound);
  assert.equal(children.size, 0);
});

Deno.test("Child: a spawn that throws is a crash loop, which ends with its cause", async () => {
  let program = "/no/such/program";
  const child = new Child({
    spawn: (run) => startProcess(new Deno.Command(program, { args: ["600"] }), run),
  });
  child.send("start");
  await until("it is trouble", () => child.lastError !== undefined);
  assert.match(child.lastError!, /times in a row .*no\/such\/program/);
  program = "sleep";
  await until("it starts", () => child.instance !== undefined);
  await child.close();
});

Deno.test("WorkerThread: a kill ends synchronous work, and closes the Worker's descriptors", async () => {
  const source = `
    import { fileOpened, killPoint, supervised } from "${import.meta.resolve("./mod.ts")}";
    import { c } from "${import.meta.resolve("../../os/libc/mod.ts")}";
    supervised();
    self.onmessage = ({ data }) => {
      if (data === "allocate") return postMessage((self.kept = new Uint8Array(64 << 20).fill(1)).length);
      const fd = c.open(new TextEncoder().encode("/dev/zero\\0"), 0, 0);
      fileOpened(fd);
      postMessage(fd);
      for (;;) killPoint();
    };`;
  const said: number[] = [];
  const exited = Promise.withResolvers();
  const thread = new WorkerThread<string, number>(
    new URL(`data:text/javascript,${encodeURIComponent(source)}`),
    {
      name: "busy",
      onMessage: (number) => said.push(number),
      onExit: exited.resolve,
    },
  );
  thread.post("allocate");
  await until("its memory has the buffer", async () => ((await thread.memory())?.heapBytes ?? 0) > 64 << 20);
  thread.post("work");
  await until("it works", () => said.length === 2);
  assert.equal(await thread.memory(), undefined);
  assert.equal(Deno.readLinkSync(`/proc/self/fd/${said[1]}`), "/dev/zero");
  thread.kill("enough");
  assert.equal(await exited.promise, "enough");
  assert.throws(() => Deno.readLinkSync(`/proc/self/fd/${said[1]}`), Deno.errors.NotFound);
});

Deno.test("WorkerThread: only a Worker that stands still counts as blocked, not an idle or a busy one", async () => {
  const source = `
    import { killPoint, supervised } from "${import.meta.resolve("./mod.ts")}";
    supervised();
    self.onmessage = ({ data: phase }) => {
      postMessage("blocks");
      Atomics.wait(phase, 0, 0);
      postMessage("works");
      while (Atomics.load(phase, 0) === 1) killPoint();
      postMessage("rests");
    };`;
  const said: string[] = [];
  const exited = Promise.withResolvers();
  const thread = new WorkerThread<Int32Array, string>(
    new URL(`data:text/javascript,${encodeURIComponent(source)}`),
    { name: "blocked", onMessage: (text) => said.push(text), onExit: exited.resolve },
  );
  const phase = new Int32Array(new SharedArrayBuffer(4));
  const HOUR_MS = 3_600_000;
  thread.post(phase);
  await until("it blocks", () => said.includes("blocks"));
  thread.blockedMs();
  using _hour = skipTime(HOUR_MS);
  assert.ok(thread.blockedMs() >= HOUR_MS);
  for (const [number, text] of [[1, "works"], [2, "rests"]] as const) {
    Atomics.store(phase, 0, number);
    Atomics.notify(phase, 0);
    await until(`it ${text}`, () => said.includes(text));
    thread.blockedMs();
    using _another = skipTime(HOUR_MS);
    await until("it has made a step", () => thread.blockedMs() < HOUR_MS);
  }
  thread.kill();
  await exited.promise;
});
