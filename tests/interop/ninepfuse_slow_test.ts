/** 9pfuse as a client, over TCP and over a node's unix socket: the flows, as far as 9pfuse can express them. */
import assert from "node:assert/strict";
import { basename } from "node:path";
import { run } from "./command.ts";
import { flowsHere, SHORT } from "./flows/flows.ts";
import { serveHere } from "../support/in_process.ts";
import { interopTest, mustPass } from "./interop_test_case.ts";
import { mountFuse, ninepfuseMissing } from "./ninepfuse.ts";
import { serverMissing, startNode, testServer } from "./server.ts";

const FLOWS_MS_MAX = 300_000;

const missing = ninepfuseMissing() ?? serverMissing("9p2000");

interopTest("9pfuse mounts a TCP address: flows of real programs", missing, async (t) => {
  await using server = await testServer();
  await using mount = await mountFuse(server.address, server.aname);
  const result = await flowsHere({
    way: "9pfuse",
    size: SHORT,
    folder: `${mount.directory}${server.folder}`,
    only: Deno.env.get("LUX9_TEST_FLOW"),
    timeoutMs: FLOWS_MS_MAX,
  });
  await mustPass(t, result);
});

const external = Deno.env.get("LUX9_TEST_ADDR") === undefined ? undefined : "only a node has a unix socket";

interopTest(
  "9pfuse mounts a unix socket: what one client wrote is on disk",
  missing ?? external,
  async () => {
    await using server = await startNode();
    await using mount = await mountFuse(`unix!${server.socket}`);
    await Deno.writeTextFile(`${mount.directory}/data/file`, "through 9pfuse\n");
    const onDisk = await Deno.readTextFile(`${server.hostFolder}/file`);
    if (onDisk !== "through 9pfuse\n") throw new Error(`on disk there is ${JSON.stringify(onDisk)}`);
  },
);

interopTest(
  "9pfuse mounts a node in a folder that it serves: the node shows the mount, and does not wait for itself",
  missing ?? external,
  async () => {
    await using server = await startNode();
    await Deno.writeTextFile(`${server.hostFolder}/file`, "beside the mount\n");
    await using mount = await mountFuse(`unix!${server.socket}`, "", server.hostFolder);
    const name = basename(mount.directory);
    const { stdout } = await run("ls", ["-1", `${mount.directory}/data`], { timeoutMs: 10_000 });
    assert.deepEqual(stdout.trim().split("\n").slice(0, 2), ["file", name]);
    const inner = await run("ls", [`${mount.directory}/data/${name}`], { timeoutMs: 10_000 });
    assert.match(inner.stderr, /busy/);
  },
);

interopTest(
  "9pfuse shows a file of two mounts as one: mv and cp do not lose it",
  missing ?? external,
  async () => {
    const folder = await Deno.makeTempDir({ prefix: "lux9-9pfuse-folder-" });
    try {
      await Deno.mkdir(`${folder}/sub`);
      await Deno.writeTextFile(`${folder}/sub/file`, "kept");
      const config = `mounts: [{ at: /top, host: ${folder} }, { at: /sub, host: ${folder}/sub }]\n`;
      await using node = await serveHere({ config });
      await using mount = await mountFuse(node.socket);
      for (const program of ["mv", "cp"]) {
        const args = [`${mount.directory}/top/sub/file`, `${mount.directory}/sub/file`];
        const { code, stderr } = await new Deno.Command(program, { args, env: { LC_ALL: "C" } }).output();
        const said = new TextDecoder().decode(stderr);
        if (code !== 1 || !said.includes("are the same file")) throw new Error(`${program}: ${code} ${said}`);
        if (await Deno.readTextFile(`${folder}/sub/file`) !== "kept") {
          throw new Error(`${program} lost the file`);
        }
      }
    } finally {
      await Deno.remove(folder, { recursive: true });
    }
  },
);
