/** What a mount with `--allow-stale` fetches ahead of a program that goes through a tree, and what it leaves alone. */
import assert from "node:assert/strict";
import type { FileServer, Tree } from "../../9p/mod.ts";
import { LOOK_BYTES_MAX, NOFID, Step } from "../../9p/leases/mod.ts";
import { call, owned } from "../../mesh/remote_trees/mounts/testing/nodes.ts";
import { unlistedServers } from "../../namespace/mod.ts";
import { ctl } from "../../servers/ctl/mod.ts";
import { listeners } from "../../services/base/listeners/service.ts";
import { exported } from "../../services/exported/service.ts";
import { costOf, namesIn, plant, sweep } from "./sweeps.ts";
import { World } from "./world.ts";

const TOP = "/n/far/host/t";

/** A mount that has not yet seen a tree of 10 folders with 20 files each. */
async function start() {
  const world = await World.start();
  plant(world, "/host/t", [10], 20);
  const far = await world.client(world.far);
  const mount = await world.staleMount();
  await world.run(mount.stat("/n/far/host"));
  /** `grep -r` that ends after the first folders, and leaves the others fetched. */
  async function beginSweep() {
    await world.run(namesIn(mount, TOP));
    for (const name of ["d0", "d1", "d2"]) {
      await world.run(mount.walk(`${TOP}/${name}`).then((dir) => sweep(dir)));
    }
    await world.pass(500);
  }
  return { world, far, mount, beginSweep, [Symbol.asyncDispose]: () => world[Symbol.asyncDispose]() };
}

/** Does the work through a mount without the option and through one with it, each with a cold cache. */
async function compare(world: World, work: (tree: Tree) => Promise<unknown>) {
  return { plain: await costOf(world, false, work), stale: await costOf(world, true, work) };
}

Deno.test("a sweep of a cold tree takes few round trips, and at most a quarter more bytes", async (t) => {
  await using world = await World.start();
  plant(world, "/host/t", [10], 20);
  plant(world, "/host/tiny", [10], 20, 10);
  plant(world, "/host/sources", [10], 20);
  for (let i = 0; i < 40; i++) {
    Deno.writeTextFileSync(`${world.folder}/host/sources/d${i % 10}/${i}.c`, `${i}.c`.padEnd(4000));
  }
  plant(world, "/host/wide", [60], 10);
  plant(world, "/host/flat", [], 600, 1000);
  plant(world, "/host/twigs", [8, 8], 2);
  plant(world, "/host/project", [6], 20);
  plant(world, "/host/project/node_modules", [20], 20);
  const sweeps: [string, string, number, (name: string) => boolean][] = [
    ["ls -lR", "t", 5, () => false],
    ["grep -r", "t", 15, () => true],
    ["grep -r of tiny files", "tiny", 15, () => true],
    ["grep -r --include", "sources", 15, (name) => name.endsWith(".c")],
    ["grep -r --exclude-dir", "project", 15, () => true],
    ["grep -r of a folder with more names than a reply takes", "flat", 120, () => true],
    ["ls -lR of folders with two files", "twigs", 18, () => false],
    ["a sweep that reads a third of the files", "wide", 200, (name) => name < "f3"],
  ];
  for (const [job, folder, tripsMax, reads] of sweeps) {
    await t.step(job, async () => {
      const work = async (tree: Tree) => await sweep(await tree.walk(`/n/far/host/${folder}`), reads);
      const { plain, stale } = await compare(world, work);
      assert(stale.trips <= tripsMax, `${stale.trips} round trips`);
      assert(stale.bytes <= 1.25 * plain.bytes, `${stale.bytes} bytes instead of ${plain.bytes}`);
    });
  }

  await t.step("git status, which stats the files by their paths and then lists the folders", async () => {
    const { trips } = await costOf(world, true, async (tree) => {
      for (let i = 0; i < 200; i++) await tree.stat(`${TOP}/d${Math.floor(i / 20)}/f${i % 20}`);
      for (const name of await namesIn(tree, TOP)) {
        await assert.rejects(tree.stat(`${TOP}/${name}/.gitignore`), { code: "ENOENT" });
        await namesIn(tree, `${TOP}/${name}`);
      }
    });
    assert(trips <= 9, `${trips} round trips`);
  });

  await t.step("make, which goes back and forth between sources and headers", async () => {
    const { trips } = await costOf(world, true, async (tree) => {
      for (let i = 0; i < 40; i++) await tree.readText(`${TOP}/d${i % 2}/f${Math.floor(i / 2)}`);
    });
    assert(trips <= 12, `${trips} round trips`);
  });
});

Deno.test("a tree with more files than a host folder has leases is fetched only once", async () => {
  await using world = await World.start();
  plant(world, "/host/t", [2, 110], 20, 1000);
  plant(world, "/host/t/last", [], 20, 1000);
  const { trips, bytes } = await costOf(world, true, async (tree) => await sweep(await tree.walk(TOP)));
  assert(trips <= 220, `${trips} round trips`);
  // Without the option, a file of this size takes 1,820 bytes.
  assert(bytes <= 1.1 * 4420 * 1820, `${bytes} bytes`);

  // The next command follows without a pause, and the leases of the first files have ended by then.
  const dir = await world.run((await world.staleMount()).walk(TOP));
  const again = await world.roundTrips(() => sweep(dir, () => false));
  assert(again <= 90, `${again} round trips`);
});

