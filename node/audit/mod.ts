/**
 * The audit log: who changed what, and who was refused by which rule.
 *
 * @module
 */
export { AuditLog } from "./audit_log.ts";
export { auditFiles } from "./chain_files.ts";
export { type Verified, verifyChain } from "./verify_chain.ts";
export { AUDIT_FILES } from "./chain_files.ts";
