import type { SyncedFolders } from "../history/mod.ts";
import type { FileInfo, Files } from "../files/mod.ts";

/** What the command, the routes and MCP each give to a restore. */
export interface RestoreContext {
  /** The tree, with the user's rights. */
  readonly files: Files;
  /** Only the owner without scopes may have the node restore atomically. For others, files are copied. */
  readonly isOwner: boolean;
  readonly folders: SyncedFolders;
  readonly notices: Notices;
  onProgress?(path: string): void;
  /** Quotes the arguments of a command that a refusal suggests. */
  argumentsText?(words: readonly string[]): string;
  /** Wraps each change that is made by copying, so that an agent's journal can record it. A removal has no `source`. */
  aroundCopy?(path: string, source: FileInfo | undefined, change: () => Promise<void>): Promise<void>;
}

/** Takes what a restore has to say beside its result. The texts are not escaped. */
export interface Notices {
  note(text: string): void;
  warn(text: string): void;
  /** How the user asks for an exact restore. */
  readonly exactOption?: string;
  /** How the user asks for a copy, if by an option. */
  readonly copyOption?: string;
}
