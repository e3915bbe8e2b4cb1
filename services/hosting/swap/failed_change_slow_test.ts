import assert from "node:assert/strict";
import { existsSync, readdirSync } from "node:fs";
import type { RemoteFile } from "../../../9p/mod.ts";
import { until } from "../../../tests/support/slowness.ts";
import { KEYS, startingConfig } from "../../../node/config/mod.ts";
import { type HostingNode, hostingNode } from "../testing/hosting.ts";
import { counterSource } from "./testing/counter.ts";
import { StateCopy } from "./state_copy.ts";

const yamlOf = (node: HostingNode) => Deno.readTextFileSync(`${node.home}/lux9.yaml`);

/** As `lux9 apply` does, which undoes a failure. */
async function apply(node: HostingNode, servers: object, more = {}): Promise<void> {
  const text = JSON.stringify({ servers, ...more });
  await node.write("/configuration/ctl", `apply bytes=${text.length}\n${text}`).catch(async () => {
    throw new Error((await node.read("/log/errors")).trimEnd().split("\n").at(-1));
  });
}

/** A server that converts its file to its own format, and cannot read a newer one. */
const notesSource = (format: number, more = "") => `import { files } from "lux9";
export default async ({ stateFolder }) => {
  const path = stateFolder + "/notes";
  const kept = JSON.parse(await Deno.readTextFile(path).catch(() => '{"format": 1}'));
  if (kept.format > ${format}) throw new Error("unknown format");
  const write = (note) => Deno.writeTextFile(path, JSON.stringify(Object.assign(kept, { format: ${format}, note })));
  await write(kept.note);
  ${more}
  return files({ note: { read: () => "${format} " + kept.note, write } });
};`;

Deno.test("apply: a server that worked goes on, with its state", async (t) => {
  await using node = await hostingNode();
  const source = (version: string) =>
    counterSource(version, { more: "configure(options);" }).replace(
      "{ stateFolder }",
      "{ stateFolder, options }",
    ) +
    'export function configure({ bad }) { if (bad) throw new Error("a bad option"); }';
  const c = { module: node.source("c.ts", source("one")), at: "/c" };
  const live = { ...c, at: "/live", liveOptions: true };
  const kv = { builtin: "kv", at: "/kv", lazy: true };
  const mounts = [{ at: "/m", mem: {} }];
  await apply(node, { c, live, kv }, { mounts });
  for (const path of ["/c/add", "/live/add", "/m/file"]) await node.write(path, "1");

  const options = { bad: true };
  const failing = {
    "an option, beside a removed server": { c: { ...c, options }, kv },
    "a live option": { c, live: { ...live, options }, kv },
    "a missing secret": { c: { ...c, grants: { secrets: ["none"] } }, live, kv },
    "an option of a resting server": { c, live, kv: { ...kv, options } },
    "an option of a server with files": { c, live, kv: { ...kv, options } },
  };
  for (const [name, servers] of Object.entries(failing)) {
    await t.step(name, async () => {
      const yaml = yamlOf(node);
      await assert.rejects(apply(node, servers), /(bad|secret).*Nothing was changed/);
      for (const path of ["/c/count", "/live/count", "/m/file"]) {
        assert.equal(await node.read(path), "1", path);
      }
      if (servers.kv !== kv) await node.write("/kv/keys/a", "1");
      assert.equal(yamlOf(node), yaml);
    });
  }

  await t.step("a version that would drop the saved state", async () => {
    const module = node.source("lossy.ts", source("lossy").replace("export const restore", "const restore"));
    await assert.rejects(node.order("swap", "c", { module }), /exports no `restore`/);
    assert.equal(await node.read("/c/count"), "1");
  });

  await t.step("a file from before a swap keeps the new code, and a rollback does not", async () => {
    const yaml = yamlOf(node);
    const { generation } = await node.json("/configuration/status.json");
    node.source("c.ts", source("two"));
    const { version } = await node.order("swap", "c");
    await apply(node, { c, live, kv });
    assert.equal(await node.read("/c/version"), "two");
    Deno.writeTextFileSync(`${node.home}/lux9.yaml`, yaml);
    assert.equal(startingConfig(node.home, KEYS).servers!.c.version, version);
    await node.write("/configuration/ctl", `rollback ${generation}\n`);
    assert.equal(await node.read("/c/version"), "one");
  });

  await t.step("a server that is added again runs its source", async () => {
    await apply(node, {});
    await apply(node, { c });
    assert.equal(await node.read("/c/version"), "two");
  });
});

