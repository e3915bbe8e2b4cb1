// The quick tier's round trip through a server in its own process.
import assert from "node:assert/strict";
import { readErrors } from "../../faces/client/control/mod.ts";
import { hostingNode } from "../../services/hosting/testing/hosting.ts";
import { npmMirror } from "../launch/testing/npm_mirror.ts";
import { until } from "../../tests/support/slowness.ts";

const SOURCE = `import { type Context, Database, files, NineError } from "lux9";
import { mem } from "lux9/servers/mem";
import { word } from "npm:word@1.0.0";

let stateFolder: string;
export default (context: Context) => (stateFolder = context.stateFolder, files({
  word: () => word + typeof mem,
  host: () => process.report.getReport().header.host,
  vacuum() {
    using db = new Database(stateFolder + "/db", ["CREATE TABLE notes (body)"]);
    return String(db.run("VACUUM"));
  },
  spawn: () => new Deno.Command("/bin/true").outputSync().stdout,
  outside: () => Deno.readTextFile(context.options.outside as string),
  refusing() { throw new NineError("EPERM", "Not with the key " + context.secrets.key); },
  faulty() { return JSON.parse("null").x; },
  long() { throw new Error("é".repeat(100_000) + " cause"); },
  wordy() { throw new NineError("EPERM", "x".repeat(1000) + " cause"); },
  async child() { (await import("node:child_process")).spawn("/bin/true").on("error", () => {}).unref(); },
}));
export const stop = () => Deno.writeTextFile(stateFolder + "/stopped", "");
`;

Deno.test("a TypeScript server's process", async (t) => {
  await using node = await hostingNode();
  const outside = node.source("outside", "text");
  await node.order("secret", "key", '"sesame"');
  await using registry = npmMirror();
  await registry.publish("word", "1.0.0", 'exports.word = "from npm: ";');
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

  await t.step("knows the host's name, and can VACUUM", async () => {
    assert.deepEqual([await read("host"), await read("vacuum")], [Deno.hostname(), "0"]);
  });

  await t.step("has no file that was not granted, starts no process, and is told why", async () => {
    assert.match(await reasonOf("outside", "EACCES"), /outside.* grant it in lux9.yaml, with grants.read/);
    assert.match(await reasonOf("spawn", "EPERM"), /cannot start a process/);
    assert.match(await reasonOf("child", "EIO"), /started a process.*grants\.unconfined/);
  });

  await t.step("tells the node the reason of an error, without secrets", async () => {
    assert.equal(await reasonOf("refusing", "EPERM"), "Not with the key [secret]");
    assert.match(await reasonOf("faulty", "EIO"), /^TypeError: Cannot read .* \(w\.ts:16:\d+\)$/);
    assert.match(await reasonOf("long", "EIO"), /^é{100,500}…é{100,500} cause \(w\.ts:17:\d+\)$/);
    assert.match(await reasonOf("wordy", "EPERM"), /^x{100,500}…x{100,500} cause$/);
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
