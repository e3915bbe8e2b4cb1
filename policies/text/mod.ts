/**
 * Policy files: their schema, their expectations, and what a change of them means. Pure.
 *
 * @module
 */
export { agreedFailures, agreedPolicyProblem } from "./agreed_policy.ts";
export { blankRefusal, headerRefusal, isBlank } from "./blank.ts";
export { type Difference, differences } from "./differences.ts";
export { failedExpectations } from "./expectations.ts";
export { isPolicyName, parsePolicy, parseRequest, POLICY_BYTES_MAX, type PolicyFile } from "./policy_file.ts";
export { decide, standIn, type Surroundings } from "./surroundings.ts";
export { warningsOf } from "./warnings.ts";
export { isWithdrawn } from "./withdrawn.ts";
