/** The promises that the nemesis holds a mesh to. Users rest while these run. */
import { setTimeout as sleep } from "node:timers/promises";
import type { Network } from "../mesh/network.ts";
import { until } from "../support/slowness.ts";
import { type FilesByPath, type Ledger, stateOf } from "./ledger.ts";
import type { Machine } from "./machine.ts";

const CONVERGE_MS = 90_000;
/** How long a probe waits for the word `equal`; under faults it often does not come. */
const PROBE_MS = 4000;
const POLL_MS = 100;

/**
 * `equal` means that the node could be destroyed. So as soon as the machine shows it, the machine is cut off, and the others must have
 * every write of its user. Returns whether `equal` was shown.
 */
export async function probeEqual(
  machine: Machine,
  others: readonly Machine[],
  network: Network,
  ledger: Ledger,
): Promise<boolean> {
  for (const end = performance.now() + PROBE_MS; await equalCopies(machine) === 0; await sleep(POLL_MS)) {
    if (performance.now() > end) return false;
  }
  await network.isolate(machine.name);
  let lost = ledger.lost(new Map(), machine.name);
  for (const other of others) {
    if (lost.size === 0) break;
    const there = ledger.lost(await other.tree(), machine.name);
    lost = new Map([...there].filter(([name]) => lost.has(name)));
  }
  mustBeNone(`${machine.name} shows equal, and no other node has these writes`, [...lost.values()]);
  return true;
}

/** Waits until all nodes show `equal`. Then all must serve the same files, also through their mounts, with every acknowledged write. */
export async function checkConverged(
  machines: readonly Machine[],
  ledgers: readonly Ledger[],
): Promise<number> {
  const ms = await until("all copies are equal after the faults have ended", async () => {
    await sleep(POLL_MS);
    return (await Promise.all(machines.map(equalCopies))).every((count) => count === machines.length - 1);
  }, CONVERGE_MS);
  const trees = await Promise.all(machines.map((machine) => machine.tree()));
  for (const [i, machine] of machines.entries()) {
    mustBeNone(
      `${machines[0].name} and ${machine.name} show equal, and differ`,
      differences(trees[0], trees[i]),
    );
  }
  for (const ledger of ledgers) {
    mustBeNone("Files are damaged", ledger.damage(trees[0]));
    mustBeNone("Acknowledged writes are lost", [...ledger.lost(trees[0]).values()]);
  }
  await Promise.all(machines.map(async (machine) => {
    for (const path of comparedPaths(trees[0])) {
      const { digest, error } = await machine.call({ do: "read", path });
      const served = stateOf(trees[0].get(path));
      if (digest === served) continue;
      throw new Error(
        `The mount of ${machine.name} gives ${digest ?? error} for ${path}, and its node ${served}`,
      );
    }
  }));
  return ms;
}

async function equalCopies({ node }: Machine): Promise<number> {
  const copies = (await node.status()).volumes.find(({ name }) => name === "data")?.here?.copies ?? [];
  return copies.filter(({ state }) => state === "equal").length;
}

function differences(one: FilesByPath, other: FilesByPath): string[] {
  return comparedPaths(new Map([...one, ...other])).flatMap((path) => {
    const states = [one, other].map((tree) => stateOf(tree.get(path)));
    return states[0] === states[1] ? [] : [`${path}: ${states.join(" and ")}`];
  });
}

/** SQLite never syncs its shared memory: the kernel writes that back when it likes. */
function comparedPaths(tree: FilesByPath): string[] {
  return [...tree.keys()].filter((path) => !path.includes("-shm"));
}

/** Looks until no problem is left. A look may fail, as files change under it. */
export async function mustBecomeNone(title: string, look: () => Promise<string[]>): Promise<void> {
  let problems: string[] = [];
  // On a busy machine the limit is many minutes away.
  using _ = setInterval(() => console.error(`Still waiting. ${title}: ${problems[0]}`), CONVERGE_MS);
  await until(title, async () => {
    if (problems.length > 0) await sleep(10 * POLL_MS);
    problems = await look().catch((thrown) => [String(thrown)]);
    return problems.length === 0;
  }, CONVERGE_MS).catch(() => mustBeNone(title, problems));
}

export function mustBeNone(title: string, problems: readonly string[]): void {
  if (problems.length > 0) {
    throw new Error([`${title} (${problems.length}):`, ...problems.slice(0, 20)].join("\n  "));
  }
}
