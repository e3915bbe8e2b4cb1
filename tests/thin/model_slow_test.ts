/** Users edit photos on two thin nodes and an ordinary one, while nodes are killed and disks are unplugged or lose power. */
import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import { foldersOf, orderFolder } from "../../services/jobs/folders/folder_files.ts";
import { versionsOf } from "../../faces/client/history/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";
import { Random } from "../fuzz/random.ts";
import { Lab, type LabNode } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { amount } from "../support/form.ts";
import { seeds } from "../support/seeds.ts";
import { until } from "../support/slowness.ts";
import { addOnCard, LoopDisk, loopDisksMissing } from "./loop_disk.ts";
import { CONTESTED, type Listing, listingOf, PhotoModel } from "./photo_model.ts";

const STEPS = {
  work: 50,
  rest: 12,
  read: 10,
  backUp: 3,
  kill: 4,
  cutPower: 3,
  start: 12,
  unplug: 4,
  plug: 12,
};
const NAMES = ["alpha", "beta", "gamma"];
const missing = await loopDisksMissing() ?? await networkMissing();

interface Machine {
  readonly node: LabNode;
  readonly card: LoopDisk;
  readonly disk: LoopDisk;
  readonly folder: string;
}

Deno.test({
  name: `thin folders, an ordinary one and a vault agree with a model${missing ? ` (${missing})` : ""}`,
  ignore: missing !== undefined,
  async fn() {
    for (const seed of seeds(1, 10, 600_000)) {
      await using lab = await Lab.start([]);
      await using run = new Run(lab, new Random(seed));
      try {
        await run.start();
        for (let round = 0; round < amount(2, 3); round++) {
          for (let step = 0; step < amount(50, 80); step++) await run.step(round);
          await run.converge();
        }
        console.log(`Seed ${seed}: ${await run.restoreAll()}, ${run.reads} reads`);
      } catch (thrown) {
        throw new Error(`Seed ${seed}:\n${run.log.join("\n")}`, { cause: thrown });
      }
    }
  },
});

class Run extends AsyncDisposableStack {
  readonly log: string[] = [];
  reads = 0;
  readonly #machines: Machine[] = [];
  readonly #model: PhotoModel;
  readonly #top: string;
  readonly #confirmed = new Map<string, Listing>();

  constructor(readonly lab: Lab, readonly random: Random) {
    super();
    this.#model = new PhotoModel(random);
    this.#top = lab.network.folder;
  }

  async start(): Promise<void> {
    for (const name of NAMES) {
      const disk = this.use(await LoopDisk.make(`${this.#top}/${name}-disk`, 600));
      const { node, card } = await addOnCard(this, this.lab, name, 600);
      // On beta, the folder and the volume share a disk, so old versions are kept by hard links.
      this.#machines.push({ node, card, disk, folder: `${(name === "beta" ? card : disk).at}/photos` });
    }
    const [{ node: alpha, folder }, ...others] = this.#machines;
    for (const i of [0, 1, 2, 0, 1, 2]) {
      Deno.mkdirSync(`${folder}/album${i}`, { recursive: true });
      this.#model.work(folder, `album${i}/`, "create");
    }
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    await alpha.run("share", folder, "--sync", "--thin");
    const said = await alpha.run("vault", "add", "photos", `${this.#top}/vault`);
    Deno.writeTextFileSync(`${this.#top}/key`, /AGE-SECRET\S+/.exec(said)![0]);
    const invitation = (await alpha.run("invite", "--uses", "2")).trim();
    for (const { node, folder } of others) {
      await node.run("join", invitation, "--name", node.name);
      await node.run("subscribe", "photos", "--sync", folder, ...node.name === "beta" ? ["--thin"] : []);
    }
  }