Deno.test("swap: a state folder that the new version converts", async (t) => {
  await using node = await hostingNode();
  const [one, two] = [1, 2].map((format) => node.source(`v${format}.ts`, notesSource(format)));
  const broken = node.source("broken.ts", notesSource(2, 'throw new Error("late");'));
  const n = { module: one, at: "/n1", probation: 600 };
  const other = { module: one, lazy: true };
  await apply(node, { n, other });
  await node.write("/n1/note", "milk");
  async function killUntil(step: string): Promise<void> {
    await node.write("/proc/n/ctl", "kill");
    await until(step, async () => (await node.json("/proc/n/history.json")).at(-1).step === step);
  }

  await t.step("is put back if that fails to start, also of a stopped server", async () => {
    await assert.rejects(node.order("swap", "n", { module: broken }), /late/);
    assert.equal(await node.read("/n1/note"), "1 milk");
    await node.order("stop", "n");
    await assert.rejects(node.order("swap", "n", { module: broken }), /late/);
    await node.order("start", "n");
    assert.equal(await node.read("/n1/note"), "1 milk");
  });

  await t.step("is put back if another server fails the same apply", async () => {
    const servers = { n: { ...n, module: two }, other: { ...other, module: broken } };
    await assert.rejects(apply(node, servers), /late.*Nothing was changed/);
    assert.equal(await node.read("/n1/note"), "1 milk");
  });

  await t.step("is put back if that dies before its first request", async () => {
    await node.order("swap", "n", { module: two });
    await killUntil("fallback");
    assert.equal(await node.read("/n1/note"), "1 milk");
  });

  await t.step("stays after a request, and the version that reads it runs", async () => {
    await node.order("swap", "n", { module: two });
    await node.write("/n1/note", "eggs");
    await killUntil("forward");
    assert.equal(await node.read("/n1/note"), "2 eggs");
    await until("lux9.yaml names it", () => yamlOf(node).includes(two));
    await assert.rejects(node.order("rollback", "n"), /unknown format/);
    assert.equal(await node.read("/n1/note"), "2 eggs");
    await until("the copy is gone", () => !existsSync(`${node.home}/servers/n/before-swap`));
  });

  await t.step("is put back by the next node, unless the new version has served", async () => {
    const folder = `${node.home}/a`;
    Deno.symlinkSync("../b", `${folder}/link`);
    for (const hasServed of [false, true]) {
      const copy = new StateCopy(folder);
      await copy.take();
      Deno.renameSync(`${folder}/sub/name`, `${folder}/sub/converted`);
      if (hasServed) copy.setDue(false);
      await new StateCopy(folder).putBack();
      assert.deepEqual(readdirSync(`${folder}/sub`), [hasServed ? "converted" : "name"]);
      assert.equal(Deno.readLinkSync(`${folder}/link`), "../b");
    }
  });
});

Deno.test("a stream has no silent gap", async (t) => {
  await using node = await hostingNode();
  const source = `import { EventEmitter, on } from "node:events";
import { files } from "lux9";
const posts = new EventEmitter();
export default files({
  post: { write: (text) => posts.emit("post", text) },
  news: { async *stream() { const all = on(posts, "post"); yield "hello"; for await (const [text] of all) yield text; } },
  flood: { async *stream() { while (true) yield new Uint8Array(1 << 20); } },
  short: { async *stream() { yield "a"; yield "b"; } },
});`;
  const module = node.source("board.ts", source);
  await node.order("add", "board", { module, at: "/board", probation: 0 });
  const next = async (file: RemoteFile) => new TextDecoder().decode(await file.readBytes(0, 65536));
  await using news = await node.client.open("/board/news");
  await using flood = await node.client.open("/board/flood");
  await using short = await node.client.open("/board/short");
  for (const file of [news, flood, short]) await next(file);
  for (const text of "12") await node.write("/board/post", text);
  const failing = node.source("failing.ts", source.replace("news:", "other:"));
  await assert.rejects(node.order("swap", "board", { module: failing }), /is open/);
  await node.write("/board/post", "3");
  await node.order("swap", "board");
  await node.write("/board/post", "4");

  await t.step("a reader that is behind at a swap gets every event", async () => {
    for (const text of ["1", "2", "3", "hello", "4"]) assert.equal(await next(news), text);
    assert.deepEqual([await next(short), await next(short)], ["b", ""]);
  });

  await t.step("one that is too far behind gets an error", async () => {
    await assert.rejects(async () => {
      for (let i = 0; i < 1000; i++) await next(flood);
    }, { code: "EIO" });
  });

  await t.step("so does every reader after a restart or a crash", async () => {
    for (const command of ["restart", "kill"]) {
      await using file = await node.client.open("/board/news");
      await next(file);
      const { pid } = await node.status("board");
      await node.write("/proc/board/ctl", command);
      await until(
        "it has a new process",
        async () => ![pid, null].includes((await node.status("board")).pid),
      );
      await assert.rejects(next(file), { code: "EIO" });
    }
  });
});
