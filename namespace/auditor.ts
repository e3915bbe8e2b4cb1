/** An operation that was performed or refused. */
export interface AuditEntry {
  readonly user: string;
  /** An action of the policies; or `rename`, `link`, or a control line. */
  readonly action: string;
  readonly path: string;
  /** Where a renamed or linked file was before. */
  readonly from?: string;
  readonly effect: "allow" | "deny";
  /** The rule that decided. */
  readonly rule: string;
}

/** Keeps the audit log. */
export interface Auditor {
  /** Whether the owner's changes are wanted too. */
  readonly recordsOwner: boolean;
  /** Returns at once, and never throws. */
  record(entry: AuditEntry): void;
}
