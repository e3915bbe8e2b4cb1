import type { Tree } from "../../9p/mod.ts";
import type { Plan, Safeguard, VolumePath } from "../../faces/ask/mod.ts";
import { order } from "../../faces/client/control/mod.ts";
import { exists, ignoreErrno, joinPath, LAUNCHER } from "../../os/mod.ts";
import { splitCompanion } from "../../state/store/sqlite_files.ts";
import { runAttached } from "../base/command_line/attached.ts";
import { note } from "../base/output.ts";
import { connectToNode } from "../base/connect.ts";
import { afterOf, Journal, type Run, volumesIn } from "./journal.ts";

/** Runs a confirmed plan, and returns its exit code. The snapshots and the way back are on the disk before it starts. */
export async function runPlan(plan: Plan, home: string): Promise<number> {
  const { safeguard } = plan;
  if (!plan.changes || plan.intent === "undo") return await runAttached(LAUNCHER, plan.argv);
  const journal = new Journal(home);
  const needsNode = safeguard !== undefined && safeguard.kind !== "command";
  await using tree = needsNode ? await connectToNode({ home }) : undefined;
  const time = new Date().toISOString();
  const id = `ask-${time.slice(0, 23).replaceAll(":", ".")}`;
  const before = safeguard?.kind === "configuration" ? await generationOf(tree!) : undefined;
  let run: Run = {
    id,
    time,
    command: plan.command,
    undo: plan.undo,
    steps: [],
    places: [],
    isFinished: false,
  };
  try {
    if (safeguard?.kind === "snapshot") {
      run.places = [...safeguard.places];
      await snapshot(tree!, volumesIn(run), id);
      run = { ...run, ...await wayBack(tree!, safeguard, id) };
    } else if (safeguard) {
      run.steps = [safeguard.kind === "command" ? [...safeguard.argv] : ["rollback", String(before)]];
    }
    // A home may be locked, or not made yet, until the plan has run.
    if (exists(home)) await record(journal, run, plan);
  } catch (thrown) {
    // On a full disk, a snapshot may exist although making it failed.
    await journal.remove(run, tree).catch(() => {});
    throw thrown;
  }

  const code = await runAttached(LAUNCHER, plan.argv);

  if (safeguard?.kind === "snapshot") await snapshot(tree!, volumesIn(run), afterOf(run));
  run = {
    ...run,
    isFinished: true,
    generation: before === undefined ? undefined : await generationOf(tree!),
  };
  // A command on files may fail halfway, so its snapshots tell whether it did anything.
  const hasChanged = safeguard?.kind === "snapshot"
    ? (await changesIn(tree!, run, id, afterOf(run))).length > 0
    : before === undefined
    ? code === 0
    : run.generation !== before;
  if (!hasChanged || !exists(home)) await journal.remove(run, tree);
  else {
    const isRecorded = await record(journal, run, plan);
    await journal.trim(tree);
    if (safeguard) {
      note(
        isRecorded ? "lux9 undo takes this back." : "The disk is full, so lux9 undo does not know this plan.",
      );
    }
  }
  return code;
}

/** False on a full disk, which stops neither a plan without a way back, such as `volume gc`, nor one that withdraws a right. */
async function record(journal: Journal, run: Run, { intent }: Plan): Promise<boolean> {
  const goesOn = run.steps.length === 0 || intent.startsWith("mesh deny");
  return await ignoreErrno(goesOn ? ["ENOSPC", "EDQUOT"] : [], journal.write(run).then(() => true)) ?? false;
}

/** The paths at or below a run's places that differ between two states of their volumes. */
export async function changesIn(tree: Tree, run: Run, from: string, to: string): Promise<string[]> {
  const changed = new Set<string>();
  for (const volume of volumesIn(run)) {
    const lines = (await tree.readText(`/snap/${volume}/@diff/${from}/${to}`, 2 ** 28)).split("\n").filter(
      Boolean,
    );
    const differences: { kind: string; path: string; from?: string }[] = lines.map((line) =>
      JSON.parse(line)
    );
    for (const { path, inside } of run.places.filter((place) => place.volume === volume)) {
      const below = inside === "/" ? "" : inside;
      for (const difference of differences) {
        for (const name of [difference.path, difference.from ?? []].flat()) {
          // A restore of a database reaches its journals too.
          const isReached = `${name}/`.startsWith(`${below}/`) || splitCompanion(name).database === below;
          if (isReached) changed.add(path + name.slice(below.length));
          else if (difference.kind === "moved" && below.startsWith(`${name}/`)) changed.add(path);
        }
      }
    }
  }
  return [...changed];
}

export async function generationOf(tree: Tree): Promise<number> {
  const generations: { number: number; isCurrent: boolean }[] = JSON.parse(
    await tree.readText("/configuration/generations.json"),
  );
  return generations.find(({ isCurrent }) => isCurrent)!.number;
}

async function snapshot(tree: Tree, volumes: readonly string[], name: string): Promise<void> {
  for (const volume of volumes) await order(tree, ["snapshot", "create", volume, name], "/ctl");
}

/** Paths in the snapshot are restored. The others are removed afterwards, with the folders that were made for them. */
async function wayBack(
  tree: Tree,
  { places }: Safeguard & { kind: "snapshot" },
  id: string,
): Promise<Pick<Run, "steps" | "places">> {
  const wasThere = async ({ volume, inside }: VolumePath) =>
    await ignoreErrno(["ENOENT", "ENOTDIR"], tree.stat(`/snap/${volume}/${id}${inside}`)) !== undefined;
  const restored: VolumePath[] = [];
  const removed: VolumePath[] = [];
  for (let location of places) {
    if (await wasThere(location)) restored.push(location);
    else {
      while (!await wasThere(above(location))) location = above(location);
      removed.push(location);
    }
  }
  return {
    steps: [
      ...restored.map(({ volume, path }) => ["snapshot", "restore", volume, id, path]),
      ...removed.map(({ path }) => ["rm", "-r", "-f", path]),
    ],
    places: [...restored, ...removed],
  };
}

function above({ volume, path, inside }: VolumePath): VolumePath {
  return { volume, path: joinPath(path, ".."), inside: joinPath(inside, "..") };
}
