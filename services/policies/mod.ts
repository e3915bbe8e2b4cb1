/**
 * `/policies` as files. Loaded by a node that has policies, or when somebody looks there.
 *
 * @module
 */
export { Adviser, type Draft, type Explanation, type Report } from "./adviser.ts";
export { policyFolder } from "./policy_folder.ts";
export { StoredPolicies } from "./stored_policies.ts";
export type { Difference } from "../../policies/text/mod.ts";
