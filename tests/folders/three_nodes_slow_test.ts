/** Users work in plain folders on three real nodes, while nodes and Workers are killed and disks fill. */
import { setTimeout as sleep } from "node:timers/promises";
import { amount } from "../support/form.ts";
import { Random } from "../fuzz/random.ts";
import { Lab } from "../mesh/lab.ts";
import { Machine } from "../nemesis/machine.ts";
import { nemesisMissing } from "../nemesis/nemesis.ts";
import { seeds } from "../support/seeds.ts";
import { SharedFolders } from "./shared_folders.ts";

const STEPS = { work: 60, rest: 6, kill: 2, killWorker: 2, start: 6, fill: 1, free: 3, isolate: 1, heal: 2 };
const missing = await nemesisMissing();

Deno.test({
  name: `folders on three nodes end equal, and lose nothing${missing ? ` (${missing})` : ""}`,
  ignore: missing !== undefined,
  async fn() {
    await using lab = await Lab.start([]);
    await using cleanUp = new AsyncDisposableStack();
    const machines: Machine[] = [];
    for (const name of ["alpha", "beta", "gamma"]) {
      machines.push(cleanUp.use(await Machine.start(lab, name, "", 256)));
    }
    const nodes = machines.map(({ node }) => node);
    await nodes[0].run("mesh", "init", "lab", "--name", "alpha");
    const invitation = (await nodes[0].run("invite", "--uses", "2")).trim();
    for (const node of nodes.slice(1)) await node.run("join", invitation, "--name", node.name);
    let folders: SharedFolders | undefined;
    for (const seed of seeds(1, 20, 600_000)) {
      folders ??= await SharedFolders.start(machines, seed);
      const log: string[] = [];
      try {
        await play(lab, machines, folders, new Random(seed), log);
        console.log(`Seed ${seed}: equal, and ${await folders.check()} contents found`);
      } catch (thrown) {
        throw new Error(`Seed ${seed}:\n${log.join("\n")}\n${(thrown as Error).message}`, { cause: thrown });
      }
    }
  },
});

async function play(
  lab: Lab,
  machines: Machine[],
  folders: SharedFolders,
  random: Random,
  log: string[],
): Promise<void> {
  for (let step = 0; step < amount(250, 500); step++) {
    const kind = random.weighted(STEPS);
    const i = random.below(machines.length);
    const machine = machines[i];
    const leftBytes = random.pick([0, 100_000]);
    const gapMs = random.pick([0, 0, 3, 20, 100]);
    const steps: Record<typeof kind, () => unknown> = {
      work: () => folders.users[i].work(),
      rest: () => machine.isUp && folders.rest(machine.node),
      kill: () => machine.stop("SIGKILL"),
      killWorker: () => machine.isUp && folders.killWorker(machine.node),
      start: () => machine.start(),
      fill: () => machine.fillDisk(leftBytes),
      free: () => machine.freeDisk(),
      isolate: () => lab.network.isolate(machine.name),
      heal: () => lab.network.heal(),
    };
    log.push(
      `${new Date().toISOString().slice(14, 23)} ${kind} ${machine.name} ${await steps[kind]() ?? ""}`,
    );
    await sleep(gapMs);
  }
  await lab.network.heal();
  for (const machine of machines) {
    await machine.freeDisk();
    await machine.start();
    if (machine.troubles.length > 0) throw new Error(machine.troubles[0]);
  }
}
