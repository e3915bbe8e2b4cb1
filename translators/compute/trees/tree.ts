import {
  errnoOf,
  type MaybePromise,
  NineError,
  reasonOf,
  type RequestContext,
  then,
  type User,
} from "../../../9p/mod.ts";
import { LIST, type Listing, LISTING_BYTES_MAX } from "../../listing/mod.ts";
import type { Module } from "../../library/mod.ts";
import { LastBlock } from "./last_block.ts";
import type { Stage } from "../../pipeline/mod.ts";
import { Asking } from "../asking.ts";
import { ModuleFailure } from "../runs/module_failure.ts";
import type { RunStage } from "../runs/steps.ts";
import type { Evaluation } from "../evaluation.ts";
import { type Input, Inputs, resultInput, textInput } from "../inputs/input.ts";
import { versionOf } from "../key.ts";
import { NOT_LISTED, type Request } from "../output.ts";
import type { PipelineOutput } from "../pipeline_output.ts";
import { ALL_READERS } from "../inputs/readers.ts";

/**
 * For so long, a user's walks and stats only check that the stored inputs are unchanged: `ls -lR` makes thousands of
 * them. A change of policy, module or glob shows in names that much later. Every open checks everything.
 */
const RECENT_MS = 100;
const RECENT_INPUTS_MAX = 8;

/** The names and attributes of a tree, for one state of its inputs. */
export interface Listed {
  readonly listing: Listing;
  /** The names of the directory that `listing` is of. A large tree has several listings. */
  readonly top: readonly string[];
  /** For the members' qids. */
  readonly version: number;
  /** Of the inputs, in seconds since 1970. */
  readonly mtimeSec: number;
  /** The read bits that the inputs have. */
  readonly readers: number;
  /** See `Look`. */
  readonly changedMs: number | undefined;
  /** The stages after the tree translator. They apply to each file. */
  readonly rest: readonly Stage[];
  /** Whether those make a directory of each file. */
  readonly isRestTree: boolean;
}

/** A tree whose inputs are open, so that its members can be computed. */
export interface OpenTree extends Listed {
  readonly inputs: Inputs;
  /** The tree translator's. */
  readonly stage: Stage;
  readonly module: Module;
  /** The ended evaluations of the stages before it, if any, and of the listing. */
  readonly evaluations: readonly Evaluation[];
}

/** The directory that a pipeline with a tree translator makes. Each use opens the inputs as the user who asks. */
export class OutputTree {
  #recent:
    | {
      readonly user: User;
      readonly untilMs: number;
      readonly stored: Input[];
      readonly listed: WeakRef<Listed>;
    }
    | undefined;

  readonly lastBlock: LastBlock;

  constructor(readonly source: PipelineOutput) {
    this.lastBlock = new LastBlock(source);
  }

  /** The listing that has these names, as the inputs are now. At once, if this user has just asked. */
  listed(names: readonly string[], call: RequestContext): MaybePromise<Listed> {
    // A recent listing is taken without a look at all that it depends on.
    this.source.outputs.proofOf(call)?.giveUp();
    const recent = this.#recent;
    const listed = recent?.user === call.user && performance.now() < recent.untilMs && recent.listed.deref();
    const list = () => this.use(names, call, (open) => open);
    if (!listed || !covers(listed, names)) return list();
    return then(areCurrent(recent.stored, call), (areSame) => areSame ? listed : list());
  }

  /** Opens the tree for one operation on these names, which may be a step of a recipe's search for its inputs. */
  async use<T>(
    names: readonly string[],
    call: RequestContext,
    act: (open: OpenTree, asking: Asking) => MaybePromise<T>,
  ): Promise<T> {
    const outer = Asking.of(call);
    if (outer) {
      const open = await this.open(names, outer.asking, call, outer.start).catch((thrown) => {
        throw thrown instanceof ModuleFailure ? thrown.ofInput(this.source.path) : thrown;
      });
      if (!open) throw NOT_LISTED;
      return await act(open, outer.asking);
    }
    return await this.source.ask(async (asking) => {
      const open = (await this.open(names, asking, call, true))!;
      const stored = [...asking.shared.stored];
      const recent = {
        user: call.user,
        untilMs: performance.now() + RECENT_MS,
        stored,
        listed: new WeakRef(open),
      };
      const isShort = stored.length <= RECENT_INPUTS_MAX && !asking.shared.hasProvedInputs;
      this.#recent = isShort ? recent : undefined;
      return await act(open, asking);
    });
  }

