import { type MaybePromise, NineError, type RequestContext } from "../../../9p/mod.ts";
import type { Stage } from "../../pipeline/mod.ts";
import type { Evaluation } from "../evaluation.ts";
import type { Request } from "../output.ts";
import { PipelineOutput, type Plan } from "../pipeline_output.ts";
import type { RecipeFile } from "../recipe_file.ts";
import { type Sources, sourcesOf } from "../sources.ts";
import { EachInputs } from "./each_inputs.ts";

const AFTER_BATCHES = new NineError(
  "EAGAIN",
  "It reads outputs that are being computed: ask again afterwards",
);

/** A folder that was listed in the search for an input concerns its output only by that one input. */
export function ofOneOutput(depends: readonly string[]): string[] {
  return depends.filter((one) => !one.endsWith("/") || one.startsWith("/translators/"));
}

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

  protected stagesFor(call: RequestContext): MaybePromise<readonly Stage[]> {
    return this.file.stages(call);
  }

  async plan(request: Request): Promise<Plan> {
    if (request.asking.shared.isBesideBatches) throw AFTER_BATCHES;
    const inputs = await EachInputs.of(this.file, request);
    const { recipe, search, depends } = inputs;
    const { node, path, name } = await inputs.inputOf(this.names);
    request.asking.shared.eachDirectories.add(this.file.outputPath);
    const own = ofOneOutput(depends.splice(0));
    const { dependents, options: { outputOf } } = this.outputs;
    const further = await this.file.findFurther(recipe, search).finally(() =>
      dependents.set(this.path, [
        ...own,
        ...depends,
        outputOf(node)?.origin ?? path,
      ])
    );
    const locations = [{ node, path }, ...further];
    const open: Plan["open"] = async (companions) => {
      // The output and its inputs count as one, so that a recipe can reduce as many outputs as a glob can find.
      request.asking.count(-locations.length);
      for (const { node, path } of locations) {
        if (!await this.outputs.add(request, node, path, companions)) return false;
      }
      return true;
    };
    const nodes = locations.map(({ node }) => node);
    return {
      readers: await this.file.readersAbove(nodes, request),
      stages: recipe.stages,
      mtimeSec: recipe.mtimeSec,
      labels: { names: [name], using: further.map(({ label }) => label) },
      nodes,
      open,
    };
  }

  protected override begin(request: Request): MaybePromise<Evaluation | undefined> {
    return this.file.withModuleHint(request, () => super.begin(request));
  }

  async sources(call: RequestContext): Promise<Sources> {
    return await this.ask(async (asking) => {
      const request = this.requestFor(asking, call, true);
      try {
        const inputs = await EachInputs.of(this.file, request);
        const { path, stages } = inputs.recipe;
        const locations = [
          await inputs.inputOf(this.names),
          ...await this.file.findFurther(inputs.recipe, inputs.search),
        ];
        return { recipe: path, ...await sourcesOf(this.outputs, stages, locations) };
      } finally {
        request.inputs.release();
      }
    });
  }
}