Deno.test("a sweep also gains where the files have lost their leases, and their folders have not", async () => {
  await using test = await start();
  const { world, far, mount } = test;
  const paths = Array.from({ length: 200 }, (_, i) => `t/d${Math.floor(i / 20)}/f${i % 20}`);
  const grep = async () => await sweep(await mount.walk(TOP));
  const xargs = async () => {
    for (const path of paths) await mount.readText(`/n/far/host/${path}`);
  };
  await world.run(grep());
  for (const [work, tripsMax] of [[grep, 16], [xargs, 50]] as const) {
    for (const path of paths) await far.setattr(`/host/${path}`, { mtime: { sec: tripsMax, nsec: 0 } });
    await world.pass(100);
    const trips = await world.roundTrips(work);
    assert(trips <= tripsMax, `${work.name} took ${trips} round trips`);
  }
});

Deno.test("nothing extra is fetched for", async (t) => {
  await using world = await World.start();
  plant(world, "/host/t", [10], 20);
  plant(world, "/host/projects", [4, 3], 10);
  for (const path of ["photos", "photos/thumbs"]) plant(world, `/host/${path}`, [], 50);
  const grep = async (tree: Tree, path: string) => await sweep(await tree.walk(path));
  const jobs: Record<string, (tree: Tree) => Promise<unknown>> = {
    "one file": (tree) => tree.readText(`${TOP}/d3/f1`),
    async "a listing and one of its files, again and again"(tree) {
      await namesIn(tree, `${TOP}/d3`);
      for (let i = 0; i < 3; i++) await tree.readText(`${TOP}/d3/f1`);
    },
    "a script that lists photos and their thumbnails": async (tree) =>
      await sweep(await tree.walk("/n/far/host/photos"), () => false),
    async "a user who lists the albums, and then the first"(tree) {
      await namesIn(tree, TOP);
      await world.pass(500);
      await sweep(await tree.walk(`${TOP}/d0`), () => false);
    },
    async "the siblings of two folders that commands go through one after the other"(tree) {
      for (const name of ["d1", "d2"]) await grep(tree, `/n/far/host/projects/${name}`);
    },
  };
  for (const [job, work] of Object.entries(jobs)) {
    await t.step(job, async () => {
      const { plain, stale } = await compare(world, work);
      // The polls for news differ a little.
      assert(stale.bytes <= 1.02 * plain.bytes + 200, `${stale.bytes} bytes instead of ${plain.bytes}`);
    });
  }

  await t.step("the files beside a folder that a script searches after it has listed them all", async () => {
    const { plain, stale } = await compare(world, async (tree) => {
      await namesIn(tree, "/n/far/host/projects");
      await grep(tree, "/n/far/host/projects/d0");
    });
    assert(stale.bytes <= 1.25 * plain.bytes, `${stale.bytes} bytes instead of ${plain.bytes}`);
  });
});

