/** A recipe reaches another node by a shared volume, and its module by one command. */
import assert from "node:assert/strict";
import { Tree } from "../../../9p/mod.ts";
import { galleryFolder } from "../../../translators/gallery/mod.ts";
import { until } from "../../support/slowness.ts";
import { inFolder, lux9, ok } from "../../support/lux9_command.ts";
import { TestNode } from "../../support/node.ts";
import { WASMTIME } from "../../support/skip.ts";

const ON_LOOPBACK = 'mesh: {listen: ["tcp!127.0.0.1!0"], discover: false}\n';

if (!WASMTIME.isThere()) console.log(`SKIP fetching a module: ${WASMTIME.reason}`);

Deno.test({ name: "a missing module is fetched by its hash", ignore: !WASMTIME.isThere() }, async () => {
  await inFolder(async (folder) => {
    await using stack = new AsyncDisposableStack();
    const on = (name: string, ...words: string[]) => ok(...words, "--home", `${folder}/${name}`);
    const failure = async (...words: string[]) => (await lux9(...words, "--home", `${folder}/beta`)).err;
    async function start(name: string): Promise<Tree> {
      await Deno.mkdir(`${folder}/${name}`);
      const node = stack.use(
        await TestNode.start({ home: `${folder}/${name}`, yaml: ON_LOOPBACK, data: "volume" }),
      );
      return stack.use(await Tree.dial(node.socket));
    }
    const alpha = await start("alpha");
    const beta = await start("beta");
    await on("alpha", "mesh", "init", "lab", "--name", "alpha");
    await on("beta", "join", (await on("alpha", "invite")).trim(), "--name", "beta");
    for (const name of ["first", "denied", "unnamed"]) {
      await alpha.mkdir(`/translators/${name}`);
      await alpha.writeFile(`/translators/${name}/manifest.yaml`, `name: ${name}\nparameters: [{name: n}]\n`);
      await alpha.writeFile(
        `/translators/${name}/module.wasm`,
        await Deno.readFile(`${galleryFolder("head")}/module.wasm`),
      );
    }
    await alpha.writeFile(
      "/policies/p.yaml",
      "rules: [{deny: read, who: 'node:beta', path: /translators/denied}]",
    );
    for (const name of ["denied", "first"]) {
      await alpha.writeFile(`/data/${name}.fn`, `text: "a\\nb\\n"\npipe: ${name}:1\n`);
    }
    await on("alpha", "share", "data");
    await until(
      "beta hears of it",
      async () => JSON.parse(await beta.readText("/mesh/status.json")).volumes.length === 1,
    );
    await on("beta", "subscribe", "data");

    let command: string[] = [];
    await until("beta names alpha", async () => {
      command = /alpha has it: lux9 (.*)/.exec(await failure("cat", "/data/first"))?.[1].split(" ") ?? [];
      return command.length > 0;
    }, 60_000);
    assert.match(await failure("cat", "/data/denied"), /There is no translator denied: /);
    assert.match(await failure("translator", "fetch", "unnamed", command[3]), /No node has offered/);

    const module = await alpha.readFile("/translators/first/module.wasm");
    await alpha.writeFile("/translators/first/module.wasm", "other bytes");
    assert.match(await failure(...command), /alpha sent a module with the hash/);
    await alpha.writeFile("/translators/first/module.wasm", module);
    assert.match(await on("beta", ...command), new RegExp(`sha256 ${command[3]}`));
    assert.equal(await beta.readText("/data/first"), "a\n");
    assert.match(await failure(...command), /installed already/);
  });
});
