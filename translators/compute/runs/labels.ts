/** Decides which stages of a pipeline get the names of its inputs, and which get its further inputs. */
import { NineError } from "../../../os/mod.ts";
import type { Module } from "../../library/mod.ts";
import type { Environment } from "../../listing/mod.ts";
import type { Step } from "./steps.ts";
import type { Labels } from "../inputs/input.ts";

export const NO_LABELS: Labels = { names: [], using: [] };

/**
 * The steps for one evaluation, with fresh reports. A step's labels are part of its environment, and so of its cache
 * key, only if its module asks for them. EINVAL for a further input that no module takes.
 */
export function withLabels(steps: readonly Step[], { names, using }: Labels): Step[] {
  const unused = using.find((key) => !steps.some((step) => !step.tree && takes(step.module, key)));
  if (unused !== undefined) {
    throw new NineError(
      "EINVAL",
      `No translator of the pipeline takes the further input ${unused}: remove it from the recipe, or list it under using in the translator's manifest.yaml`,
    );
  }
  return steps.map((step, index) => {
    const taken = using.filter((key) => takes(step.module, key));
    // A later stage reads one stream, which has a name only if it was made from one file.
    const hasNames = asksForNames(step) && (index === 0 ? names.length > 0 : names.length === 1);
    const env: Environment[number][] = [];
    if (hasNames) env.push(["LUX9_NAMES", JSON.stringify(names)]);
    if (taken.length > 0) env.push(["LUX9_USING", JSON.stringify(taken)]);
    return {
      ...step,
      env: step.env ?? (env.length > 0 ? env : undefined),
      labels: { names: hasNames ? names : [], using },
      report: { ...step.report },
    };
  });
}

/** The labels that any of the steps uses. */
export function labelsOf(steps: readonly Step[]): Labels {
  return (steps.find(({ labels }) => labels.names.length > 0) ?? steps[0]).labels;
}

/** The pipeline's inputs without the further ones. */
export function ordinaryOf<T>({ labels }: Step, inputs: readonly T[]): readonly T[] {
  return inputs.slice(0, inputs.length - labels.using.length);
}

/** The further inputs that a step takes. Its module reads them before its ordinary input. */
export function furtherOf<T>({ module, labels: { using } }: Step, inputs: readonly T[]): T[] {
  return inputs.slice(inputs.length - using.length).filter((_, i) => takes(module, using[i]));
}

/** The runtime of scripts keeps further inputs apart by itself, so a script need not declare them. */
function takes({ manifest, isScript }: Module, key: string): boolean {
  const using = manifest.using ?? isScript;
  return Array.isArray(using) ? using.includes(key) : using === true;
}

function asksForNames({ module: { manifest: { names } }, argv }: Step): boolean {
  if (typeof names !== "string") return names === true;
  const value = argv.find((arg) => arg.startsWith(`${names}=`))?.slice(names.length + 1);
  return value !== undefined && value !== "" && value !== "false";
}
