/**
 * Decides when a request starts: by its user's limits, then by the scheduler. Loaded when a node has a second user, or
 * a class or limit, or when somebody looks at `/proc/scheduler`.
 *
 * @module
 */
export { Dispatcher } from "./dispatcher.ts";
export { translatorTerms } from "./translator_terms.ts";
