import { type MaybePromise, NineError, then } from "../../../9p/mod.ts";
import { orElse } from "../../../lib/async/maybe_promise.ts";
import type { Library, Module } from "../../library/mod.ts";
import type { Environment } from "../../listing/mod.ts";
import { argvOf, type Stage, withCommaHint } from "../../pipeline/mod.ts";
import type { StageReport } from "../evaluation.ts";
import { NO_LABELS, withLabels } from "./labels.ts";
import type { Labels } from "../inputs/input.ts";

/** A stage and, for a tree translator or an inverse, what it is to write. Such a run may seek in its input. */
export interface RunStage extends Stage {
  readonly tree?: TreeRun;
}

interface TreeRun {
  readonly env: Environment;
  /** A limit on the output besides the manifest's. */
  readonly bytesMax?: number;
  /** The member's size, if the listing has it. */
  readonly listedBytes?: number;
}

export interface Step {
  readonly tree: TreeRun | undefined;
  readonly module: Module;
  readonly argv: readonly string[];
  /** The variables that the result depends on. */
  readonly env: Environment | undefined;
  readonly labels: Labels;
  readonly report: StageReport;
}

/** Finds the modules of a pipeline. ENOENT for an unknown module, EINVAL for bad arguments. */
export function stepsOf(
  library: Library,
  stages: readonly RunStage[],
  labels?: Labels,
): MaybePromise<Step[]> {
  return then(addSteps(library, stages, []), (steps) => labels ? withLabels(steps, labels) : steps);
}

function addSteps(library: Library, stages: readonly RunStage[], steps: Step[]): MaybePromise<Step[]> {
  if (steps.length === stages.length) return steps;
  const stage = stages[steps.length];
  const found = orElse(() => library.get(stage.name), (thrown) => {
    throw withCommaHint(thrown, stages, steps.length);
  });
  return then(found, (module) => {
    const argv = argvOf(stage, module.manifest);
    const { name, hash, manifest: { version } } = module;
    if (module.manifest.tree && !stage.tree) {
      throw new NineError(
        "EISDIR",
        `${name} shows a file as a directory: use /x/${name}/PATH/, or a recipe`,
      );
    }
    steps.push({
      tree: stage.tree,
      module,
      argv,
      env: stage.tree?.env,
      labels: NO_LABELS,
      report: { name, version, module: hash, args: argv, from: "waiting", key: "" },
    });
    return addSteps(library, stages, steps);
  });
}
