/** Each package does its job in a confined server and under plain Deno. One process runs all jobs, to save time. */
import assert from "node:assert/strict";
import { PROGRAM_ROOT } from "../../os/mod.ts";
import { Resolver } from "../../sdk/launch/resolver.ts";
import { hostingNode } from "../../services/hosting/testing/hosting.ts";
import { freePort } from "../../tools/test/free_port.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { PACKAGES } from "./packages.ts";
import { writeFiles } from "./write_files.ts";

/** Kept between runs. */
const DOWNLOADS = `${PROGRAM_ROOT}/.lux9/server-packages`;

const HELPERS = `
import { once } from "node:events";
import { createServer } from "node:net";
const folder = Deno.cwd();
const ask = async (path) => (await fetch("http://127.0.0.1:" + port + path, { headers: { connection: "close" } })).json();
async function written(name) {
  for (;; await new Promise((wake) => setTimeout(wake, 20))) {
    const text = await Deno.readTextFile(name).catch(() => "");
    if (text.endsWith("\\n")) return text;
  }
}
async function answering(answer, greeting = "") {
  const server = createServer((socket) => socket.on("data", (bytes) => socket.write(answer(bytes))).on("error", () => {}).write(greeting));
  await once(server.listen(port, "127.0.0.1"), "listening");
  return server;
}`;

async function registryMissing(): Promise<string | undefined> {
  await using resolver = await Resolver.open(DOWNLOADS, undefined);
  return await resolver.run("cache", ["npm:ms@2.1.3"]).then(() => undefined, () => "needs an npm registry");
}

interopTest(
  "npm packages work in a confined server as under plain Deno",
  await registryMissing(),
  async (t) => {
    await using node = await hostingNode();
    const port = freePort();
    const folder = `${node.home}/project`;
    writeFiles(folder, {
      "package.json": { type: "module", dependencies: Object.fromEntries(PACKAGES) },
      "jobs.js": `${PACKAGES.map(([name, , clause]) => `import ${clause} from "${name}";`).join("\n")}
      const port = ${port};
      ${HELPERS}
      export default Object.entries({${
        PACKAGES.map(([name, , , job]) => `async "${name}"() {${job}}`).join(",\n")
      }});`,
      "main.js": `import { files } from "lux9";
      import jobs from "./jobs.js";
      export default files(Object.fromEntries(jobs.map(([name, job]) => [name, () => job().then(JSON.stringify, (thrown) => thrown.stack)])));`,
      "plain.js": `import jobs from "./jobs.js";
      for (const [, job] of jobs) console.log(JSON.stringify(await job()));
      Deno.exit();`,
    });
    await using resolver = await Resolver.open(DOWNLOADS, undefined);
    const plain = (await resolver.run("run", ["-A", "plain.js"], { folder, lockFile: undefined })).split(
      "\n",
    );
    await Deno.mkdir(`${node.home}/servers/s`, { recursive: true });
    await Deno.symlink(DOWNLOADS, `${node.home}/servers/s/downloads`);
    const grants = {
      listen: [`127.0.0.1:${port}`],
      connect: [`127.0.0.1:${port}`],
    };
    await node.order("add", "s", { module: `${folder}/main.js`, grants });
    assert.equal((await node.json("/proc/s/fences.json")).fences.files.holds, "yes");
    for (const [i, [name]] of PACKAGES.entries()) {
      await t.step(name, async () => assert.equal(await node.read(`/srv/s/${name}`), plain[i]));
    }

    await t.step("a package that cannot work gets a message that says why", async () => {
      const swapTo = (source: string) => node.order("swap", "s", { module: node.source("other.js", source) });
      await assert.rejects(
        swapTo('import Database from "npm:better-sqlite3@11.8.1"; new Database(":memory:");'),
        /needs an install script/,
      );
      await assert.rejects(
        swapTo(
          'import spawn from "npm:cross-spawn@7.0.6"; await new Promise((_, reject) => spawn("/bin/true").on("error", reject));',
        ),
        /cannot start a process/,
      );
    });
  },
);
