import type { Call, Later } from "../../../9p/mod.ts";
import type { Stage } from "../../pipeline/mod.ts";
import type { Evaluation } from "../evaluation.ts";
import type { Request } from "../output.ts";
import { PipelineOutput, type Plan } from "../pipeline_output.ts";
import type { RecipeFile } from "../recipe_file.ts";
import { type Sources, sourcesOf } from "../sources.ts";
import { EachInputs } from "./each_inputs.ts";

/** The output for one input of a recipe with `each`. */
export class EachOutput extends PipelineOutput {
  constructor(readonly file: RecipeFile, readonly names: readonly string[]) {
    super(file.outputs);
  }

  override get id(): unknown {
    return [this.file.id, ...this.names].join("/");
  }

  get path(): string {
    return [this.file.outputPath, ...this.names].join("/");
  }

  protected stagesFor(call: Call): Later<readonly Stage[]> {
    return this.file.stages(call);
  }

  async plan(request: Request): Promise<Plan> {
    const inputs = await EachInputs.of(this.file, request);
    const { node, path } = await inputs.find(this.names);
    const { dependents, options: { outputOf } } = this.outputs;
    dependents.set(this.path, [...inputs.depends, outputOf(node)?.origin ?? path]);
    const open: Plan["open"] = (companions) => {
      // The output and its input count as one, so that a recipe can reduce as many outputs as a glob can find.
      request.asking.count(-1);
      return this.outputs.add(request, node, path, companions);
    };
    return { stages: inputs.recipe.stages, mtimeSec: inputs.recipe.mtimeSec, nodes: [node], open };
  }

  protected override begin(request: Request): Later<Evaluation | undefined> {
    return this.file.withModuleHint(request, () => super.begin(request));
  }

  async sources(call: Call): Promise<Sources> {
    return await this.ask(async (asking) => {
      const request = this.requestFor(asking, call, true);
      try {
        const inputs = await EachInputs.of(this.file, request);
        const { path, stages } = inputs.recipe;
        return { recipe: path, ...await sourcesOf(this.outputs, stages, [await inputs.find(this.names)]) };
      } finally {
        request.inputs.release();
      }
    });
  }
}
