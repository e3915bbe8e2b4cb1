/** What an output depends on besides the files of the tree. */
import { reasonOf } from "../../../9p/mod.ts";
import type { Library, Module } from "../../library/mod.ts";
import type { Stage } from "../../pipeline/mod.ts";
import type { Proof } from "./proof.ts";

interface EvaluatedRecipe {
  readonly id: unknown;
  readonly stages: readonly Stage[];
  /** Throws if it may read only its own place. */
  checkReach(): void;
}

export function addRecipe(proof: Proof, library: Library, { id, stages, checkReach }: EvaluatedRecipe): void {
  addModules(proof, library, stages);
  for (const { name } of stages) {
    const grantCount = () => moduleNow(library, name)?.grants.length;
    // Nothing records which granted files a run reads.
    if (grantCount()) proof.giveUp();
    proof.addFact(`grants ${name}`, grantCount);
  }
  proof.addFact(`reach ${id}`, () => {
    try {
      return checkReach();
    } catch (thrown) {
      // It names the place.
      return reasonOf(thrown);
    }
  });
}

export function addModules(proof: Proof, library: Library, stages: readonly Stage[]): void {
  for (const { name } of stages) {
    proof.addFact(`hash ${name}`, () => moduleNow(library, name)?.hash);
    // The library parses the manifest anew whenever either file has changed.
    proof.addFact(`manifest ${name}`, () => {
      const module = moduleNow(library, name);
      return module === undefined ? Symbol("unknown") : module?.manifest;
    });
  }
}

/** Null if it is missing or invalid, and undefined if its files have to be read first. */
function moduleNow(library: Library, name: string): Module | null | undefined {
  try {
    const module = library.get(name);
    if (!(module instanceof Promise)) return module;
    module.catch(() => {/* The evaluation reports it. */});
    return undefined;
  } catch {
    return null;
  }
}
