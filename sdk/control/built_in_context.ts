/** The part of a server's context that is not public. The node heeds it only from its built-in servers. */
export interface BuiltInContext {
  /** Like `setTrouble`, but the server works: `lux9 status` shows the text, and no update or deployment fails for it. */
  setNotice(text: string | undefined): void;
  /** Tells mounts and the readers of `/log/events` that a file in the server's root has changed by itself. */
  reportChange(name: string, event: "create" | "write" | "remove"): void;
}