  /** It stays open until `asking` ends. With `start` false, undefined unless the listings on the way are in the cache. */
  async open(
    names: readonly string[],
    asking: Asking,
    call: RequestContext,
    start: boolean,
  ): Promise<OpenTree | undefined> {
    // The tree may have been opened before the proof began.
    asking.shared.proof?.giveUp();
    let open = await this.#openTop(asking, call, start);
    for (let next; open && (next = open.listing.unlistedOnWay(names.slice(open.top.length)));) {
      const listing = await this.#listBelow(open, next.key, call, start);
      open = listing && { ...open, listing, top: names.slice(0, open.top.length + next.count) };
    }
    return open;
  }

  async #listBelow(
    { stage, inputs }: OpenTree,
    key: string,
    call: RequestContext,
    start: boolean,
  ): Promise<Listing | undefined> {
    const { path, outputs: { trees, options: { compute } } } = this.source;
    const tree = { env: [...LIST, ["LUX9_KEY", key] as const], bytesMax: LISTING_BYTES_MAX };
    const evaluation = await compute.evaluate(path, [{ ...stage, tree }], inputs, call, start);
    try {
      return evaluation && await trees.listingOf(await evaluation.result(call.signal));
    } finally {
      evaluation?.release();
    }
  }

  async #openTop(asking: Asking, call: RequestContext, start: boolean): Promise<OpenTree | undefined> {
    const { source } = this;
    const known = asking.shared.trees.get(source.id);
    if (known) return known;
    const request = source.requestFor(asking, call, start);
    try {
      const open = await this.#open(request, call);
      if (open) asking.shared.trees.set(source.id, open);
      return open;
    } finally {
      request.inputs.release();
    }
  }

  async #open(request: Request, call: RequestContext): Promise<OpenTree | undefined> {
    const { source } = this;
    const { trees } = source.outputs;
    const { stages, open, labels, mtimeSec = 0, readers = ALL_READERS } = await source.plan(request);
    if (labels?.using.length) {
      throw new NineError(
        "EINVAL",
        `${source.path}: a pipeline that shows a file as a directory takes no further inputs: move using to a second recipe`,
      );
    }
    const first = await trees.firstOf(stages);
    if (!first) throw new NineError("ENOTDIR", `${source.path} is no longer a directory`);
    const { index, module: { manifest: { companions = [] } } } = first;
    if (!await open(index === 0 ? companions : undefined)) return undefined;
    request.inputs.opened();
    const evaluations: Evaluation[] = [];
    const evaluate = async (stages: readonly RunStage[], inputs: Inputs) => {
      const evaluation = await source.outputs.options.compute.evaluate(
        source.path,
        stages,
        inputs,
        call,
        request.start,
      );
      if (evaluation) evaluations.push(evaluation);
      return await evaluation?.result(call.signal);
    };
    const inputs = index === 0 ? request.inputs : new Inputs();
    if (index === 0) inputs.hold();
    let opened: OpenTree | undefined;
    try {
      if (index > 0) {
        const result = await evaluate(stages.slice(0, index), request.inputs);
        if (!result) return undefined;
        inputs.list.push(
          resultInput(result, `the output of ${stages[index - 1].name}`, evaluations[0]),
        );
      }
      if (inputs.list.length === 1) inputs.list.push(...companions.map((suffix) => textInput("", suffix, 0)));
      const stage = stages[index];
      const result = await evaluate([{ ...stage, tree: { env: LIST, bytesMax: LISTING_BYTES_MAX } }], inputs);
      if (!result) return undefined;
      const listing = await trees.listingOf(result).catch((thrown) => {
        throw new NineError(errnoOf(thrown), `The translator ${stage.name}: ${reasonOf(thrown)}`);
      });
      const rest = stages.slice(index + 1);
      const state = {
        version: versionOf(result.about.asked ? result.about.hash : result.key),
        mtimeSec: Math.max(mtimeSec, evaluations[0].mtimeSec),
      };
      return opened = {
        listing,
        top: [],
        ...state,
        readers: evaluations[0].readers & readers,
        changedMs: source.outputs.times.changedMs(source.path, state),
        rest,
        isRestTree: await trees.makesTree(rest),
        inputs,
        stage,
        module: first.module,
        evaluations,
      };
    } finally {
      for (const evaluation of evaluations) evaluation.release();
      if (!opened) inputs.release();
    }
  }
}

/** Whether a member of these names would be in that listing. */
export function covers({ listing, top }: Listed, names: readonly string[]): boolean {
  return (top.length === 0 || names.length > top.length) && top.every((name, i) => name === names[i]) &&
    !listing.unlistedOnWay(names.slice(top.length));
}

function areCurrent(inputs: readonly Input[], call: RequestContext, index = 0): MaybePromise<boolean> {
  if (index === inputs.length) return true;
  return then(
    inputs[index].isCurrent?.(call) ?? false,
    (isSame) => isSame && areCurrent(inputs, call, index + 1),
  );
}