Deno.test("an audited or forbidden file is not fetched ahead, and leaves no record until it is opened", async () => {
  await using test = await start();
  const { world, far, mount } = test;
  await far.writeFile(
    "/policies/p.yaml",
    "rules: [{audit: read, who: everyone, path: /host/t/d9/f7}, {audit: read, who: everyone, path: /host/t/d8}, " +
      "{deny: read, who: everyone, path: /host/t/d9/f1}]",
  );
  await world.pass(1500);
  await test.beginSweep();
  const records = async () => (await far.readText("/log/audit")).match(/"path":"\/host\/t/g)?.length ?? 0;
  assert.equal(await records(), 0);
  assert.equal(await world.roundTrips(() => mount.readText(`${TOP}/d9/f0`)), 0);
  assert(await world.roundTrips(() => mount.readText(`${TOP}/d9/f7`)) >= 1);
  assert.equal(await records(), 1);
  await assert.rejects(world.run(mount.readText(`${TOP}/d9/f1`)), { code: "EACCES" });
});

Deno.test("a peek opens no control file, pipe or large file, and a limited peer gets no bytes", async () => {
  await using test = await start();
  const { world, far } = test;
  let reads = 0;
  const counter = ctl({ count: { text: () => `${++reads}` } }, owned) as FileServer<object>;
  await world.far.policies.namespace.mount(counter, "/mem/c", call, { label: "c", isExportable: true });
  await far.writeFile("/host/large", new Uint8Array(LOOK_BYTES_MAX + 1));
  await new Deno.Command("mkfifo", { args: [`${world.folder}/host/pipe`] }).output();
  const peer = await world.peer();
  const { fid } = await peer.walk("/");
  async function peek(path: string): Promise<number> {
    const fields = { newfid: NOFID, steps: Step.PEEK, flags: 0, cookie: 0, count: LOOK_BYTES_MAX };
    const reply = await peer.client.rpc("Tlook", { ...fields, fid, wname: path.split("/") });
    assert.equal(reply.file.length, 1);
    return reply.data.length + reply.entries.length;
  }
  assert.equal(await peek("host/t/d0/f0"), 4000);
  for (const path of ["mem/c", "mem/c/count", "host/pipe", "host/large"]) {
    assert.equal(await peek(path), 0, path);
  }
  assert.equal(reads, 0);
  const { engine } = world.far.services.get(listeners);
  engine.accounts.of(world.far.services.get(exported).exports.user("near").name).readBytesMax = 1_000_000;
  assert.equal(await peek("host/t/d0/f0"), 0);
});

Deno.test("a file that is fetched ahead keeps its access time, and watchers on its machine see no change", async () => {
  await using test = await start();
  const { world, mount } = test;
  const paths = ["d9", "d9/f0"].map((name) => `${world.folder}/host/t/${name}`);
  for (const path of paths) Deno.utimeSync(path, 1000, 2000);
  using watcher = Deno.watchFs(paths[0], { recursive: false });
  await test.beginSweep();
  assert.deepEqual(paths.map((path) => Deno.statSync(path).atime?.getTime()), [1_000_000, 1_000_000]);
  assert.equal(await world.roundTrips(() => mount.readText(`${TOP}/d9/f0`)), 0);
  Deno.mkdirSync(`${paths[0]}/end`);
  for await (const event of watcher) {
    if (event.kind === "access") continue;
    assert.deepEqual(event.paths, [`${paths[0]}/end`]);
    break;
  }
});

Deno.test("what came ahead ends with a change by either side, and with the right to it", async () => {
  await using test = await start();
  const { world, far, mount } = test;
  await test.beginSweep();
  const isMissing = () => assert.rejects(mount.stat(`${TOP}/d8/new`), { code: "ENOENT" });
  assert.equal(await world.roundTrips(isMissing), 0);
  await far.writeFile("/host/t/d9/f1", "theirs");
  await far.writeFile("/host/t/d8/new", "new");
  await world.pass(100);
  assert.equal(await world.run(mount.readText(`${TOP}/d9/f1`)), "theirs");
  assert.equal(await world.run(mount.readText(`${TOP}/d8/new`)), "new");
  await world.run(mount.writeFile(`${TOP}/d9/f2`, "ours"));
  assert.equal(await world.run(mount.readText(`${TOP}/d9/f2`)), "ours");
  world.allow("/mem");
  await world.pass(100);
  await assert.rejects(world.run(mount.readText(`${TOP}/d9/f3`)));
});

Deno.test("sed -i is refused after a first read only if that read has missed a change", async () => {
  await using test = await start();
  const { world, far, mount } = test;
  async function sed(name: string) {
    const text = await mount.readText(`${TOP}/${name}`);
    await mount.writeFile(`${TOP}/${name}~`, text.trim().toUpperCase());
    await mount.rename(`${TOP}/${name}~`, `${TOP}/${name}`);
  }
  await test.beginSweep();
  await far.writeFile("/host/t/d9/f0", "just now");
  await assert.rejects(world.run(sed("d9/f0")), { code: "ESTALE" });
  assert.equal(await far.readText("/host/t/d9/f0"), "just now");

  await far.writeFile("/host/t/d9/f1", "a round trip ago");
  await world.pass(50);
  for (let i = 1; i < 20; i++) await world.run(sed(`d9/f${i}`));
  assert.equal(await far.readText("/host/t/d9/f1"), "A ROUND TRIP AGO");
  assert.equal(await far.readText("/host/t/d9/f19"), "F19");
});

Deno.test("a listing answers for a missing name only if no file system or mount could find that name", async () => {
  await using test = await start();
  const { world, far, mount } = test;
  for (const name of ["Straße", "soft\u00adhyphen", "\u212Aelvin"]) {
    await far.writeFile(`/host/t/d0/${name}`, "");
  }
  const hidden = ctl({ file: { text: () => "" } }, owned) as FileServer<object>;
  unlistedServers.add(hidden);
  await world.far.policies.namespace.mount(hidden, "/host/t/d1/hidden", call, {
    label: "h",
    isExportable: true,
  });
  await world.pass(100);
  const tripsOf = async (name: string) => {
    await world.run(namesIn(mount, `${TOP}/d0`));
    return await world.roundTrips(() => assert.rejects(mount.stat(`${TOP}/d0/${name}`), { code: "ENOENT" }));
  };
  assert.equal(await tripsOf("other"), 0);
  for (const name of ["F1", "strasse", "softhyphen", "kelvin", "é", ".zfs"]) {
    assert(await tripsOf(name) > 0, name);
  }
  assert(!(await world.run(namesIn(mount, `${TOP}/d1`))).includes("hidden"));
  await world.run(mount.stat(`${TOP}/d1/hidden`));
});
