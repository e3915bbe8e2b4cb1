import { type MaybePromise, type RequestContext, then } from "../../9p/mod.ts";
import type { Stage } from "../pipeline/mod.ts";
import type { Evaluation } from "./evaluation.ts";
import type { Input, Labels } from "./inputs/input.ts";
import { Output, type Request } from "./output.ts";
import type { Outputs } from "./outputs.ts";
import { pathOf } from "./search/input_locations.ts";
import { ChainJob } from "./chain_job.ts";
import { type Sources, sourcesOf } from "./sources.ts";
import { ALL_READERS } from "./inputs/readers.ts";

/** A pipeline whose inputs have been found. */
export interface Plan {
  readonly stages: readonly Stage[];
  /** Of the recipe, in seconds since 1970. */
  readonly mtimeSec?: number;
  /** The read bits that the directories above the inputs leave. Default: all */
  readonly readers?: number;
  /** The inputs, where they are files of the tree. */
  readonly nodes?: readonly object[];
  readonly labels?: Labels;
  /**
   * Opens the inputs; false where one is not there without a run, and none is to be started. With `companions`, they
   * are opened for a tree translator.
   */
  open(companions?: readonly string[]): MaybePromise<boolean>;
}

/** The output of a pipeline: a file or, if one of the stages is a tree translator, a directory. */
export abstract class PipelineOutput extends Output {
  #root: Output | undefined;

  abstract plan(request: Request): MaybePromise<Plan>;

  /** The stages alone. It is asked at each walk. */
  protected abstract stagesFor(call: RequestContext): MaybePromise<readonly Stage[]>;

  override resolve(call: RequestContext): MaybePromise<Output> {
    return then(this.stagesFor(call), (stages) => this.resolveBy(stages));
  }

  protected resolveBy(stages: readonly Stage[]): MaybePromise<Output> {
    const { trees } = this.outputs;
    return then(trees.makesTree(stages), (isTree) => isTree ? this.#root ??= trees.rootOf(this) : this);
  }

  protected begin(request: Request): MaybePromise<Evaluation | undefined> {
    return then(this.plan(request), (plan) => {
      const { peers, outputOf } = this.outputs.options;
      if (!peers?.isInMesh() || !plan.nodes?.some(outputOf)) return this.#evaluate(plan, request);
      const job = new ChainJob(
        this.outputs,
        async (output, inner) => output instanceof PipelineOutput ? await output.plan(inner) : undefined,
      );
      return job.evaluate(this.path, plan, request).then((evaluation) =>
        evaluation ?? this.#evaluate(plan, request)
      );
    });
  }

  #evaluate(
    { stages, mtimeSec = 0, readers = ALL_READERS, labels, open }: Plan,
    { inputs, call, start }: Request,
  ): MaybePromise<Evaluation | undefined> {
    return then(open(), (isThere) => {
      if (!isThere) return undefined;
      call.signal.throwIfAborted();
      inputs.opened();
      inputs.labels = labels;
      return then(
        this.outputs.options.compute.evaluate(this.path, stages, inputs, call, start),
        (evaluation) => {
          if (!evaluation) return undefined;
          evaluation.mtimeSec = Math.max(evaluation.mtimeSec, mtimeSec);
          evaluation.readers &= readers;
          return evaluation;
        },
      );
    });
  }
}

/** A pipeline that is given as such, and has one input. */
abstract class GivenOutput extends PipelineOutput {
  /** `stages` may throw for a mistake in the pipeline's text, which is reported at open. */
  constructor(outputs: Outputs, readonly stages: () => readonly Stage[], readonly path: string) {
    super(outputs);
  }

  protected abstract add(request: Request, companions?: readonly string[]): MaybePromise<boolean>;

  plan(request: Request): Plan {
    return { stages: this.stages(), open: (companions) => this.add(request, companions) };
  }

  protected stagesFor(): readonly Stage[] {
    try {
      return this.stages();
    } catch {
      return [];
    }
  }
}

/** For the file at a node of the tree. A save of the view replaces that node. */
export class PathOutput extends GivenOutput {
  constructor(outputs: Outputs, stages: () => readonly Stage[], readonly target: () => object, path: string) {
    super(outputs, stages, path);
  }

  override get origin(): string {
    const { files, outputOf } = this.outputs.options;
    return outputOf(this.target())?.origin ?? pathOf(files, this.target());
  }

  override plan(request: Request): Plan {
    const { stages, open } = super.plan(request);
    const node = this.target();
    return {
      stages,
      open,
      nodes: [node],
      labels: { names: [this.outputs.options.files.name(node)], using: [] },
    };
  }

  async sources(): Promise<Sources> {
    const node = this.target();
    return await sourcesOf(this.outputs, this.stages(), [{
      node,
      path: pathOf(this.outputs.options.files, node),
    }]);
  }

  protected add(request: Request, companions?: readonly string[]): MaybePromise<boolean> {
    const outputs = this.outputs;
    const target = this.target();
    return outputs.add(request, target, pathOf(outputs.options.files, target), companions);
  }
}

/** For a member of a tree, with the stages that follow the tree translator. */
export class PipedOutput extends GivenOutput {
  constructor(outputs: Outputs, stages: readonly Stage[], readonly member: Output) {
    super(outputs, () => stages, member.path);
  }

  override get origin(): string {
    return this.member.origin;
  }

  sources(call: RequestContext): Promise<Sources> {
    return this.member.sources(call);
  }

  protected add(request: Request): Promise<boolean> {
    return this.member.addTo(request, this.path);
  }
}

/** For an input that is not in the tree. */
export class InputOutput extends GivenOutput {
  constructor(
    outputs: Outputs,
    stages: () => readonly Stage[],
    readonly openInput: () => Input,
    path: string,
  ) {
    super(outputs, stages, path);
  }

  sources(): Promise<Sources> {
    return sourcesOf(this.outputs, this.stages(), []);
  }

  protected add({ inputs }: Request): boolean {
    inputs.list.push(this.openInput());
    return true;
  }
}
