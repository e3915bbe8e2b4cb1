/** Replicas of one volume that work concurrently, crash and sync. Run by `copies_apart_test.ts`. */
import { shrunk } from "../sync/testing/simulation.ts";
import { type Random, randomFrom } from "../tree/testing/simulation.ts";
import type { Log } from "./sessions.ts";
import { settle } from "./convergence.ts";
import { World } from "./world.ts";
import type { Neglect } from "./power_loss_copy.ts";

/** Each step is a seed of its own, so steps can be removed without changing the others. */
export interface Schedule {
  readonly copies: number;
  readonly steps: readonly number[];
  /** The on-demand replicas: usually none, and never all. */
  readonly onDemand?: readonly number[];
  /** Whether clients save by rename, and write the same text on several replicas. */
  readonly edits?: boolean;
}

export function scheduleOf(seed: number): Schedule {
  const random = randomFrom(seed);
  const copies = 2 + [0, 0, 0, 1, 1, 2, 3][random(7)];
  const steps = Array.from({ length: 4 + random(26) }, () => random(2 ** 31));
  return { copies, steps, onDemand: random(4) === 0 ? someOf(copies, random) : [], edits: true };
}

function someOf(copies: number, random: Random): number[] {
  const numbers = Array.from({ length: copies }, (_, number) => number);
  const count = 1 + random(copies - 1);
  while (numbers.length > count) numbers.splice(random(numbers.length), 1);
  return numbers;
}

export interface Tested {
  readonly neglects?: Neglect;
  readonly log?: Log;
}

/**
 * Runs two to five replicas with their databases, packs and logs. Clients work on them, sessions run and
 * break, processes are killed and power fails. Some replicas may be on-demand.
 *
 * Throws if durable or promised data is lost, if the replicas do not converge once the faults stop, if an
 * index differs from its documents, or if a write is lost that no replica saw and removed.
 */
export async function simulate(schedule: Schedule, { neglects, log = () => {} }: Tested = {}): Promise<void> {
  const world = await World.open({ ...schedule, log, neglects });
  try {
    for (const step of schedule.steps) await world.step(randomFrom(step));
    await settle(world);
  } finally {
    world.close();
  }
}

/** Runs schedules. Shrinks the first that fails, and reports its steps. */
export async function simulateMany(
  first: number,
  count: number,
  { neglects, onDone = () => {} }: { neglects?: Neglect; onDone?: (seed: number) => void } = {},
): Promise<void> {
  for (let seed = first; seed < first + count; seed++) {
    const schedule = scheduleOf(seed);
    const thrown = await failure(schedule, { neglects });
    if (thrown) throw await explained(seed, schedule, thrown, { neglects });
    onDone(seed);
  }
}

async function explained(
  seed: number,
  { steps, ...others }: Schedule,
  thrown: unknown,
  tested: Tested,
): Promise<Error> {
  const same = messageOf(thrown);
  const few = await shrunk(
    steps,
    async (steps) => messageOf(await failure({ ...others, steps }, tested)) === same,
  );
  const script: string[] = [];
  const last = await failure({ ...others, steps: few }, { ...tested, log: (line) => script.push(line) });
  const told = last as Error | undefined;
  const { copies, onDemand = [] } = others;
  const whose = onDemand.length > 0 ? ` (on demand: ${onDemand.map((number) => number + 1)})` : "";
  return new Error(
    `Seed ${seed}, ${copies} copies${whose}, steps ${few}:\n${script.join("\n")}\n${
      told?.message ?? "It passes now"
    }`,
    { cause: last },
  );
}

/** A failure's message without the numbers and ids that vary between runs. */
function messageOf(thrown: unknown): string | undefined {
  if (thrown === undefined) return undefined;
  return String(thrown).split("\n")[0].replaceAll(/\d+|[0-9a-f]{8,}/g, "").slice(0, 60);
}

async function failure(schedule: Schedule, tested: Tested): Promise<unknown> {
  try {
    await simulate(schedule, tested);
    return undefined;
  } catch (thrown) {
    return thrown;
  }
}
