/**
 * Limits on the bytes and files of volumes and users. Loaded by a node that has some, or when somebody looks at `/quota`.
 *
 * @module
 */
export { parseLimit } from "./limits.ts";
export { quotaFiles } from "./quota_files.ts";
export { Quotas } from "./quotas.ts";
