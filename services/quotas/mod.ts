/**
 * The limits of volumes and users, and the users' classes. Loaded by a node that has some, or when somebody looks at `/quota`.
 *
 * @module
 */
export { quotaFiles } from "./quota_files.ts";
export { Quotas } from "./quotas.ts";
