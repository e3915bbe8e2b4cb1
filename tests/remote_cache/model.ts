/** Clients work below /n while the files change on the other node. A model knows what each answer may be. */
import assert from "node:assert/strict";
import { ALLOW_STALE_SUFFIX } from "../../9p/client_only.ts";
import { O, type Tree } from "../../9p/mod.ts";
import { errnoName, errnoOf } from "../../os/mod.ts";
import { seeded } from "../../state/disk/random.ts";
import { ROUND_TRIP_MS, World, type WorldOptions } from "./world.ts";

const FOLDERS = ["/mem/a", "/mem/b", "/host/a"];
const NAMES = ["x", "y", "z"];
/** inotify runs on real time, so a direct change of the host folder may only be found by the recheck, half a second later. */
const RECHECK_MS = 500;

interface PlayOptions extends WorldOptions {
  readonly allowsStale?: boolean;
}

/** The lengths that each path has had; undefined for no file. Every write has a new length. */
class Model {
  readonly #history = new Map<string, { size: number | undefined; visibleUntilMs: number }[]>();

  size(path: string) {
    return this.#history.get(path)?.at(-1)?.size;
  }

  /** A stat may show the earlier lengths until `untilMs`. */
  set(path: string, size: number | undefined, untilMs: number) {
    const history = this.#history.getOrInsert(path, [{ size: undefined, visibleUntilMs: Infinity }]);
    for (const earlier of history) earlier.visibleUntilMs = Math.min(earlier.visibleUntilMs, untilMs);
    history.push({ size, visibleUntilMs: Infinity });
  }

