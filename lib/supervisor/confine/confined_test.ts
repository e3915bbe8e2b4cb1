import assert from "node:assert/strict";
import { exists } from "../../../os/mod.ts";
import { until } from "../../../tests/support/slowness.ts";
import { freePort } from "../../../tools/test/free_port.ts";
import { place } from "./testing/place.ts";
import { startConfined } from "./confined.ts";

const deno = (code: string) => [Deno.execPath(), "eval", "--no-config", code];
const FOREVER = "setInterval(() => {}, 1000)";

Deno.test("a confined process tells how it ended, or why it cannot start, and leaves no descriptor", async () => {
  using here = place();
  const { root, options } = here;
  const end = async (command: string[], more = {}) =>
    (await startConfined({ ...options, command, ...more })).exited;
  assert.equal(await end(["true"]), "exited with code 0");
  const descriptors = () => Array.from(Deno.readDirSync("/proc/self/fd")).length;
  const before = descriptors();

  Deno.writeTextFileSync(`${root}/script`, "#!/usr/bin/env sh\nexit 3\n", { mode: 0o755 });
  assert.equal(await end([`${root}/script`]), "exited with code 3");
  const sleeping = await startConfined({ ...options, command: ["sleep", "1000"] });
  assert.ok((await sleeping.memory())!.rssBytes > 0);
  sleeping.signal("SIGTERM");
  assert.equal(await sleeping.exited, "killed by SIGTERM");
  assert.equal(await sleeping.killedBy, "SIGTERM");

  Deno.writeTextFileSync(`${root}/text`, "no program", { mode: 0o755 });
  await assert.rejects(end([`${root}/text`]), /Run .*text: .*Exec format error/);
  await assert.rejects(end(["no-such-program"]), /No program no-such-program/);
  await assert.rejects(end(["true", "x".repeat(200_000)]), { code: "E2BIG" });
  await assert.rejects(end(["true"], { code: [root] }), /contains the node's data directory/);
  await until("no more descriptors than before", () => descriptors() <= before);
});

Deno.test("without Landlock, a server is refused, and starts if it is granted everything", async () => {
  using here = place();
  const options = { ...here.options, command: ["true"], landlockAbiMax: 0 };
  await assert.rejects(startConfined(options), {
    message: /no Landlock.*withoutLandlock: /,
    errorKind: "kernel-lacks-feature",
  });
  const { fences, exited } = await startConfined({ ...options, grants: { unconfined: true } });
  assert.deepEqual(
    [fences.landlockAbi, fences.fences.files.holds, await exited],
    [0, "no", "exited with code 0"],
  );
});

Deno.test("a process that passes a limit is killed, and the reason names the limit", async () => {
  using here = place();
  const hungry = deno(`globalThis.kept = new Uint8Array(100e6).fill(1); ${FOREVER}`);
  const [big, many, slow] = await Promise.all([
    startConfined({ ...here.options, command: hungry, limits: { memory: "64M" } }),
    startConfined({ ...here.options, command: deno(FOREVER), limits: { processes: 1 } }),
    startConfined({ ...here.options, command: ["sleep", "1000"], limits: { cpu: 10, memory: "8M" } }),
  ]);
  assert.match(await big.exited, /limit on memory \(64M\)/);
  assert.match(await many.exited, /limit on processes \(1\)/);
  if (!slow.fences.fences.cpu.by.includes("cgroup")) {
    assert.equal(Deno.readTextFileSync(`/proc/${slow.pid}/stat`).split(" ")[18], "19");
    assert.match(Deno.readTextFileSync(`/proc/${slow.pid}/limits`), /^Max data size +\d+/m);
    assert.equal(slow.fences.fences.cpu.holds, "partly");
  }
  slow.signal("SIGTERM");
  assert.equal(await slow.exited, "killed by SIGTERM");
});

Deno.test("a server reaches a host that was granted by name or by *, and is reached where it listens", async () => {
  using here = place();
  const port = freePort();
  const otherPort = freePort();
  // The test's own listener would count as the node's.
  const server = await startConfined({
    ...here.options,
    command: deno(`Deno.serve({ hostname: "127.0.0.1", port: ${port} }, () => new Response("hello"))`),
    grants: { listen: [`127.0.0.1:${port}`] },
  });
  try {
    const ask = () => fetch(`http://127.0.0.1:${port}`).then((answer) => answer.text(), () => "");
    await until("it listens", async () => await ask() === "hello", 30_000);
    const command = deno(
      `Deno.exit(await (await fetch("http://localhost:${port}")).text() === "hello" ? 0 : 2)`,
    );
    for (
      const [grant, code] of [[`localhost:${port}`, 0], [`*:${port}`, 0], [`*:${otherPort}`, 1]] as const
    ) {
      const client = await startConfined({ ...here.options, command, grants: { connect: [grant] } });
      assert.equal(await client.exited, `exited with code ${code}`, grant);
    }
  } finally {
    server.signal("SIGKILL");
    await server.exited;
  }
});

Deno.test("a confined process dies with the process that started it", async () => {
  using here = place();
  const options = JSON.stringify({ ...here.options, command: ["sleep", "1000"] });
  const code = `import { startConfined } from "${import.meta.resolve("./mod.ts")}";
    console.log(String((await startConfined(${options})).pid));
    Deno.kill(Deno.pid, "SIGKILL");`;
  const cwd = import.meta.dirname;
  const { stdout, stderr } = await new Deno.Command(Deno.execPath(), { args: ["eval", code], cwd }).output();
  const pid = Number(new TextDecoder().decode(stdout));
  assert.ok(pid > 0, new TextDecoder().decode(stderr));
  // A zombie has no program.
  await until("it has ended", () => !exists(`/proc/${pid}/exe`));
});

Deno.test("a server can read its own maps, which Deno needs on a full disk, but not the node's", async () => {
  using here = place();
  const read = async (path: string) =>
    (await startConfined({ ...here.options, command: ["cat", path] })).exited;
  assert.equal(await read("/proc/self/maps"), "exited with code 0");
  assert.equal(await read(`/proc/${Deno.pid}/maps`), "exited with code 1");
});

Deno.test("only a process with the whole network is asked for replaced files of the resolver", async () => {
  using here = place();
  async function isAsked(grants: object): Promise<boolean> {
    const { exited, replacedFile } = await startConfined({ ...here.options, command: ["true"], grants });
    await exited;
    assert.equal(await replacedFile?.(), undefined);
    return replacedFile !== undefined;
  }
  assert.ok(await isAsked({ network: true }));
  for (const grants of [{}, { connect: ["far.test:80"] }, { network: true, unconfined: true }]) {
    assert.ok(!await isAsked(grants));
  }
});
