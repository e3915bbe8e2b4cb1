import assert from "node:assert/strict";
import { O } from "../../../9p/mod.ts";
import { STOP_MS } from "../../../lib/supervisor/mod.ts";
import { which } from "../../../tests/interop/command.ts";
import { slow } from "../../../tests/support/form.ts";
import { until } from "../../../tests/support/slowness.ts";
import { type HostingNode, hostingNode } from "../testing/hosting.ts";
import { counterSource } from "./testing/counter.ts";

const text = (bytes: Uint8Array) => new TextDecoder().decode(bytes);
const yamlOf = (node: HostingNode) => Deno.readTextFileSync(`${node.home}/lux9.yaml`);
const stepsOf = async (node: HostingNode): Promise<string> =>
  (await node.json("/proc/c/history.json")).map(({ step }: { step: string }) => step).join(" ");

/** Runs `act` while a client writes through one open file, and checks that the server counted every write once. */
async function underLoad(node: HostingNode, act: () => Promise<unknown>): Promise<void> {
  await using file = await node.client.open("/c/add", O.WRONLY);
  let count = Number(await node.read("/c/count"));
  let isOver = false;
  const writing = (async () => {
    for (; !isOver; await new Promise((done) => setTimeout(done, 1))) {
      count += await file.write(0, new Uint8Array(1));
    }
  })();
  try {
    await Promise.race([writing, act()]);
  } finally {
    isOver = true;
    await writing;
  }
  assert.equal(Number(await node.read("/c/count")), count);
}

Deno.test("swap: a server with its state in memory", async (t) => {
  await using node = await hostingNode();
  const swap = (source: string, more = {}) =>
    node.order("swap", "c", { module: node.source("c.ts", source), ...more });
  await node.order("add", "c", {
    module: node.source("c.ts", counterSource("one")),
    at: "/c",
    probation: 600,
  });
  await assert.rejects(node.order("rollback", "c"), /no previous version/);

  await t.step("keeps its state, a half-read file and a waiting read", async () => {
    await using half = await node.client.open("/c/version");
    await using events = await node.client.open("/c/events");
    const first = await half.readBytes(0, 1);
    const waiting = events.readBytes(0, 100);
    await underLoad(node, () => swap(counterSource("two")));
    assert.equal(await node.read("/c/version"), "two");
    assert.equal(text(first) + text(await half.readBytes(1, 100)), "one");
    await node.write("/c/say", "hello");
    assert.equal(text(await waiting), "hello");
    assert.equal(await stepsOf(node), "load hold save switch swapped");
    assert.equal((await node.status("c")).restarts, 0);
  });

  await t.step("is not changed by a broken version", async () => {
    const { pid } = await node.status("c");
    const yaml = yamlOf(node);
    const broken = {
      "not swapped.*c\\.ts": "export default {",
      "at import": 'throw new Error("at import")',
      "in restore": counterSource("bad").replace(
        "void (count = state.count)",
        '{ throw new Error("in restore") }',
      ),
      '"add" is open': counterSource("bad").replace("add:", "other:"),
    };
    await underLoad(node, async () => {
      for (const [reason, source] of Object.entries(broken)) {
        await assert.rejects(swap(source), new RegExp(reason));
      }
    });
    assert.deepEqual([(await node.status("c")).pid, yamlOf(node)], [pid, yaml]);
  });

  await t.step("rolls back, although its source was overwritten", async () => {
    await underLoad(node, () => node.order("rollback", "c"));
    assert.equal(await node.read("/c/version"), "one");
  });

  await t.step("comes back with the state of the switch when the new version dies in probation", async () => {
    const count = await node.read("/c/count");
    const yaml = yamlOf(node);
    const { pid } = await swap(counterSource("three"));
    await node.write("/c/add", "x");
    Deno.kill(pid, "SIGKILL");
    await until("lux9.yaml is as before", () => yamlOf(node) === yaml);
    assert.deepEqual([await node.read("/c/version"), await node.read("/c/count")], ["one", count]);
    assert.match((await node.status("c")).trouble, /went back to .* died in probation: .*SIGKILL/);
  });

  await t.step("keeps its state when its options change", async () => {
    const { pid } = await node.status("c");
    await underLoad(node, () => node.apply(yamlOf(node).replace("probation: 600", "options: { a: 1 }")));
    assert.notEqual((await node.status("c")).pid, pid);
  });

  await t.step("restarts as the new version after its probation, from the spare", async () => {
    await swap(counterSource("four"), { probation: 0 });
    await node.apply(yamlOf(node).replace("probation: 600", "spare: true"));
    await until("there is a spare", async () => (await node.status("c")).sparePid !== undefined);
    const { pid, sparePid, trouble } = await node.status("c");
    Deno.kill(pid, "SIGKILL");
    await until("the spare has taken over", async () => (await node.status("c")).pid === sparePid);
    assert.deepEqual([await node.read("/c/version"), trouble], ["four", undefined]);
    assert.match(await stepsOf(node), /swapped passed$/);
  });
});

