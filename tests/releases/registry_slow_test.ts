import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { Tree } from "../../9p/mod.ts";
import { listFiles } from "../../node/releases/manifest/mod.ts";
import { publishPackage } from "../../services/packages/registry/mod.ts";
import { folderStore, Publisher } from "../../node/releases/repository/mod.ts";
import { galleryFolder } from "../../translators/gallery/mod.ts";
import { inFolder, lux9, ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { skipUnless, WASMTIME } from "../support/skip.ts";
import { serveFolder } from "./serve_folder.ts";

Deno.test("packages of a web server are pinned, updated, rolled back and restored", async ({ name }) => {
  if (!skipUnless(name, WASMTIME)) return;
  await inFolder(async (folder) => {
    const [home, web, source] = ["home", "web", "source"].map((name) => `${folder}/${name}`);
    for (const path of [home, source]) await Deno.mkdir(path);
    await using node = await TestNode.start({ home, data: "volume" });
    await using tree = await Tree.dial(node.socket);
    await using server = serveFolder(web);
    const registry = (...words: string[]) => ok("registry", ...words, "--home", home);
    const refusal = async (...words: string[]) => (await lux9(...words, "--home", home)).err;
    const status = async () => JSON.parse(await tree.readText("/translators/first/status.json"));
    await registry("init", "--repository", web, "--root-key", `${folder}/root.key`);
    assert.match(
      await refusal("registry", "add", "lab", server.url, "--root", "0".repeat(64)),
      /trusted one is/,
    );
    await registry("add", "lab", server.url);

    cpSync(`${galleryFolder("head")}/module.wasm`, `${source}/module.wasm`);
    function publish(version: string, ...paths: string[]): Promise<string> {
      const capabilities = paths.map((read) => ({ read }));
      Deno.writeTextFileSync(
        `${source}/manifest.yaml`,
        JSON.stringify({ name: "first", version, capabilities }),
      );
      return registry("publish", source);
    }
    const [hash] = /[0-9a-f]{64}/.exec(await publish("1.0.0", "/data/a"))!;
    assert.match(await registry("install", "first", "--yes"), /Rights: +read in the tree \/data\/a/);
    assert.ok(Deno.readTextFileSync(`${home}/lux9.yaml`).includes(hash));
    await publish("1.1.0", "/data/a");
    assert.match(await registry("update"), /Updated first 1\.1\.0/);
    await publish("1.2.0", "/data/a", "/data/b");
    assert.match(await refusal("registry", "update"), /wants more rights/);
    assert.deepEqual([(await status()).version, (await status()).grants], ["1.1.0", [{ read: "/data/a" }]]);
    await ok("rollback", "--home", home);
    assert.equal((await status()).version, "1.0.0");
    assert.match(await refusal("translator", "rm", "first"), /lux9 registry rm first/);
    await Deno.remove(`${home}/packages`, { recursive: true });
    assert.match(await registry("install"), /first 1\.0\.0 is installed/);
    await registry("rm", "first");
    await assert.rejects(status(), { code: "ENOENT" });

    // The command would not publish a server that imports a file of its user's home.
    const publishDriver = async (version: string, main: string) => {
      await Deno.mkdir(`${folder}/${version}`);
      Deno.writeTextFileSync(`${folder}/${version}/main.ts`, main);
      using publisher = await Publisher.open({ keyFolder: `${home}/registry/keys`, store: folderStore(web) });
      const files = await listFiles(`${folder}/${version}`);
      const facts = {
        name: "zero",
        version,
        kind: "driver",
        description: "",
        publisher: "",
        main: "main.ts",
      } as const;
      await publishPackage(publisher, `${folder}/${version}`, { ...facts, grants: {}, files });
    };
    await publishDriver("1.0.0", 'import { files } from "lux9";\nexport default files({ v: () => "1" });\n');
    assert.match(
      await registry("install", "zero", "--device", "/dev/zero", "-y"),
      /use the device \/dev\/zero/,
    );
    Deno.writeTextFileSync(`${home}/private.ts`, "export default 1;\n");
    await publishDriver("1.1.0", 'import "../../../../private.ts";\n');
    assert.match(await refusal("registry", "update"), /not in its package/);
    await publishDriver("1.2.0", 'throw new Error("broken");\n');
    assert.match(await refusal("registry", "update"), /broken/);
    assert.equal(await tree.readText("/zero/v"), "1");
    assert.match(await registry("ls"), /zero +1\.0\.0/);
    await publishDriver("1.3.0", 'import { files } from "lux9";\nexport default files({ v: () => "2" });\n');
    assert.match(await registry("update"), /Rights: +use the device \/dev\/zero\n/);
    assert.equal(await tree.readText("/zero/v"), "2");
    assert.match(await tree.readText("/proc/zero/history"), /swapped/);
    assert.match(Deno.readTextFileSync(`${home}/lux9.yaml`), /devices: \[ ?\/dev\/zero/);
  });
});
