import assert from "node:assert/strict";
import { readErrors } from "../../faces/client/control/mod.ts";
import { type HostingNode, hostingNode } from "../../services/hosting/testing/hosting.ts";
import { run } from "../../tests/support/lux9_command.ts";
import { until } from "../../tests/support/slowness.ts";

const SOURCE = `import { type Context, files, NineError } from "lux9";
import { mem } from "lux9/servers/mem";
import { word } from "npm:word@1.0.0";

const ffi = 'Deno.permissions.requestSync({ name: "ffi" }).state';
let stateFolder: string;
export default (context: Context) => (stateFolder = context.stateFolder, files({
  word: () => word + typeof mem,
  ffi: () => eval(ffi),
  workerFfi: () => new Promise<string>((resolve) => {
    const worker = new Worker("data:text/javascript,postMessage(" + ffi + ")", { type: "module" });
    worker.onmessage = ({ data }) => (worker.terminate(), resolve(data));
  }),
  outside: () => Deno.readTextFile(context.options.outside as string),
  refusing() { throw new NineError("EPERM", "Not with the key " + context.secrets.key); },
  faulty() { return JSON.parse("null").x; },
  long() { throw new Error("é".repeat(100_000)); },
}));
export const stop = () => Deno.writeTextFile(stateFolder + "/stopped", "");
`;

Deno.test("a TypeScript server's process", async (t) => {
  await using node = await hostingNode();
  const outside = node.source("outside", "text");
  await node.order("secret", "key", '"sesame"');
  await using registry = await registryWithWord(node);
  const grants = { secrets: ["key"] };
  const { pid } = await node.order("add", "w", {
    module: node.source("w.ts", SOURCE),
    grants,
    options: { outside },
  });
  await registry.shutdown();
  const read = (name: string) => node.client.readText(`/srv/w/${name}`);
  const reasonOf = async (name: string, code: string) => {
    await assert.rejects(read(name), { code });
    return (await readErrors(node.client)).findLast(({ path }) => path === `/srv/w/${name}`)!.reason;
  };

  await t.step("has at most 30 MB of its own at its first start", async () => {
    const ownBytes = () =>
      Number(/^RssAnon:\s+(\d+)/m.exec(Deno.readTextFileSync(`/proc/${pid}/status`))![1]) * 1024;
    await until("it has shrunk", () => ownBytes() <= 30e6, 40_000);
  });

  await t.step("has no FFI, and no file that was not granted", async () => {
    assert.deepEqual([await read("ffi"), await read("workerFfi")], ["denied", "denied"]);
    assert.match(
      await reasonOf("outside", "EIO"),
      /read access to .*: grant it in lux9.yaml, with grants.read/,
    );
  });

  await t.step("tells the node the reason of an error, without secrets", async () => {
    assert.equal(await reasonOf("refusing", "EPERM"), "Not with the key [secret]");
    assert.match(await reasonOf("faulty", "EIO"), /^TypeError: Cannot read .* \(w\.ts:16:\d+\)$/);
    assert.match(await reasonOf("long", "EIO"), /^é{100,1000}…?$/);
    const log = () => node.client.readText("/proc/w/log");
    await until(
      "the fault is logged",
      async () => /Tread \/faulty: TypeError.*\n.*w\.ts:16:\d+/.test(await log()),
    );
    assert.doesNotMatch(await log(), /refusing/);
  });

  await t.step("calls stop, and starts again without its source and its registry", async () => {
    await Deno.remove(`${node.home}/w.ts`);
    await node.order("restart", "w");
    assert.ok(Deno.statSync(`${node.home}/servers/w/state/stopped`).isFile);
    assert.equal(await read("word"), "from npm: function");
  });
});

/** An npm registry on loopback with the one package word@1.0.0. It is this process's registry until it is disposed of. */
async function registryWithWord(node: HostingNode) {
  await Deno.mkdir(`${node.home}/package`);
  node.source("package/package.json", '{"name":"word","version":"1.0.0","type":"module","main":"index.js"}');
  node.source("package/index.js", 'export const word = "from npm: ";');
  await run("tar", "-czf", `${node.home}/word.tgz`, "-C", node.home, "package");
  const server = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, ({ url }) => {
    if (url.endsWith(".tgz")) return new Response(Deno.readFileSync(`${node.home}/word.tgz`));
    const versions = { "1.0.0": { version: "1.0.0", dist: { tarball: `${url}/-/word-1.0.0.tgz` } } };
    return Response.json({ name: "word", "dist-tags": { latest: "1.0.0" }, versions });
  });
  const before = Deno.env.get("NPM_CONFIG_REGISTRY");
  Deno.env.set("NPM_CONFIG_REGISTRY", `http://127.0.0.1:${server.addr.port}/`);
  return {
    shutdown: () => server.shutdown(),
    async [Symbol.asyncDispose]() {
      if (before === undefined) Deno.env.delete("NPM_CONFIG_REGISTRY");
      else Deno.env.set("NPM_CONFIG_REGISTRY", before);
      await server.shutdown();
    },
  };
}
