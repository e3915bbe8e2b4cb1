/** Recipes over other outputs, whose stored inputs are on another node. They run there as a whole, so that only the last result travels. */
import { NineError, O, type RequestContext } from "../../9p/mod.ts";
import { readersOf, readersOfMode } from "./inputs/readers.ts";
import { attempt } from "../../lib/async/maybe_promise.ts";
import type { Stage } from "../pipeline/mod.ts";
import type { Evaluation } from "./evaluation.ts";
import { type Input, Inputs, type Labels, textInput } from "./inputs/input.ts";
import { hashOfParts } from "./key.ts";
import type { Output, Request } from "./output.ts";
import type { Outputs } from "./outputs.ts";
import { pathOf } from "./search/input_locations.ts";
import { stepsOf } from "./runs/steps.ts";
import { identityOf } from "./inputs/stored_input.ts";
import { Job } from "./remote/job.ts";
import { stampOf } from "./peers.ts";

/** A pipeline, and its inputs in the tree. */
export interface Chain {
  readonly stages: readonly Stage[];
  readonly nodes?: readonly object[];
  readonly labels?: Labels;
  readonly mtimeSec?: number;
  readonly readers?: number;
}

/** The chain of a computed file, if it is a pipeline's output. */
type ChainOf = (output: Output, request: Request) => Promise<Chain | undefined>;

interface Named {
  readonly input: Input;
  /** Whether this node has the contents. */
  readonly isHere: boolean;
}

const NOT_TAKEN = new NineError("EAGAIN", "No other node took the job");
/** Outputs that name each other several times would make a job grow exponentially. */
const NAMED_MAX = 30_000;

/** Names the inputs of one chain for another node, without computing or reading any. */
export class ChainJob {
  #named = 0;
  #isPartial = false;

  constructor(readonly outputs: Outputs, readonly chainOf: ChainOf) {}

  /** Undefined where the inputs have to be computed one by one. */
  async evaluate(path: string, chain: Chain, request: Request): Promise<Evaluation | undefined> {
    const { call, start } = request;
    const { compute } = this.outputs.options;
    // The usual way reports every error.
    const named = await attempt(() => this.#nameAll(chain, request), (named) => named, () => undefined);
    if (!named) return undefined;
    const inputs = new Inputs();
    inputs.labels = chain.labels;
    inputs.notes.push(...request.inputs.notes);
    for (const { input } of named) inputs.list.push(input);
    // Results that are here may be from several nodes, and one node would have to make them again.
    const computed = named.filter((_, i) => this.outputs.options.outputOf(chain.nodes![i]));
    const isWorthIt = 2 * computed.filter(({ isHere }) => isHere).length < computed.length ||
      named.some(({ input, isHere }) => !isHere && input.stamp !== undefined);
    let evaluation: Evaluation | undefined;
    try {
      evaluation = await compute.evaluate(path, chain.stages, inputs, call, start && isWorthIt);
      await evaluation?.result(call.signal);
    } catch (thrown) {
      if (thrown === NOT_TAKEN || call.signal.aborted) {
        evaluation?.release();
        return undefined;
      }
    } finally {
      inputs.release();
    }
    if (!evaluation) return undefined;
    evaluation.mtimeSec = Math.max(evaluation.mtimeSec, chain.mtimeSec ?? 0);
    evaluation.readers = readersOf([evaluation, chain]);
    return evaluation;
  }

  async #nameAll({ nodes = [] }: Chain, request: Request): Promise<Named[] | undefined> {
    const all: Named[] = [];
    for (const node of nodes) {
      await request.asking.yieldIfDue(request.call.signal);
      const output = this.outputs.options.outputOf(node);
      const named = await (output ? this.#computed(node, output, request) : this.#stored(node, request.call));
      if (!named || ++this.#named > NAMED_MAX) return undefined;
      all.push(named);
    }
    return all;
  }

  async #stored(node: object, call: RequestContext): Promise<Named | undefined> {
    const { known, options: { files, peers } } = this.outputs;
    const attr = await files.getattr(node, undefined, call);
    const origin = peers!.originOf(node, attr);
    // A node with whole copies stops here, at the first input.
    if (!origin || !this.#isPartial && !origin.isInPartialCopy()) return undefined;
    this.#isPartial = true;
    // Checks the user's rights.
    files.hold?.(node);
    using _held = { [Symbol.dispose]: () => files.drop?.(node) };
    const handle = await files.open?.(node, O.RDONLY, call);
    await files.close?.(node, handle, call);
    const hash = known.load(origin, attr.size) ?? known.get(identityOf(attr));
    const facts = {
      origin,
      size: attr.size,
      version: attr.qid.version,
      stamp: stampOf(attr),
      readers: readersOfMode(attr.mode),
    };
    return { input: nameOf(pathOf(files, node), attr.mtimeSec, hash, facts), isHere: !origin.isAbsent() };
  }

  async #computed(
    node: object,
    output: Output,
    { asking, call, start }: Request,
  ): Promise<Named | undefined> {
    const { compute, checkInput } = this.outputs.options;
    checkInput?.(node, call);
    const request = output.requestFor(asking, call, start);
    using _request = { [Symbol.dispose]: () => request.inputs.release() };
    const chain = await this.chainOf(output, request);
    const inputs = chain && (await this.#nameAll(chain, request))?.map(({ input }) => input);
    if (!inputs) return undefined;
    const steps = await stepsOf(compute.library, chain.stages, chain.labels);
    const job = Job.of(steps, inputs);
    if (!job) return undefined;
    const about = compute.peek(steps, inputs);
    const mtimeSec = inputs.reduce((latest, input) => Math.max(latest, input.mtimeSec), chain.mtimeSec ?? 0);
    const input = nameOf(output.path, mtimeSec, undefined, {
      origin: job,
      size: about?.size ?? 0,
      version: 0,
      readers: readersOf([chain, ...inputs]),
      notes: [...request.inputs.notes, ...inputs.flatMap(({ notes }) => notes ?? [])],
    });
    return { input, isHere: about !== undefined };
  }
}

/** An input that can only be named in a job. */
function nameOf(
  path: string,
  mtimeSec: number,
  hash: string | undefined,
  facts: Pick<Input, "origin" | "size" | "version" | "stamp" | "notes" | "readers">,
): Input {
  return {
    ...textInput("", path, mtimeSec),
    ...facts,
    hash: hash ?? hashOfParts(["lux9 origin", facts.origin!.id]),
    isStamped: hash === undefined,
    fetch: () => Promise.reject(NOT_TAKEN),
  };
}
