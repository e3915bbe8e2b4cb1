/**
 * Computing: pipelines over files, their results, and what they depend on.
 *
 * @module
 */
export { Compute, type ComputeOptions } from "./runs/compute.ts";
export { Evaluation, type InputReport, type StageReport } from "./evaluation.ts";
export { Inputs, textInput } from "./inputs/input.ts";
export { type Explanation, type Look, type Opened, Output } from "./output.ts";
export { Outputs, type OutputsOptions } from "./outputs.ts";
export { pathOf } from "./places.ts";
export { Pipes } from "./pipes.ts";
export type { Runner } from "./runs/runner.ts";
export { RefusedTexts } from "./views/refused_texts.ts";
export { Views } from "./views/views.ts";
