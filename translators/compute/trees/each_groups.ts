import type { RequestContext } from "../../../9p/mod.ts";
import type { Result } from "../../cache/mod.ts";
import { Evaluation } from "../evaluation.ts";
import { type Input, resultInput } from "../inputs/input.ts";
import type { Request } from "../output.ts";
import { Job } from "../remote/job.ts";
import { type JointRuns, SMALL_INPUT_BYTES_MAX } from "../runs/joint_runs.ts";
import { withLabels } from "../runs/labels.ts";
import type { Step } from "../runs/steps.ts";
import type { NamedLocation } from "../search/input_locations.ts";
import { type Common, commonOf, inMemory } from "./each_common.ts";
import { EachInputs } from "./each_inputs.ts";
import { EachOutput, ofOneOutput } from "./each_output.ts";

interface Terms {
  /** The batch's request, and the call that made it. */
  readonly request: Request;
  readonly call: RequestContext;
  /** How many requests may be with the engine at once. */
  readonly jobs: number;
}

/** An output that has joined a group. */
export interface GroupMember {
  readonly groups: EachGroups;
  readonly path: string;
  readonly location: NamedLocation;
  /** The links and missing names on the way to its input. */
  readonly depends: readonly string[];
  readonly steps: readonly Step[];
  /** A stored file in memory, or an output of another recipe. */
  readonly source: Input | GroupMember;
}

/** An output whose runs are left to the least busy node, unless they turn out to be short. */
interface Spread {
  mayJoin(): boolean;
}

export interface GroupResult {
  /** In memory. */
  readonly result: Result;
  /** Only for its reports. */
  readonly evaluation: Evaluation;
  /** Those of the recipes with `each` that took part. */
  readonly directories: readonly string[];
}

/** An output that is "alone" needs an evaluation of its own. */
type Outcome = GroupResult | "alone";

/** Computes the small outputs of a recipe with `each` in groups. Inputs that are outputs of such a recipe are computed as a group first. */
export class EachGroups {
  readonly #joint: JointRuns;
  /** By the id of the recipe. */
  readonly #upstream = new Map<unknown, Promise<EachGroups | undefined>>();

  private constructor(readonly inputs: EachInputs, readonly common: Common, readonly terms: Terms) {
    const { compute } = inputs.file.outputs.options;
    this.#joint = compute.jointRuns({ further: common.further, call: terms.call, jobs: terms.jobs });
  }

  /** Undefined if no output can be in a group. */
  static of(inputs: EachInputs, common: Common, terms: Terms): EachGroups | undefined {
    const hasGrants = common.steps.some(({ module }) => module.grants.length > 0);
    return hasGrants ? undefined : new EachGroups(inputs, common, terms);
  }

  /** Prepares the output at `path`, whose input is at `location`. Undefined if it cannot be in a group. */
  async join(
    path: string,
    location: NamedLocation,
    depends: readonly string[] = [],
  ): Promise<GroupMember | Spread | undefined> {
    const { compute, outputOf } = this.inputs.file.outputs.options;
    const { using, further } = this.common;
    const steps = withLabels(this.common.steps, { names: [location.name], using });
    const member = { groups: this, path, location, depends, steps };
    const computed = outputOf(location.node);
    if (computed) {
      const source = computed instanceof EachOutput ? await this.#joinUpstream(computed) : undefined;
      return source && "groups" in source ? { ...member, source } : source;
    }
    const source = await this.#readSmall(location);
    const job = source?.origin?.holders().length ? Job.of(steps, [source, ...further]) : undefined;
    // A group does not find another node's result.
    if (!source || job && compute.cache.peek(job.id)) return undefined;
    const mayJoin = () => steps.every(({ report }) => compute.runTimes.isShort(report));
    return !job?.holders().length || mayJoin() ? { ...member, source } : { mayJoin };
  }

  async #joinUpstream({ file, names, path }: EachOutput): Promise<GroupMember | Spread | undefined> {
    const { request } = this.terms;
    const groups = await this.#upstream.getOrInsertComputed(file.id, async () => {
      const inputs = await EachInputs.of(file, request);
      const common = await commonOf(file, inputs, request);
      return common && EachGroups.of(inputs, common, this.terms);
    });
    if (!groups) return undefined;
    const location = await groups.inputs.inputOf(names);
    return await groups.join(path, location, ofOneOutput(groups.inputs.depends.splice(0)));
  }

  async #readSmall({ node, path }: NamedLocation): Promise<Input | undefined> {
    const { file: { outputs }, search: { call } } = this.inputs;
    const { peers } = outputs.options;
    const bytesMax = SMALL_INPUT_BYTES_MAX;
    const pins = { bytesLeft: bytesMax };
    const input = (await outputs.openStored({ node, path, call, start: true, pins, bytesMax, peers }))!;
    try {
      if (input.fetch) return undefined;
      const bytes = (await input.whole())!;
      await input.verify();
      return inMemory(input, bytes);
    } finally {
      input.close();
    }
  }

  /** The outcomes are in the order of the members. */
  async run(members: readonly GroupMember[]): Promise<Outcome[]> {
    const upstream = new Map<GroupMember, Outcome>();
    const sources = members.flatMap(({ source }) => "groups" in source ? [source] : []);
    for (const [groups, own] of Map.groupBy(sources, ({ groups }) => groups)) {
      for (const [i, outcome] of (await groups.run(own)).entries()) upstream.set(own[i], outcome);
    }
    const ready = members.flatMap((member) => {
      const { source, steps } = member;
      if (!("groups" in source)) return [{ member, steps, input: source, directories: [] }];
      const made = upstream.get(source)!;
      if (made === "alone") return [];
      const input = resultInput(made.result, source.path, made.evaluation, made.evaluation.notes);
      return [{ member, steps, input, directories: made.directories }];
    });
    const outcomes = new Map<GroupMember, Outcome>();
    for (const [i, result] of (ready.length > 0 ? await this.#joint.run(ready) : []).entries()) {
      if (result === "alone") continue;
      const { member, input, directories } = ready[i];
      outcomes.set(member, {
        result,
        evaluation: await this.#evaluationOf(member, input),
        directories: [...new Set([...this.common.directories, ...directories])],
      });
      await this.inputs.search.yieldIfDue();
    }
    return members.map((member) => outcomes.get(member) ?? "alone");
  }

  async #evaluationOf({ path, location, depends, steps }: GroupMember, input: Input): Promise<Evaluation> {
    const { dependents, options: { compute } } = this.inputs.file.outputs;
    const { common } = this;
    dependents.set(path, [...common.depends, ...depends, location.path]);
    const reports = steps.map(({ report }) => report);
    for (const report of reports) compute.runTimes.add(report);
    const evaluation = new Evaluation(path, this.terms.call.user.name, [input, ...common.further], reports);
    evaluation.readers &= await common.readersAbove(location.node);
    return evaluation;
  }
}