  /** The present length, and the earlier ones that a cache may still show. */
  visible(path: string, atMs: number): (number | undefined)[] {
    const history = this.#history.get(path) ?? [];
    return [this.size(path), ...history.filter((one) => atMs < one.visibleUntilMs).map(({ size }) => size)];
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

async function play(seed: number, log: string[], options: PlayOptions) {
  const random = seeded(seed);
  const pick = <T>(items: readonly T[]) => items[random.below(items.length)];
  await using world = await World.start(options);
  let far = await world.client(world.far);
  const clients = [await world.client(world.near), await world.client(world.near, "9P2000")];
  const mounts = options.allowsStale
    ? [await world.staleMount(), await world.client(world.near, "9P2000", undefined, ALLOW_STALE_SUFFIX)]
    : [];
  /** How many opens and listings were outdated, as only those of mounts may be. */
  let staleAnswers = 0;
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

  /** The lengths that an open or a listing may go by. */
  const opened = (tree: Tree, path: string, atMs: number) =>
    mounts.includes(tree) ? model.visible(path, atMs) : [model.size(path)];

  /** The kernel above a mount tries once more after ESTALE, which 9P2000 has no number for. */
  const change = (tree: Tree, act: () => Promise<void>) =>
    world.run(mounts.includes(tree) ? act().catch(act) : act());

  /** A mount that has missed the file's last change refuses to destroy it. Its user repeats the command after a second. */
  async function destroy(tree: Tree, act: () => Promise<unknown>) {
    try {
      await world.run(act().catch(act));
    } catch (thrown) {
      if (!mounts.includes(tree)) throw thrown;
      await world.pass(1000);
      await world.run(act().catch(act));
    }
  }

  type Action = (tree: Tree, path: string, folder: string) => unknown;
  const reads: Record<string, Action> = {
    async stat(tree, path) {
      const atMs = world.nowMs();
      const size = await stat(tree, path);
      // Only a mount may be told of a missing name that is out of date.
      const allowed = size === undefined ? opened(tree, path, atMs) : model.visible(path, atMs);
      assert(allowed.includes(size), `stat gave ${size}, and the length is ${model.size(path)}`);
    },
    async open(tree, path) {
      const allowed = opened(tree, path, world.nowMs());
      const text = await world.run(ifThere(tree.readText(`/n/far${path}`)));
      assert(
        allowed.includes(text?.length),
        `read ${text?.length} bytes, and the length is ${model.size(path)}`,
      );
      assert.equal(text, text && textOf(text.length));
      if (text?.length !== model.size(path)) staleAnswers++;
    },
    async list(tree, _, folder) {
      const atMs = world.nowMs();
      const entries = await world.run(Array.fromAsync(tree.list(`/n/far${folder}`)));
      const names = entries.map(({ name }) => name).sort();
      assert.deepEqual(names, NAMES.filter((name) => names.includes(name)));
      for (const name of NAMES) {
        const fits = (size: number | undefined) => (size !== undefined) === names.includes(name);
        assert(
          opened(tree, `${folder}/${name}`, atMs).some(fits),
          `the listing ${names} is wrong about ${name}`,
        );
        if (!fits(model.size(`${folder}/${name}`))) staleAnswers++;
      }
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
      const text = textOf(++lastSize);
      const write = () => tree.writeFile(`/n/far${path}`, text);
      await (mounts.includes(tree) ? destroy(tree, write) : world.run(write()));
      changedHere(path, lastSize);
      assert.equal(await far.readText(path), textOf(lastSize));
    },
    async removeHere(tree, path) {
      const remove = () => tree.remove(`/n/far${path}`);
      // The kernel too tries once more after ESTALE, which 9P2000 shows as ENOENT.
      const mayBeMissed = opened(tree, path, world.nowMs()).includes(undefined);
      await ifThere(destroy(tree, remove));
      if (mayBeMissed && model.size(path) && await ifThere(far.stat(path))) return;
      if (model.size(path)) changedHere(path, undefined);
      assert.equal(await ifThere(far.stat(path)), undefined);
    },
    async replaceHere(tree, path) {
      const text = textOf(++lastSize);
      await change(tree, () => tree.writeFile(`/n/far${path}~`, text));
      const rename = () => tree.rename(`/n/far${path}~`, `/n/far${path}`);
      await (mounts.includes(tree) ? destroy(tree, rename) : world.run(rename()));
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
      await assert.rejects(world.run(tree.open(`/n/far${path}`)));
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

  /** Fills the cache, lets the other node change something, and looks again after a while. */
  const lookAgain: Action = async (tree, path, folder) => {
    const look = pick([reads.open, reads.list, reads.stat]);
    await look(tree, path, folder);
    await look(tree, path, folder);
    world.isStalled = random.chance(0.5);
    await pick(Object.values(changes))(tree, path, folder);
    await world.pass(pick([0, 0, 500, 1000]));
    await look(pick([tree, tree, clients[0]]), path, folder);
  };
  const often: Record<string, Action> = options.allowsStale ? { lookAgain } : { stat: reads.stat };

  let folder = pick(FOLDERS);
  let name = pick(NAMES);
  for (let step = 0; step < (options.allowsStale ? 200 : 400); step++) {
    // Most steps stay with one file, so that they meet each other's cache entries.
    if (random.chance(0.1)) folder = pick(FOLDERS);
    if (random.chance(0.2)) name = pick(NAMES);
    const group = random.chance(0.03) ? upsets : pick([reads, changes, often]);
    const [what, action] = pick(Object.entries(group));
    const tree = pick([...clients, ...mounts, ...mounts]);
    log.push(
      `${world.nowMs()} ${what} ${folder}/${name} ${tree.client.dialect} ${
        mounts.includes(tree) ? "stale" : ""
      }`,
    );
    await action(tree, `${folder}/${name}`, folder);
    if (what === "cut" || what === "restart") await world.reconnected(clients[0]);
  }
  return staleAnswers;
}

/** Plays a seed, and returns how many opens and listings were outdated. With `allowsStale`, most steps are those of two mounts with `--allow-stale`. */
export async function playSeed(seed: number, options: PlayOptions = {}): Promise<number> {
  const log: string[] = [];
  return await play(seed, log, options).catch((cause) => {
    throw new Error(`LUX9_SEED=${seed}, after:\n${log.slice(-12).join("\n")}`, { cause });
  });
}
