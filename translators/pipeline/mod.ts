/**
 * Pipelines as people write them in paths and recipes: `gunzip,head:n=10`.
 *
 * @module
 */
export { argvOf } from "./argv.ts";
export { formatPipeline, parsePipeline, type Stage, STAGES_MAX, withCommaHint } from "./pipeline.ts";
export { hasSecret } from "./secret.ts";
export { split } from "./split.ts";
