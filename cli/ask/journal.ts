import { z } from "zod";
import type { Tree } from "../../9p/mod.ts";
import { order } from "../../faces/client/control/mod.ts";
import { ignoreErrno, joinPath, NineError, replaceFile } from "../../os/mod.ts";

const Run = z.object({
  /** Also the name of the snapshots before it. Later runs have greater ones. */
  id: z.string(),
  time: z.string(),
  command: z.string(),
  /** The commands that take it back. None if it cannot be undone. */
  steps: z.array(z.array(z.string())),
  /** The plan's sentence about undoing. */
  undo: z.string(),
  /** The paths that the steps replace or remove. */
  places: z.array(z.object({ volume: z.string(), path: z.string(), inside: z.string() })),
  /** Whether the state after it was noted: in the snapshots `ID-after`, or as `generation`. */
  isFinished: z.boolean(),
  generation: z.number().optional(),
  /** It stays in the journal only for the snapshots that its undoing made. */
  isUndone: z.boolean().optional(),
});

/** A plan that ran and may have changed something. */
export type Run = z.infer<typeof Run>;

/** Snapshots keep old contents, so they are not kept for ever. */
const RUNS_MAX = 10;

/** The plans that ran, a file each, so that two commands at once lose nothing. */
export class Journal {
  readonly #folder: string;

  constructor(home: string) {
    this.#folder = joinPath(home, "ask", "undo");
  }

  /** The runs that were not undone, the latest first. */
  async list(): Promise<Run[]> {
    return (await this.all()).filter(({ isUndone }) => !isUndone);
  }

  async all(): Promise<Run[]> {
    const entries = await ignoreErrno(["ENOENT"], Array.fromAsync(Deno.readDir(this.#folder))) ?? [];
    const names = entries.map(({ name }) => name).filter((name) => /^ask-.*\.json$/.test(name)).sort()
      .reverse();
    return await Promise.all(names.map(async (name) => {
      const path = joinPath(this.#folder, name);
      const text = await Deno.readTextFile(path);
      try {
        return Run.parse(JSON.parse(text));
      } catch {
        throw new NineError("EINVAL", `${path} is damaged: remove it`);
      }
    }));
  }

  write(run: Run): Promise<void> {
    return replaceFile(joinPath(this.#folder, `${run.id}.json`), JSON.stringify(run));
  }

  /** Also removes its snapshots. A run that has some stays while there is no `tree`. */
  async remove(run: Run, tree: Tree | undefined): Promise<void> {
    if (run.places.length > 0 && tree === undefined) return;
    await removeSnapshots(run, tree, (name) => isOwn(run, name) || name.startsWith(`before-${run.id}-`));
    await ignoreErrno(["ENOENT"], Deno.remove(joinPath(this.#folder, `${run.id}.json`)));
  }

  /** Each restore has saved the state before it. Those snapshots stay, since they take an undo back. */
  async markUndone(run: Run, tree: Tree | undefined): Promise<void> {
    if (run.places.length === 0) return await this.remove(run, tree);
    await this.write({ ...run, isUndone: true });
    await removeSnapshots(run, tree, (name) => isOwn(run, name));
    await this.trim(tree);
  }

  async trim(tree: Tree | undefined): Promise<void> {
    for (const runs of Map.groupBy(await this.all(), ({ isUndone }) => isUndone).values()) {
      for (const run of runs.slice(RUNS_MAX)) await this.remove(run, tree);
    }
  }
}

function isOwn(run: Run, snapshot: string): boolean {
  return snapshot === run.id || snapshot === afterOf(run);
}

async function removeSnapshots(
  run: Run,
  tree: Tree | undefined,
  isMeant: (name: string) => boolean,
): Promise<void> {
  for (const volume of volumesIn(run)) {
    const snapshots = await ignoreErrno(["ENOENT"], Array.fromAsync(tree!.list(`/snap/${volume}`))) ?? [];
    for (const { name } of snapshots.filter(({ name }) => isMeant(name))) {
      await ignoreErrno(["ENOENT"], order(tree!, ["snapshot", "rm", volume, name], "/ctl"));
    }
  }
}

export function volumesIn({ places }: Pick<Run, "places">): string[] {
  return [...new Set(places.map(({ volume }) => volume))];
}

export function afterOf({ id }: Run): string {
  return `${id}-after`;
}
