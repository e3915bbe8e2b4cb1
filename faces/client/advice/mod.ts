/**
 * The findings of a node's observer, and the client of `/advice.json`.
 *
 * @module
 */
export { adviceFor, muteFinding, readAdvice } from "./advice.ts";
export type { Advice, Finding, Remedy } from "./finding.ts";
