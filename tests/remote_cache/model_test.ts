/** Two clients work below /n while the files change on the other node. A model knows what each answer may be. */
import assert from "node:assert/strict";
import { O, type Tree } from "../../9p/mod.ts";
import { errnoName, errnoOf } from "../../os/mod.ts";
import { seeded } from "../../state/disk/random.ts";
import { seeds } from "../support/seeds.ts";
import { ROUND_TRIP_MS, World } from "./world.ts";

const FOLDERS = ["/mem/a", "/mem/b", "/host/a"];
const NAMES = ["x", "y", "z"];
/** inotify runs on real time, so a direct change of the host folder may only be found by the recheck, half a second later. */
const RECHECK_MS = 500;

/** The lengths that each path has had; undefined for no file. Every write has a new length. */
class Model {
  readonly #history = new Map<string, { size: number | undefined; visibleUntilMs: number }[]>();

  size(path: string) {
    return this.#history.get(path)?.at(-1)?.size;
  }

  /** A stat may show the earlier lengths until `untilMs`. */
  set(path: string, size: number | undefined, untilMs: number) {
    const history = this.#history.getOrInsert(path, []);
    for (const earlier of history) earlier.visibleUntilMs = Math.min(earlier.visibleUntilMs, untilMs);
    history.push({ size, visibleUntilMs: Infinity });
  }

  /** A missing name is never out of date. */
  allowsStat(path: string, size: number | undefined, atMs: number) {
    return size === this.size(path) ||
      size !== undefined &&
        this.#history.get(path)!.some((one) => one.size === size && atMs < one.visibleUntilMs);
  }
}

const textOf = (size: number) => String(size % 10).repeat(size);

/** ESTALE comes for a file that was removed between the walk and the next request. */
async function ifThere<T>(work: Promise<T>): Promise<T | undefined> {
  try {
    return await work;
  } catch (thrown) {
    if (!["ENOENT", "ESTALE"].includes(errnoName(errnoOf(thrown)))) throw thrown;
  }
}

