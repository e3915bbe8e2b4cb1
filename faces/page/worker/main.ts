/**
 * Runs in a Web Worker of the page, with the node's own code: built-in translators while the node is out of reach, and
 * the merge of offline edits. `../offline_files.ts` serves it, and says which parts of the program it may use.
 */
import { reasonOf } from "../../../os/mod.ts";
import { mergeText } from "../../../state/text/mod.ts";
import { MergeRules } from "../../../state/tree/merge_rules.ts";
import type { Job, Outcome } from "../app/offline/jobs.ts";
import { runPipeline } from "./run_pipeline.ts";

const scope = globalThis as unknown as {
  onmessage(event: { data: Job }): void;
  postMessage(outcome: Outcome): void;
  SuppressedError?: unknown;
};
// `reasonOf` names this class, which some browsers lack.
scope.SuppressedError ??= class {};

scope.onmessage = async ({ data: job }) => {
  scope.postMessage(await perform(job).catch((thrown) => ({ error: reasonOf(thrown) })));
};

async function perform(job: Job): Promise<Outcome> {
  if (job.kind === "run") return await runPipeline(job.pipeline, job.input, job.names);
  const mayMerge = new MergeRules().allows(job.path.slice(1));
  return { bytes: mayMerge ? mergeText(job.base, job.sides)?.slice() : undefined };
}
