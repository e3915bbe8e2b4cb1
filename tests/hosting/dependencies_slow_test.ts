import assert from "node:assert/strict";
import { MIRROR_TOKEN, type NpmMirror, npmMirror } from "../../sdk/launch/testing/npm_mirror.ts";
import { hostingNode } from "../../services/hosting/testing/hosting.ts";
import { run } from "../interop/command.ts";
import { lux9, ok } from "../support/lux9_command.ts";
import { serving, writeFiles } from "./write_files.ts";
import { keepVersion } from "../../services/hosting/versions.ts";

/** The package @a/shop answers with the version of its dependency. */
async function publishShop(mirror: NpmMirror, version: string): Promise<void> {
  await mirror.publish("rates", version, `module.exports = "${version}"`);
  await mirror.publish("@a/shop", version, 'module.exports = require("rates")', {
    dependencies: { rates: `^${version}` },
  });
}

async function assertNoTraceOf({ url }: NpmMirror, ...paths: string[]): Promise<void> {
  const { code, stdout } = await run("grep", ["-rlF", "-e", MIRROR_TOKEN, "-e", url, ...paths]);
  assert.deepEqual([code, stdout], [1, ""]);
}

Deno.test("a version has its own dependencies", async (t) => {
  await using node = await hostingNode();
  await using mirror = npmMirror();
  const top = `${node.home}/servers/s`;
  const text = () => node.read("/srv/s/text");
  async function swapTo(name: string, files: Record<string, string | object>): Promise<string> {
    writeFiles(`${node.home}/${name}`, files);
    await node.order("swap", "s", { module: `${name}/${Object.keys(files)[0]}` });
    return await text();
  }
  await publishShop(mirror, "1.0.0");

  await t.step("they come from the user's mirror, whose token the server cannot get", async () => {
    const { pid } = await node.order("add", "s", {
      module: node.source("s.ts", serving("npm:@a/shop@1.0.0")),
    });
    assert.equal(await text(), "1.0.0");
    await assertNoTraceOf(
      mirror,
      `${top}/versions`,
      `${top}/locked`,
      `/proc/${pid}/environ`,
      `/proc/${pid}/cmdline`,
    );
    const nosy = `import "npm:@a/shop@1.0.0"; [...Deno.readDirSync("${top}/downloads/npm")];`;
    await assert.rejects(swapTo("nosy", { "main.ts": nosy }), /Permission denied/);
  });

  await t.step("a rollback brings back indirect dependencies", async () => {
    await publishShop(mirror, "1.1.0");
    assert.equal(await swapTo("newer", { "main.ts": serving("npm:@a/shop@1.1.0") }), "1.1.0");
    await node.order("rollback", "s");
    assert.equal(await text(), "1.0.0");
  });

  await t.step("packages may share a dependency, differ in their peers, and have capitals", async () => {
    await mirror.publish("Peer", "1.0.0", 'module.exports = require("rates")', {
      peerDependencies: { rates: "*" },
    });
    for (const [name, rates] of [["old", "1.0.0"], ["new", "1.1.0"]]) {
      await mirror.publish(name, "1.0.0", 'module.exports = require("Peer")', {
        dependencies: { Peer: "1", rates },
      });
    }
    const both = 'import a from "npm:old"; import b from "npm:new@1"; export default a + " " + b;';
    assert.equal(await swapTo("peers", { "main.ts": serving("./both.ts"), "both.ts": both }), "1.0.0 1.1.0");
  });

  await t.step("bare imports come from package.json, with the versions of package-lock.json", async () => {
    const dependencies = { rates: "^1.0.0" };
    const answer = await fetch(`${mirror.url}rates`, {
      headers: { authorization: `Bearer ${MIRROR_TOKEN}` },
    });
    const { tarball, integrity } = (await answer.json()).versions["1.0.0"].dist;
    const packages = {
      "": { dependencies },
      "node_modules/rates": { version: "1.0.0", resolved: tarball, integrity },
    };
    const files = { "src/main.ts": `import "fs"; ${serving("rates")}`, "package.json": { dependencies } };
    assert.equal(await swapTo("npm", files), "1.1.0");
    assert.equal(
      await swapTo("npm", { ...files, "package-lock.json": { lockfileVersion: 3, packages } }),
      "1.0.0",
    );
    assert.deepEqual([...Deno.readDirSync(`${node.home}/npm`)].map(({ name }) => name).sort(), [
      "package-lock.json",
      "package.json",
      "src",
    ]);
  });

  await t.step("a workspace's members can give one name different meanings", async () => {
    const files = {
      "app/main.ts": serving("./text.ts"),
      "app/text.ts": 'import a from "rates"; import b from "@my/lib"; export default a + " " + b;',
      "app/deno.json": { imports: { rates: "npm:rates@1.1.0" } },
      "lib/mod.ts": 'export { default } from "rates";',
      "lib/deno.json": { name: "@my/lib", exports: "./mod.ts", imports: { rates: "npm:rates@1.0.0" } },
      "deno.json": { workspace: ["app", "lib"] },
      "deno.lock": { version: "5" },
    };
    assert.equal(await swapTo("workspace", files), "1.1.0 1.0.0");
  });

  await t.step("packages are removed with the last version that locks them", async () => {
    const keep = (text: string) => keepVersion(node.home, "p", { module: node.source("p.ts", text) });
    await keep('import "npm:rates@1.0.0";');
    for (let i = 0; i < 10; i++) await keep(`import "npm:rates@1.1.0"; // ${i}`);
    assert.equal([...Deno.readDirSync(`${node.home}/servers/p/locked`)].length, 1);
  });

  await t.step(
    "bare imports come from deno.json, and start without source, downloads or network",
    async () => {
      const files = {
        "main.ts": serving("@/text.ts"),
        "my lib/text.ts": 'export { default } from "shop/index.js";',
        "deno.jsonc": '{"imports": {"@/": "./my lib/", /* a comment */ "shop": "npm:@a/shop@^1.1.0"}}',
      };
      assert.equal(await swapTo("deno", files), "1.1.0");
      await mirror.shutdown();
      await node.order("swap", "s");
      for (const path of [`${node.home}/deno`, `${top}/downloads`]) {
        await Deno.remove(path, {
          recursive: true,
        });
      }
      await node.order("restart", "s");
      assert.equal(await text(), "1.1.0");
    },
  );
});