slow.test("swap: a server and its configuration", async (t) => {
  await using node = await hostingNode();
  const module = (version: string, more = "") =>
    node.source(`${version}.ts`, counterSource(version, { more }));
  await node.order("add", "c", { module: module("one"), at: "/c", probation: 600 });
  async function crashTo(version: string): Promise<void> {
    await node.write("/proc/c/ctl", "kill");
    await until(
      "the old version is back",
      async () => await node.read("/c/version").catch(() => {}) === version,
    );
  }

  await t.step("a failed version stays away while lux9.yaml cannot be written", async () => {
    await node.order("swap", "c", { module: module("two") });
    const file = `${node.home}/lux9.yaml`;
    const yaml = yamlOf(node);
    Deno.removeSync(file);
    Deno.mkdirSync(file);
    await crashTo("one");
    await until(
      "the write has failed",
      async () => /went back.*restarted node/.test((await node.status("c")).trouble),
    );
    Deno.removeSync(file);
    Deno.writeTextFileSync(file, yaml);
    const changes = await node.apply(yaml);
    assert.deepEqual([await node.read("/c/version"), changes], ["one", []]);
    await node.order("swap", "c");
  });

  await t.step("a fixed module is read again, although the entry has the version of another", async () => {
    const yaml = yamlOf(node).replace("one.ts", "three.ts");
    module("three");
    await node.apply(yaml);
    await crashTo("one");
    await until("lux9.yaml is as before", () => yamlOf(node).includes("one.ts"));
    node.source("three.ts", counterSource("fixed"));
    await node.apply(yaml);
    assert.equal(await node.read("/c/version"), "fixed");
  });

  await t.step("so is one whose configuration was undone", async () => {
    const yaml = yamlOf(node);
    const tried = yaml.replace(/\w+\.ts/, "undone.ts");
    module("undone");
    for (const text of [yaml, tried, yaml]) await node.apply(text);
    node.source("undone.ts", counterSource("better"));
    await node.apply(tried);
    assert.equal(await node.read("/c/version"), "better");
  });

  await t.step("a plan says that a copy would run, and not the source", async () => {
    const yaml = `servers: {c: {module: ${module("four")}, at: /c}}`;
    assert.match((await node.apply(yaml)).join(), /four\.ts$/);
    await node.order("swap", "c", { module: node.source("four.ts", counterSource("edited")) });
    assert.match((await node.plan(yaml))[0].text, /the node's copy \w+ of .*four\.ts/);
  });

  await t.step("a version that cannot save says how to get rid of it", async () => {
    const source = counterSource("bad").replace("({ count })", "({ f() {} })");
    await node.order("swap", "c", { module: node.source("bad.ts", source) });
    await assert.rejects(node.order("rollback", "c"), /save failed.*lux9 server stop c/);
  });
});

slow.test("spare: it has the newest secret, and a restart does not use it", async () => {
  await using node = await hostingNode();
  const source = 'import { files } from "lux9"; export default ({ secrets }) => files({ key: secrets.key });';
  await node.order("secret", "key", '"old"');
  await node.order("add", "c", {
    module: node.source("c.ts", source),
    spare: true,
    grants: { secrets: ["key"] },
  });
  async function sparePid(): Promise<number> {
    await until("there is a spare", async () => (await node.status("c")).sparePid !== undefined);
    return (await node.status("c")).sparePid;
  }
  await sparePid();
  await node.order("secret", "key", '"new"');
  const first = await sparePid();
  await node.write("/proc/c/ctl", "kill");
  await until("the spare has taken over", async () => (await node.status("c")).pid === first);
  assert.equal(await node.read("/srv/c/key"), "new");
  const second = await sparePid();
  assert.notEqual((await node.order("restart", "c")).pid, second);
});

slow.test("swap: a server with a state folder", async (t) => {
  await using node = await hostingNode();
  const module = (version: string, more = "") =>
    node.source(`${version}.ts`, counterSource(version, { isDurable: true, more }));
  const lock = "if (!log.tryLockSync(true)) throw new Error('two at once');";
  await node.order("add", "c", { module: module("one", lock), at: "/c", probation: 600 });

  await t.step("stops before the next version opens it, and starts again if that fails", async () => {
    await underLoad(node, async () => {
      await node.order("swap", "c", { module: module("two", lock) });
      await assert.rejects(
        node.order("swap", "c", { module: module("bad", "throw new Error('late')") }),
        /late/,
      );
    });
    assert.equal(await node.read("/c/version"), "two");
    assert.equal(
      await stepsOf(node),
      "load hold save stop switch swapped load hold save stop switch failed return",
    );
  });

  await t.step("is swapped by a changed module in the configuration", async () => {
    const withModule = (path: string) => `servers: {c: {module: ${path}, at: /c, probation: 600}}`;
    await underLoad(node, async () => {
      const lacking = counterSource("bad", { isDurable: true }).replace("add:", "other:");
      await assert.rejects(node.apply(withModule(node.source("fixed.ts", lacking))), /"add" is open/);
      assert.match((await node.apply(withModule(module("fixed")))).join(), /swap the server c/);
    });
    assert.equal(await node.read("/c/version"), "fixed");
  });

  await t.step("keeps the writes of a failed probation", async () => {
    await node.write("/c/add", "x");
    const count = await node.read("/c/count");
    await node.write("/proc/c/ctl", "kill");
    await until(
      "the old version is back",
      async () => await node.read("/c/version").catch(() => {}) === "two",
    );
    assert.equal(await node.read("/c/count"), count);
  });

  await t.step("can be swapped while it is stopped", async () => {
    await node.order("stop", "c");
    await assert.rejects(
      node.order("swap", "c", { module: module("bad", "throw new Error('late')") }),
      /late/,
    );
    await until("it is stopped again", async () => (await node.status("c")).state === "stopped");
    assert.equal((await node.order("swap", "c", { module: module("three") })).pauseMs, null);
    assert.equal(await node.read("/c/version"), "three");
  });
});

slow.test("swap: a program keeps its open files, also when its successor is broken", {
  ignore: !which("diod"),
}, async () => {
  await using node = await hostingNode();
  const folder = await Deno.makeTempDir({ prefix: "lux9-diod-" });
  await using stack = new AsyncDisposableStack();
  stack.defer(() => Deno.remove(folder, { recursive: true }));
  Deno.writeTextFileSync(`${folder}/file`, "text");
  const exec = [
    which("diod")!,
    "-f",
    "-n",
    "-N",
    "-c",
    "/dev/null",
    "--rfdno",
    "0",
    "--wfdno",
    "1",
    "-e",
    folder,
  ];
  await node.order("add", "c", {
    exec,
    aname: folder,
    at: "/c",
    grants: { write: [folder] },
  });
  await using file = await node.client.open("/c/file");
  await assert.rejects(
    node.order("swap", "c", { exec: ["/bin/false"] }),
    /not swapped: exited with code 1/,
  );
  const { source, pauseMs } = await node.order("swap", "c", { exec: [...exec, "-t", "2"] });
  assert.match(source, /-t 2$/);
  assert.ok(pauseMs < STOP_MS, "diod had to be killed: after SIGTERM, it waits for the end of its input");
  assert.equal(text(await file.readBytes(0, 100)), "text");
  assert.equal(
    await stepsOf(node),
    "load hold save stop switch failed return load hold save stop switch swapped",
  );
});
