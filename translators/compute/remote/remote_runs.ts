import { NineError, reasonOf } from "../../../os/mod.ts";
import type { Result, ResultCache, Spool } from "../../cache/mod.ts";
import type { CallerTerms } from "../../engine/mod.ts";
import type { Evaluation } from "../evaluation.ts";
import { hashOfParts } from "../key.ts";
import { ModuleFailure } from "../runs/module_failure.ts";
import { SharedRun } from "../runs/shared_run.ts";
import { fetchResult } from "./fetch_result.ts";
import type { Job } from "./job.ts";
import type { Peers } from "../peers.ts";

const HERE = "";
/** For so long, a node that gave no result is asked only if no other can run the job. */
const PASSED_OVER_MS = 2000;
const NO_RESULT = new NineError("EHOSTUNREACH", "No other node gave the result");

/** Chooses the node for a job, and runs the job there. */
export class RemoteRuns {
  readonly #runs = new Map<string, SharedRun>();
  /** The number of this node's jobs that are under way on each node. */
  readonly #loads = new Map<string, number>();
  readonly #passedOverUntilMs = new Map<string, number>();

  constructor(
    readonly peers: Pick<Peers, "openJob">,
    readonly cache: ResultCache,
    readonly terms?: CallerTerms,
  ) {}

  /** Ends the evaluation with another node's result or, if that is not needed or not given, by `runHere`. */
  async run(job: Job, evaluation: Evaluation, runHere: () => Promise<void>): Promise<void> {
    const nodes = this.#choose(job);
    if (nodes.length > 0) {
      const run = this.#shared(job, nodes, evaluation);
      evaluation.follow(run, false);
      await run.ended;
      if (!evaluation.isWanted) return;
      try {
        return evaluation.succeed(run.result!);
      } catch (thrown) {
        if (thrown !== NO_RESULT) throw thrown;
      }
    }
    using _load = this.#occupy(HERE);
    await runHere();
  }

  /** The nodes to try before this one, the least busy first. Ties go by a hash, so that all askers find one node's cache. */
  #choose(job: Job): string[] {
    // When one of many inputs changes, the node that has the results for the others gets the job again.
    const seed = job.inputs.length > 1 ? job.fingerprint : job.id;
    const nowMs = performance.now();
    const nodes = [...job.holders(), ...job.isAbsent() ? [] : [HERE]].map((node) => ({
      node,
      passedOver: Number((this.#passedOverUntilMs.get(node) ?? 0) > nowMs),
      load: this.#loads.get(node) ?? 0,
      rank: node === HERE ? "" : hashOfParts([seed, node]),
    })).sort((a, b) => a.passedOver - b.passedOver || a.load - b.load || (a.rank < b.rank ? -1 : 1))
      .map(({ node }) => node);
    return nodes.includes(HERE) ? nodes.slice(0, nodes.indexOf(HERE)) : nodes;
  }

  #shared(job: Job, nodes: readonly string[], evaluation: Evaluation): SharedRun {
    const before = this.#runs.get(job.id);
    if (before && !before.isAborted) {
      for (const stage of evaluation.stages) stage.from = "running";
      return before;
    }
    const refusal = this.terms?.refusal(evaluation.user);
    if (refusal !== undefined) throw new NineError("EDQUOT", refusal);
    const spool = this.cache.spool(evaluation.user);
    const run = new SharedRun(spool, (signal) => this.#ask(job, nodes, evaluation, spool, signal));
    this.#runs.set(job.id, run);
    run.ended.then(() => this.#runs.get(job.id) === run && this.#runs.delete(job.id));
    return run;
  }

  async #ask(
    job: Job,
    nodes: readonly string[],
    evaluation: Evaluation,
    spool: Spool,
    signal: AbortSignal,
  ): Promise<Result> {
    for (const node of nodes) {
      using _load = this.#occupy(node);
      const beganMs = performance.now();
      try {
        using file = await this.peers.openJob(node, signal);
        const { result, isCached } = await fetchResult(job, node, file, this.cache, spool);
        for (const stage of evaluation.stages) stage.from = isCached ? "cache" : "run";
        if (!isCached) {
          this.terms?.charge(spool.user, Math.min(result.about.wallUs / 1000, performance.now() - beganMs));
        }
        return result;
      } catch (thrown) {
        if (thrown instanceof ModuleFailure || thrown === spool.refusal || signal.aborted) throw thrown;
        this.#passedOverUntilMs.set(node, performance.now() + PASSED_OVER_MS);
        evaluation.declined.push({ node, reason: reasonOf(thrown) });
      }
    }
    throw NO_RESULT;
  }

  #occupy(node: string): Disposable {
    const add = (count: number) => void this.#loads.set(node, (this.#loads.get(node) ?? 0) + count);
    add(1);
    return { [Symbol.dispose]: () => add(-1) };
  }
}