Deno.test("a published package brings its lock file to a node with another mirror", async () => {
  await using node = await hostingNode();
  const { home } = node;
  const registry = (...words: string[]) => ["registry", ...words, "--home", home];
  await ok(...registry("init", "--repository", `${home}/web`, "--root-key", `${home}/a/root.key`));
  await ok(...registry("add", "lab", `${home}/web`));
  {
    await using authors = npmMirror();
    await publishShop(authors, "1.0.0");
    writeFiles(`${home}/shop`, {
      "src/main.ts":
        'import text from "shop"; import { files } from "lux9"; export default ({ options }) => files({ text: options.unit + text });',
      "deno.json": { imports: { shop: "npm:@a/shop@^1.0.0" } },
      "package.yaml": { name: "shop", version: "1.0.0", main: "src/main.ts" },
    });
    await ok(...registry("publish", `${home}/shop`));
    await assertNoTraceOf(authors, `${home}/web`);
  }
  await using mirror = npmMirror();
  const install = registry("install", "lab/shop", "--yes", "--option", "unit=v");
  await publishShop(mirror, "1.0.0");
  await mirror.publish("rates", "1.0.0", 'module.exports = "altered"');
  assert.match((await lux9(...install)).err, /checksum/);
  await publishShop(mirror, "1.0.0");
  await publishShop(mirror, "1.1.0");
  await ok(...install);
  assert.equal(await node.read("/shop/text"), "v1.0.0");
});

Deno.test("publishing follows only symlinks that stay in the package's folder", async (t) => {
  await using node = await hostingNode();
  const { home } = node;
  const registry = (...words: string[]) => ["registry", ...words, "--home", home];
  await ok(...registry("init", "--repository", `${home}/web`, "--root-key", `${home}/a/root.key`));
  await ok(...registry("add", "lab", `${home}/web`));
  writeFiles(`${home}/private`, { "text.ts": 'export default "private";' });
  async function publishWithLink(name: string, link: string, target: string, imported = link) {
    writeFiles(`${home}/${name}`, {
      "main.ts": serving(`./${imported}`),
      "own.ts": 'export default "own";',
      "package.yaml": { name, version: "1.0.0" },
    });
    await Deno.symlink(target, `${home}/${name}/${link}`);
    return await lux9(...registry("publish", `${home}/${name}`));
  }
  const refusal = /a symlink leads to .*private\/text\.ts/;

  await t.step("a link to a folder outside is refused", async () => {
    assert.match((await publishWithLink("folder", "lib", "../private", "lib/text.ts")).err, refusal);
  });
  await t.step("a link to a file outside is refused", async () => {
    assert.match((await publishWithLink("file", "text.ts", "../private/text.ts")).err, refusal);
  });
  await t.step("a link to a file inside is published", async () => {
    assert.equal((await publishWithLink("inside", "text.ts", "own.ts")).err, "");
    await ok(...registry("install", "lab/inside", "--yes"));
    assert.equal(await node.read("/inside/text"), "own");
  });
});
