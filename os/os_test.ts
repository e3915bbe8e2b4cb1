import assert from "node:assert/strict";
import { ABANDONED, Errno, errnoOf, NineError, NO_INSPECTOR, reasonOf } from "./mod.ts";

async function run(program: string): Promise<{ code: number; stdout: string; stderr: string }> {
  const args = [
    "run",
    "-A",
    "--no-config",
    ...NO_INSPECTOR,
    `data:text/javascript,${encodeURIComponent(program)}`,
  ];
  const { code, stdout, stderr } = await new Deno.Command(Deno.execPath(), { args }).output();
  return { code, stdout: new TextDecoder().decode(stdout), stderr: new TextDecoder().decode(stderr) };
}

Deno.test("SIGUSR1 reaches no listener of Deno, ends nothing, and is not ignored in started programs", async () => {
  // The inspector is one more listener, which Deno adds after 500 ms. SIGUSR2 shows that the first signal has passed.
  const ended = await run(`
    Deno.addSignalListener("SIGUSR1", () => console.log("heard"));
    await new Promise((next) => setTimeout(next, 700));
    Deno.kill(Deno.pid, "SIGUSR1");
    await new Promise((next) => {
      Deno.addSignalListener("SIGUSR2", next);
      setTimeout(() => Deno.kill(Deno.pid, "SIGUSR2"), 100);
    });
    console.log(new Deno.Command("sh", { args: ["-c", "kill -USR1 $$"] }).outputSync().signal);
    Deno.exit(0);`);
  assert.deepEqual(ended, { code: 0, stdout: "SIGUSR1\n", stderr: "" });
});

Deno.test("an abandoned promise is reported once, without control characters, and the process goes on", async () => {
  const { code, stdout, stderr } = await run(`
    (await import(${JSON.stringify(import.meta.resolve("./mod.ts"))})).surviveAbandonedPromises();
    for (let i = 0; i < 3; i++) Promise.reject(new Error("lost\\x07"));
    setTimeout(() => console.log("alive"));`);
  assert.deepEqual({ code, stdout }, { code: 0, stdout: "alive\n" });
  assert.equal(stderr.split(ABANDONED).length, 2);
  assert.match(stderr, /lost\?/);
});

Deno.test("errnoOf and reasonOf give the first error where a disposal has failed too", () => {
  const both = new SuppressedError(new NineError("EIO", "The close"), new NineError("EFBIG", "The write"));
  assert.deepEqual([errnoOf(both), reasonOf(both)], [Errno.EFBIG, "The write"]);
});
