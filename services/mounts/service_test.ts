import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { O } from "../../9p/mod.ts";
import { type LiveNode, liveNode } from "../testing/live_node.ts";
import { eventually } from "../../tests/support/slowness.ts";

const NAMES = ["name", "only-a", "only-b"];
const mounts = (...entries: string[]) => `mounts:\n${entries.map((entry) => `  - {${entry}}\n`).join("")}`;

/** The mount table, and what a client finds through it. */
async function view({ json, read, home }: LiveNode): Promise<string[]> {
  const lines = [];
  for (const one of await json("/ns.json")) {
    const names = /^\/(agreed|data$|policies$|proc|quota|configuration|snap)/.test(one.path) ? [] : NAMES;
    const found = await Promise.all(names.map((name) => read(`${one.path}/${name}`).catch(() => "-")));
    lines.push(`${JSON.stringify(one).replaceAll(home, "")} ${found}`);
  }
  return lines.sort();
}

Deno.test("mounts: each change gives the tree of a fresh start", async () => {
  const sequence = [
    mounts("at: /u, host: a", "at: /u, host: b, order: after", "at: /s, bind: /u/sub"),
    mounts("at: /u, host: b", "at: /u, host: a, order: after, create: true", "at: /s, bind: /u/sub"),
    mounts("at: /u, host: a", "at: /u/sub, host: b, order: after", "at: /s, bind: /u", "at: /u, host: c"),
    mounts("at: /data, host: a", "at: /quota, host: b", "at: /agreed/mine, host: c", "at: /log, mem: {}"),
    mounts("at: /, host: a, order: after", "at: /policies/mine, host: b", "at: /data/in, host: c"),
    mounts("at: /, host: b"),
    "",
  ];
  await using live = await liveNode();
  for (const yaml of sequence) {
    await live.apply(yaml);
    assert.deepEqual(await live.plan(yaml), [], yaml);
    // With another root there is no /ns.json to compare.
    if (yaml === mounts("at: /, host: b")) {
      assert.equal(await live.read("/name"), "b");
      continue;
    }
    await using fresh = await liveNode(yaml);
    assert.deepEqual(await view(live), await view(fresh), yaml);
  }
});

Deno.test("mounts: open files, memory and binds of /ctl outlast changes beside, below and above them", async () => {
  const kept = ["at: /u, host: a", "at: /u/m, mem: {}", "at: /s, bind: /u/sub"];
  await using node = await liveNode(mounts(...kept));
  await node.write("/u/m/file", "memory");
  await node.write("/ctl", "bind /u/sub /by-hand\n");
  await using file = await node.client.open("/s/name", O.RDWR);
  await using dir = await node.client.walk("/u");
  const { qid } = await node.client.stat("/u/m/file");

  const added = mounts("at: /new, host: c", ...kept, "at: /u, host: b, order: after", "at: /u/deep, host: c");
  assert.equal((await node.apply(added)).length, 3);
  await (await dir.walk(["only-b"])).close();
  await node.apply(mounts(kept[0], "at: /u/m, mem: {bytesMax: 100000}", kept[2]));
  await assert.rejects(dir.walk(["only-b"]), /ENOENT|No such/);
  await file.write(0, new TextEncoder().encode("z"));
  assert.equal(await node.read("/by-hand/name"), "z");
  assert.equal(await node.read("/u/m/file"), "memory");
  assert.equal((await node.client.stat("/u/m/file")).qid.path, qid.path);
  await assert.rejects(node.write("/u/m/large", "x".repeat(200_000)), /space/i);

  const [removal] = await node.plan(mounts(kept[0], kept[2]));
  assert.deepEqual(
    [removal.text, removal.irreversible],
    ["unmount a tree in memory at /u/m", "its files are lost"],
  );
  await node.write("/ctl", "unmount /by-hand\n");
  await node.write("/ctl", "unmount /s\n");
  await node.write("/ctl", "unmount /u\n");
  const same = mounts(kept[0], "at: /u/m, mem: {bytesMax: 100000}", kept[2]);
  await node.tree.services.apply(node.parse(same), true);
  await assert.rejects(node.read("/u/name"));
  assert.deepEqual(await node.apply(same), [
    "mount the folder a at /u again",
    "mount a bind of /u/sub at /s again",
  ]);
  assert.deepEqual([await node.read("/s/name"), await node.plan(same)], ["z", []]);
  await node.apply(mounts("at: /u, host: b"));
  assert.equal(await node.read("/u/name"), "b");
});

Deno.test("mounts: a wrong entry is refused with its place, and an unverified apply mounts the others", async () => {
  await using node = await liveNode(mounts("at: /u, host: a"));
  const before = await view(node);
  for (
    const wrong of ["at: /w, host: gone", "at: /w, bind: /u/gone", `at: /w, import: "unix!${node.home}/gone"`]
  ) {
    await assert.rejects(
      node.plan(mounts("at: /v, volume: new", "at: /u, host: b", wrong)),
      /lux9.yaml:4:5: the mount at \/w/,
    );
  }
  assert.deepEqual(await view(node), before);
  assert.ok(!existsSync(`${node.home}/volumes/new`));
  await assert.rejects(
    node.tree.services.apply(node.parse(mounts("at: /w, host: gone", "at: /u, host: b"))),
    /gone/,
  );
  assert.equal(await node.read("/u/name"), "b");
});

Deno.test("volumes: are created, moved and kept, and take their settings while they are open", async () => {
  await using node = await liveNode();
  assert.deepEqual(await node.apply("volumes: [{volume: work}]"), ["create the volume work"]);
  await node.write("/vol/work/file", "kept");
  const yaml = mounts("at: /work, volume: work, durable: clunk") +
    "retention: {daily: 30}\nlocal: [{volume: work, folders: [target]}]\ncopies: {days: 7}\nmerge: ['*.md']\n";
  const changes = await node.plan(yaml);
  assert.deepEqual(changes.map(({ key }) => key), ["retention", "local", "copies", "merge", "mounts"]);
  assert.match(changes[0].irreversible!, /work/);
  await node.apply(yaml);
  assert.deepEqual(await node.plan(yaml), []);
  assert.equal(await node.read("/work/file"), "kept");
  await assert.rejects(node.client.stat("/vol/work"));
  const work = async () =>
    (await node.json("/volumes.json")).find(({ name }: { name: string }) => name === "work");
  assert.deepEqual([(await work()).retention.daily, (await work()).local], [30, ["target"]]);
  assert.ok((await node.plan("")).every(({ irreversible }) => !irreversible));
  await node.apply("");
  assert.deepEqual([await node.read("/vol/work/file"), (await work()).retention.daily], ["kept", 180]);
});

Deno.test("mounts: an import whose other side is away keeps its bind, and blocks no other change", async () => {
  await using other = await liveNode();
  const socket = `unix!${other.home}/more`;
  const serving = `listen: ["${socket}"]\n${mounts("at: /a, host: a")}`;
  await other.apply(serving);
  const kept = [`at: /far, import: "${socket}"`, "at: /near, bind: /far/a/sub"];
  await using node = await liveNode(mounts(...kept));
  await other.apply(mounts("at: /a, host: a"));
  while (await node.read("/near/name").then(() => true, () => false));
  await node.apply(mounts(...kept, "at: /b, host: b"));
  assert.equal(await node.read("/b/name"), "b");
  await other.apply(serving);
  await eventually(async () => await node.read("/near/name").catch(() => "") === "a");
});