async function play(seed: number, log: string[]) {
  const random = seeded(seed);
  const pick = <T>(items: readonly T[]) => items[random.below(items.length)];
  await using world = await World.start();
  let far = await world.client(world.far);
  const clients = [await world.client(world.near), await world.client(world.near, "9P2000")];
  const stranger = await world.client(world.near, "9P2000.L", {
    name: "ann",
    groups: new Set(),
    standing: "claimed",
  });
  const model = new Model();
  let lastSize = 0;
  for (const folder of FOLDERS) await far.mkdir(folder);
  await far.writeFile("/host/lock", "");

  const changedThere = (path: string, size: number | undefined, extraMs = 0) =>
    model.set(path, size, world.nowMs() + 1000 + extraMs);
  const changedHere = (path: string, size: number | undefined) => model.set(path, size, 0);
  const stat = async (tree: Tree, path: string) =>
    (await world.run(ifThere(tree.stat(`/n/far${path}`))))?.size;

  type Action = (tree: Tree, path: string, folder: string) => unknown;
  const reads: Record<string, Action> = {
    async stat(tree, path) {
      const atMs = world.nowMs();
      const size = await stat(tree, path);
      assert(model.allowsStat(path, size, atMs), `stat gave ${size}, and the length is ${model.size(path)}`);
    },
    async open(tree, path) {
      const size = model.size(path);
      assert.equal(await world.run(ifThere(tree.readText(`/n/far${path}`))), size && textOf(size));
    },
    async list(tree, _, folder) {
      const entries = await world.run(Array.fromAsync(tree.list(`/n/far${folder}`)));
      assert.deepEqual(
        entries.map(({ name }) => name).sort(),
        NAMES.filter((name) => model.size(`${folder}/${name}`)),
      );
    },
    async statAfterLock(tree, path) {
      const held = await world.run(clients[0].open("/n/far/host/lock", O.RDWR));
      const lock = { type: "write", start: 0, length: 0, procId: 1, clientId: "c" } as const;
      assert(await world.run(held.lock(lock)));
      assert.equal(await stat(tree, path), model.size(path));
      await world.run(held.close());
    },
    stranger: (_, path) => assert.rejects(world.run(stranger.stat(`/n/far${path}`)), { code: "EACCES" }),
  };
  const changes: Record<string, Action> = {
    async writeHere(tree, path) {
      await world.run(tree.writeFile(`/n/far${path}`, textOf(++lastSize)));
      changedHere(path, lastSize);
      assert.equal(await far.readText(path), textOf(lastSize));
    },
    async removeHere(tree, path) {
      const remove = () => tree.remove(`/n/far${path}`);
      // The kernel too tries once more after ESTALE, which 9P2000 shows as ENOENT.
      await world.run(ifThere(remove().catch(remove)));
      if (model.size(path)) changedHere(path, undefined);
      assert.equal(await ifThere(far.stat(path)), undefined);
    },
    async replaceHere(tree, path) {
      await world.run(tree.writeFile(`/n/far${path}~`, textOf(++lastSize)));
      await world.run(tree.rename(`/n/far${path}~`, `/n/far${path}`));
      changedHere(path, lastSize);
      assert.equal(await far.readText(path), textOf(lastSize));
    },
    async writeThere(_, path) {
      await far.writeFile(path, textOf(++lastSize));
      changedThere(path, lastSize);
    },
    async replaceThere(_, path) {
      await far.writeFile(`${path}~`, textOf(++lastSize));
      await far.rename(`${path}~`, path);
      changedThere(path, lastSize);
    },
    async removeThere(_, path) {
      await ifThere(far.remove(path));
      changedThere(path, undefined);
    },
    changeOnDisk(_, path) {
      if (!path.startsWith("/host")) return;
      const suffix = pick(["", "~"]);
      Deno.writeTextFileSync(world.folder + path + suffix, textOf(++lastSize));
      Deno.renameSync(world.folder + path + suffix, world.folder + path);
      changedThere(path, lastSize, RECHECK_MS);
    },
    async swapFoldersThere() {
      for (const [from, to] of ["at", "ba", "tb"]) await far.rename(`/mem/${from}`, `/mem/${to}`);
      for (const name of NAMES) {
        const inA = model.size(`/mem/a/${name}`);
        changedThere(`/mem/a/${name}`, model.size(`/mem/b/${name}`));
        changedThere(`/mem/b/${name}`, inA);
      }
    },
    wait: () => world.pass(pick([25, 25, 300, 1100, 3100])),
    stall: () => world.isStalled = true,
  };
  const upsets: Record<string, Action> = {
    async withdraw(tree, path) {
      world.isStalled = false;
      await world.pass(2 * ROUND_TRIP_MS);
      const file = await world.run(ifThere(tree.open(`/n/far${path}`)));
      world.allow();
      await world.pass(ROUND_TRIP_MS / 2);
      await assert.rejects(world.run(tree.stat(`/n/far${path}`)));
      if (file) await assert.rejects(world.run(file.readBytes(0, 10)), { code: "EACCES" });
      world.allow("/mem", "/host");
      if (file) await world.run(file.close());
    },
    async changeDuringStall(tree, path, folder) {
      await changes.writeHere(tree, path, folder);
      await reads.stat(tree, path, folder);
      world.isStalled = true;
      await changes.writeThere(tree, path, folder);
      await world.pass(1000);
      await reads.stat(tree, path, folder);
    },
    cut() {
      world.grantsLeases = random.chance(0.9);
      world.cut();
    },
    async restart() {
      await world.restartFar();
      far = await world.client(world.far);
      for (const folder of ["/mem/a", "/mem/b"]) {
        await far.mkdir(folder);
        for (const name of NAMES) changedThere(`${folder}/${name}`, undefined);
      }
    },
  };

  let folder = pick(FOLDERS);
  let name = pick(NAMES);
  for (let step = 0; step < 400; step++) {
    // Most steps stay with one file, so that they meet each other's cache entries.
    if (random.chance(0.1)) folder = pick(FOLDERS);
    if (random.chance(0.2)) name = pick(NAMES);
    const group = random.chance(0.03) ? upsets : pick([reads, changes, { stat: reads.stat }]);
    const [what, action] = pick(Object.entries(group));
    const tree = pick(clients);
    log.push(`${world.nowMs()} ${what} ${folder}/${name} ${tree.client.dialect}`);
    await action(tree, `${folder}/${name}`, folder);
    if (what === "cut" || what === "restart") await world.reconnected(clients[0]);
  }
}

Deno.test("the cache keeps its promises through outside writers, withdrawn rights, stalls, cuts and restarts", async () => {
  for (const seed of seeds(3, 300)) {
    const log: string[] = [];
    await play(seed, log).catch((cause) => {
      throw new Error(`LUX9_SEED=${seed}, after:\n${log.slice(-12).join("\n")}`, { cause });
    });
  }
});
