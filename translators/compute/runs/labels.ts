/** Decides which stages of a pipeline get the names of its inputs, and which get its further inputs. */
import { NineError } from "../../../os/mod.ts";
import type { Module } from "../../library/mod.ts";
import type { Environment } from "../../listing/mod.ts";
import type { Step } from "./steps.ts";
import type { Labels } from "../inputs/input.ts";
import { GALLERY, galleryFolder } from "../../gallery/mod.ts";

export const NO_LABELS: Labels = { names: [], using: [] };

/**
 * The steps for one evaluation, with fresh reports. A step's labels are part of its environment, and so of its cache
 * key, only if its module asks for them. EINVAL for a further input that no module takes.
 */
export function withLabels(steps: readonly Step[], { names, using }: Labels): Step[] {
  const unused = using.find((label) => !steps.some((step) => !step.tree && takes(step.module, label)));
  if (unused !== undefined) {
    throw new NineError(
      "EINVAL",
      `No translator of the pipeline takes the further input ${
        keyIn(unused)
      }: remove it from the recipe, or list it under using in the translator's manifest.yaml`,
    );
  }
  return steps.map((step, index) => {
    const taken = using.filter((label) => takes(step.module, label));
    const singles = taken.filter((label) => !isInFolder(label));
    const inFolders = taken.filter(isInFolder);
    checkReadsFolders(step.module, inFolders, singles);
    // A later stage reads one stream, which has a name only if it was made from one file.
    const hasNames = asksForNames(step) && (index === 0 ? names.length > 0 : names.length === 1);
    const env: Environment[number][] = [];
    if (hasNames) env.push(["LUX9_NAMES", JSON.stringify(names)]);
    if (singles.length > 0) env.push(["LUX9_USING", JSON.stringify(singles)]);
    if (inFolders.length > 0) env.push(["LUX9_USING_FILES", JSON.stringify(inFolders)]);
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

/** Such a further input is a file below /using, and is not on the module's standard input. */
export function isInFolder(label: string): boolean {
  return label.includes("/");
}

function keyIn(label: string): string {
  return label.split("/", 1)[0];
}

/** A built-in translator that asks for a key reads it from its standard input, and would overlook a folder. */
function checkReadsFolders({ name, path, manifest }: Module, inFolders: string[], singles: string[]): void {
  const key = inFolders.map(keyIn).find((key) => !singles.includes(key));
  if (key === undefined || manifest.using === true) return;
  if (!GALLERY.some((builtIn) => builtIn === name && path === `${galleryFolder(builtIn)}/module.wasm`)) {
    return;
  }
  throw new NineError(
    "EINVAL",
    `using.${key} is a folder or several files, but ${name} takes one file there`,
  );
}

/** The runtime of scripts keeps further inputs apart by itself, so a script need not declare them. */
function takes({ manifest, isScript }: Module, label: string): boolean {
  const using = manifest.using ?? isScript;
  return Array.isArray(using) ? using.includes(keyIn(label)) : using === true;
}

export function asksForNames(
  { module, argv }: { module: Pick<Module, "manifest">; argv: Step["argv"] },
): boolean {
  const { names } = module.manifest;
  if (typeof names !== "string") return names === true;
  const value = argv.find((arg) => arg.startsWith(`${names}=`))?.slice(names.length + 1);
  return value !== undefined && value !== "" && value !== "false";
}
