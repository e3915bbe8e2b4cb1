/**
 * Turns a request in plain words into plans: commands of Lux9 whose operands were found in the tree. It is a client of the tree
 * with the asker's rights, and runs nothing.
 *
 * @module
 */
export { forgetChoices, readChoices, rememberChoice } from "./choices.ts";
export { describeIntents, intentWords } from "./intent_texts.ts";
export type { LocalPath } from "./names/mentions.ts";
export { type Answer, type Plan, type Safeguard, shownOf, type VolumePath } from "./plan.ts";
export { type Model, planRequest } from "./planner.ts";
export { type ManualIndex, termsOf } from "./manual.ts";
