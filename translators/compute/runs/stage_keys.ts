/** The cache keys of a pipeline's stages. */
import type { About, ResultCache } from "../../cache/mod.ts";
import { type Build, keyInBuild } from "../builds.ts";
import type { InputName } from "../inputs/input.ts";
import { keyOf } from "../key.ts";
import { furtherOf, ordinaryOf } from "./labels.ts";
import type { Step } from "./steps.ts";

type Hashed = Pick<InputName, "hash">;

/** How many steps of a pipeline are cached. */
export interface Found {
  /** The first step that is to be run. */
  readonly step: number;
  /** Of the result before it. */
  readonly key: string;
  /** The key of that step's result. */
  readonly next?: string;
  readonly anchor?: Anchor | undefined;
}

/** A step with its key, from which on the pipeline is deterministic. That is the first step, unless a module has asked for the date. */
export interface Anchor {
  readonly step: number;
  readonly key: string;
}

export function keyOfStep({ module, argv, env }: Step, inputs: readonly Hashed[]): string {
  return keyOf({ module, argv, env, inputs: inputs.map(({ hash }) => hash) });
}

/**
 * Names the output of a step by the way in which it is made. A stage that ends before the previous one never learns the hash of its
 * input, and has this in its key instead.
 */
export function outputNameOf(
  steps: readonly Step[],
  step: number,
  anchor: Anchor,
  inputs: readonly Hashed[],
): string {
  if (step === anchor.step) return `the output of ${anchor.key}`;
  return `the output of ${keyByName(steps, step, anchor, inputs)}`;
}

function keyByName(steps: readonly Step[], step: number, anchor: Anchor, inputs: readonly Hashed[]): string {
  const hash = outputNameOf(steps, step - 1, anchor, inputs);
  return keyOfStep(steps[step], [...furtherOf(steps[step], inputs), { hash }]);
}

/** Whether a step can begin before the previous one has ended. A module must be told the sizes of several inputs, and of a file. */
export function canBeFed(steps: readonly Step[], step: number): boolean {
  const next = steps.at(step);
  return next !== undefined && !next.tree && !steps[step - 1].tree &&
    furtherOf(next, next.labels.using).length === 0;
}

/** Finds the last step whose result is cached, and fills in the reports up to there. */
export function findCached(
  cache: ResultCache,
  steps: readonly Step[],
  inputs: readonly Hashed[],
  build: Build | undefined,
): Found {
  let found: Found = { step: 0, key: "" };
  let anchor: Anchor | undefined;
  /** Undefined behind a step that is not cached. */
  let ordinary: readonly Hashed[] | undefined = ordinaryOf(steps[0], inputs);
  let mayAsk = false;

  function peek(key: string): { key: string; about: About } | undefined {
    const kept = build && mayAsk && !cache.peek(key) ? keyInBuild(key, build) : key;
    const about = cache.peek(kept);
    return about && { key: kept, about };
  }

  for (const [i, step] of steps.entries()) {
    if (step.module.grants.length > 0) break;
    mayAsk ||= step.module.hasRealClock === true;
    const own: string | undefined = ordinary && keyOfStep(step, [...furtherOf(step, inputs), ...ordinary]);
    anchor ??= { step: i, key: own! };
    let cached: ReturnType<typeof peek> = own === undefined ? undefined : peek(own);
    if (!cached && i > anchor.step && canBeFed(steps, i)) cached = peek(keyByName(steps, i, anchor, inputs));
    ordinary = cached && [cached.about];
    if (!cached) {
      if (own !== undefined) found = { ...found, next: own };
      continue;
    }
    for (const { report } of steps.slice(found.step, i + 1)) report.from = "cache";
    Object.assign(step.report, cached);
    if (cached.about.asked) anchor = undefined;
    found = { step: i + 1, key: cached.key, anchor };
  }
  return found;
}