  async step(round: number): Promise<void> {
    const { random } = this;
    // The first round has no crashes, so its result is known exactly.
    const kind = random.weighted(round === 0 ? { ...STEPS, kill: 0, cutPower: 0 } : STEPS);
    this.#model.hasCrashed ||= kind === "kill" || kind === "cutPower";
    const i = kind === "backUp" ? 0 : random.below(NAMES.length);
    const machine = this.#machines[i];
    const { node, card, disk, folder } = machine;
    const album = `album${(i + round) % NAMES.length}/`;
    const path = random.pick([CONTESTED, ...Object.keys(this.#model.listing)]);
    const steps: Record<typeof kind, () => unknown> = {
      work: () => disk.isPlugged && this.#model.work(folder, album),
      rest: () => node.isRunning && rest(machine).then(({ state }) => state),
      read: () => node.isRunning && this.#readVersions(node, path),
      backUp: () => node.isRunning && this.#backUp(album),
      kill: () => node.stop("SIGKILL"),
      async cutPower() {
        if (node.isRunning) Deno.kill(node.node.pid, "SIGSTOP");
        for (const one of [card, disk]) one.cutPower();
        await node.stop("SIGKILL");
        for (const one of [card, disk]) await one.powerOn();
      },
      start: () => node.isRunning || node.start(),
      unplug: () => folder.startsWith(disk.at) && disk.unplug(),
      plug: () => disk.plug(),
    };
    this.log.push(`${new Date().toISOString().slice(14, 23)} ${kind} ${node.name}`);
    this.log.push(`${this.log.pop()} ${await steps[kind]() ?? ""}`);
    await sleep(random.pick([0, 0, 20, 100, 300]));
  }

  /** With all faults ended, every folder, every tree and the vault must have the model's files. */
  async converge(): Promise<void> {
    for (const { node, disk } of this.#machines) {
      await disk.plug();
      if (!node.isRunning) await node.start();
    }
    let difference: unknown;
    await until("all folders agree with the model", async () => {
      await sleep(500);
      return await this.#assertEqual().then(() => true, (thrown) => (difference = thrown, false));
    }, 60_000).catch(() => Promise.reject(difference));
    for (const { node, folder } of this.#machines) {
      await using tree = await node.tree();
      for (const [path, digest] of Object.entries(listingOf(folder))) {
        assert.equal(hash("sha256", await tree.readFile(`/vol/photos/${path}`)), digest, path);
      }
      await node.run("volume", "verify", "photos");
    }
    assert.equal(await this.#backUp("album"), "confirmed");
  }

  /** A point that nobody was told of may lack a file that was overwritten during its upload, if the restore says so. */
  async restoreAll(): Promise<string> {
    const points: { id: string }[] = JSON.parse((await this.#vault("history", "--json")).out);
    let partial = 0;
    for (const id of new Set([...this.#confirmed.keys(), ...points.map(({ id }) => id)])) {
      const { code, listing, files } = await this.#restore("--at", id);
      if (this.#confirmed.has(id)) assert.deepEqual(listing, this.#confirmed.get(id));
      if (code === 0) assert.equal(Object.keys(listing).length, files);
      else partial++;
    }
    assert.ok(this.#confirmed.size > 1 && this.reads > 0);
    return `${points.length} restore points (${this.#confirmed.size} confirmed, ${partial} partial)`;
  }

  async #assertEqual(): Promise<void> {
    const rows = await Promise.all(this.#machines.map(rest));
    assert.ok(rows.every(({ state }) => state === "synced"), JSON.stringify(rows, null, 1));
    const listings = this.#machines.map(({ folder }) => listingOf(folder));
    for (const listing of listings) assert.deepEqual(listing, listings[0]);
    this.#model.assertHas(listings[0], "album");
  }

  /** A version may be lost or out of reach, but never wrong. */
  async #readVersions(node: LabNode, path: string): Promise<void> {
    await using tree = await node.tree();
    const found = await ignoreErrno(["ENOENT", "ENODATA"], versionsOf(tree, `/vol/photos/${path}`));
    for (const { at } of found?.versions.slice(0, 3) ?? []) {
      const bytes = await ignoreErrno(["EIO"], tree.readFile(`/snap/photos/${at}`));
      if (bytes === undefined) continue;
      this.#model.assertWritten(hash("sha256", bytes), `${at} on ${node.name}`);
      this.reads++;
    }
  }

  /** A backup may fail during a fault. If it is confirmed, it has all that alpha's user has done. */
  async #backUp(album: string): Promise<string> {
    const { code, err } = await this.#machines[0].node.try("vault", "sync");
    if (code !== 0) return err;
    const { id, listing, problems } = await this.#restore();
    assert.deepEqual(problems, []);
    this.#model.assertHas(listing, album);
    this.#confirmed.set(id, listing);
    return "confirmed";
  }

  async #restore(...words: string[]) {
    const to = `${this.#top}/restored`;
    const { code, out } = await this.#vault("restore", "--to", to, "--json", ...words);
    const listing = listingOf(to);
    for (const [path, digest] of Object.entries(listing)) {
      this.#model.assertWritten(digest, `The restored ${path}`);
    }
    Deno.removeSync(to, { recursive: true });
    return { ...JSON.parse(out)[0], code, listing };
  }

  #vault(verb: string, ...words: string[]) {
    return this.#machines[0].node.try(
      "vault",
      verb,
      "photos",
      `${this.#top}/vault`,
      "--key",
      `${this.#top}/key`,
      ...words,
    );
  }
}

async function rest({ node, folder }: Machine) {
  await using tree = await node.tree();
  await ignoreErrno(["EIO", "EBADF"], orderFolder(tree, ["wait", folder]));
  const [row] = await foldersOf(tree);
  // A few deletions are a large part of so small a folder.
  if (row.state === "held") await ignoreErrno(["EIO", "EBADF"], orderFolder(tree, ["confirm", folder]));
  return row;
}
