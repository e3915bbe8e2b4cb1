import assert from "node:assert/strict";
import { watch } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { O, type RemoteFile, type Tree } from "../../9p/mod.ts";
import { request } from "../../cli/configuration/request.ts";
import { volumesIn } from "../../node/home/mod.ts";
import { startNode } from "../../services/mod.ts";
import { Random } from "../fuzz/random.ts";
import { tempFolder } from "../policies/ruled_node.ts";
import { TestNode } from "../support/node.ts";
import { seeds } from "../support/seeds.ts";
import { dial, observe } from "./observe.ts";
import { FOLDERS, type Keys, nextConfig, textOf } from "./random_config.ts";

const STEPS = 12;

Deno.test("random configurations, trials, rollbacks and crashes leave a node as a fresh start would", async () => {
  for (const seed of seeds(2, 200, 120_000)) {
    const log: string[] = [];
    await run(new Random(seed), log).catch((cause) => {
      throw new Error(`LUX9_SEED=${seed} LUX9_SCHEDULES=1, after:\n${log.slice(-3).join("\n")}`, { cause });
    });
  }
});

async function run(random: Random, log: string[]): Promise<void> {
  using live = newHome();
  using fresh = newHome();
  const home = live.path;
  const file = `${home}/next.yaml`;
  const written = () => Deno.readTextFileSync(`${home}/lux9.yaml`);
  const forHome = (keys: Keys) => textOf(keys).replaceAll("HOME", home);
  const ask = (words: string[], file?: string) => request({ home }, words, file);

  let current: Keys = {};
  const generations = new Map<number, Keys>([[1, current]]);
  Deno.writeTextFileSync(`${home}/lux9.yaml`, forHome(current));
  await freshStart(fresh.path, current);
  await using running = await new Running(home).start();

  for (let step = 0; step < STEPS; step++) {
    const action = random.weighted({
      apply: 4,
      byHand: 2,
      rollback: 2,
      confirm: 1,
      abandon: 1,
      crash: 2,
      crashInTrial: 1,
    });
    const [number, earlier] = random.pick([...generations]);
    const next = action === "rollback" ? earlier : nextConfig(random, current);
    log.push(`${action} ${JSON.stringify(next)}`);
    Deno.writeTextFileSync(file, forHome(next));

    let started: Record<string, unknown> | undefined;
    if (action === "crash" && await isStartable(next)) {
      using changed = Object.assign(watch(home), { [Symbol.dispose]: () => changed.close() });
      // The first write to the home is the temporary file that becomes lux9.yaml.
      const writing = new Promise((done) =>
        changed.on("change", (_, name) => String(name).endsWith(".new") && done(name))
      );
      const applied = ask(["apply"], file).then(() => true, () => false);
      await Promise.race([writing, applied]);
      if (random.once(2)) await sleep(random.below(30));
      await running.crash();
      if (await applied || written() !== forHome(current)) current = next;
      await running.start();
    } else if (action === "crash" || (started = await freshStart(fresh.path, next)) === undefined) {
      await assert.rejects(ask(["plan"], file), /next\.yaml:\d+:\d+/);
      await assert.rejects(ask(["apply"], file), /next\.yaml:\d+:\d+/);
    } else if (action === "abandon" || action === "crashInTrial") {
      await ask(["apply", "try=3600"], file);
      if (action === "abandon") await ask(["rollback"]);
      else await running.crash().then(() => running.start());
    } else {
      if (action === "byHand") Deno.writeTextFileSync(`${home}/lux9.yaml`, forHome(next));
      if (action === "confirm") await ask(["apply", "try=3600"], file);
      const words = action === "rollback"
        ? ["rollback", `${number}`]
        : [action === "confirm" ? action : "apply"];
      const { generation } = await ask(words, action === "apply" ? file : undefined);
      generations.set(generation!, current = next);
    }

    assert.equal(written(), forHome(current));
    assert.deepEqual(
      await observe(home),
      current === next && started || await freshStart(fresh.path, current),
    );
    assert.deepEqual((await ask(["plan"])).changes.filter(({ needsRestart }) => !needsRestart), []);
    await running.checkOpenFile();
  }
}

/** What a node shows that starts with these keys; undefined if none does. Its home keeps its volumes, as the live one does. */
async function freshStart(home: string, keys: Keys): Promise<Record<string, unknown> | undefined> {
  Deno.writeTextFileSync(`${home}/lux9.yaml`, textOf(keys).replaceAll("HOME", home));
  const volumes = volumesIn(home);
  const node = await startNode({ home, listen: [], version: "test" }).catch((thrown) => {
    assert.match(thrown.message, /lux9\.yaml:\d+:\d+: the mount at/);
    for (const name of volumesIn(home)) {
      if (!volumes.includes(name)) Deno.removeSync(`${home}/volumes/${name}`, { recursive: true });
    }
  });
  return node ? await observe(home).finally(() => node.stop()) : undefined;
}

async function isStartable(keys: Keys): Promise<boolean> {
  using home = newHome();
  return await freshStart(home.path, keys) !== undefined;
}

function newHome(): Disposable & { path: string } {
  const home = tempFolder();
  for (const folder of [...FOLDERS, "fixed"]) {
    Deno.mkdirSync(`${home.path}/${folder}/sub`, { recursive: true });
    Deno.writeTextFileSync(`${home.path}/${folder}/${folder}.txt`, folder);
  }
  return home;
}

/** The live node in a process of its own, and a client that keeps a file open in it. */
class Running implements AsyncDisposable {
  #node: TestNode | undefined;
  #tree: Tree | undefined;
  #file: RemoteFile | undefined;

  constructor(readonly home: string) {}

  async start(): Promise<this> {
    this.#node = await TestNode.start({ home: this.home, data: "volume" });
    this.#tree = await dial(this.home);
    this.#file = await this.#tree.open("/fixed/fixed.txt", O.RDONLY);
    return this;
  }

  async checkOpenFile(): Promise<void> {
    assert.equal(await this.#file!.read(0, new Uint8Array(10)), "fixed".length);
  }

  async crash(): Promise<void> {
    await this.#node?.[Symbol.asyncDispose]();
    await this.#tree?.[Symbol.asyncDispose]();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.crash();
  }
}
