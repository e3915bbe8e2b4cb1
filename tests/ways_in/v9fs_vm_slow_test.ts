import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { createInterface } from "node:readline";
import { which } from "../interop/command.ts";
import { guest, guestMissing } from "../interop/guest/mod.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { WASMTIME } from "../support/skip.ts";
import { startScene } from "./scene.ts";
import { mountedWay } from "./ways.ts";

/** Runs each line as a script, and answers with a line of its exit code and output. Both texts are in base64. */
const AGENT = `#!/usr/bin/sh
cd /mnt; export T=/tmp
while read -r line; do
  echo "$line" | base64 -d >/tmp/script; sh -e /tmp/script >/tmp/said 2>&1 </dev/null
  echo "$? $(base64 -w 0 /tmp/said)"
done`;

interopTest("ways in: v9fs", WASMTIME.isThere() ? await guestMissing() : WASMTIME.reason, async (t) => {
  await using scene = await startScene(["tcp!127.0.0.1!PORT,users=owner"]);
  await using server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const port = Number(/!(\d+)$/.exec(scene.rig.node.address())![1]);
  const ended = guest({
    mounts: [{ port, version: "9p2000.L", options: ["uname=root", "access=any"] }],
    script: `nc 10.0.2.2 ${(server.address() as AddressInfo).port} -e /guest/agent`,
    extraFiles: { "guest/agent": AGENT },
    extraPrograms: [which("bash")!],
    timeoutMs: 600_000,
  });
  const [socket] = await Promise.race([
    once(server, "connection"),
    ended.then(({ output }) => Promise.reject(new Error(`The guest ended early: ${output}`))),
  ]);
  const answers = createInterface({ input: socket })[Symbol.asyncIterator]();
  async function shell(script: string): Promise<string> {
    socket.write(`${btoa(script)}\n`);
    const [code, said] = (await answers.next()).value!.split(" ");
    if (code !== "0") throw new Error(`Exit code ${code}: ${atob(said)}`);
    return atob(said).trim();
  }
  await scene.tryPromises(t, mountedWay("v9fs", shell));
  socket.end();
  await ended;
});
