import type { Backend } from "./engine.ts";

/** Facts about a file save. They are the message of its Automerge change, so they replicate, and applications see no extra keys. */
export interface Note {
  /** Automerge's own time has only seconds. */
  readonly timeMs: number;
  /** Identifies the read that the save began with. */
  readonly ticket?: string;
  /** The ids of the conflicts that the writer deleted from `$conflicts`. */
  readonly resolved?: readonly string[];
  /** The document was removed. Any concurrent or later change brings it back. */
  readonly isRemoval?: boolean;
  /** The `$base` of a new document that was copied from another. */
  readonly copiedFrom?: string;
}

const PREFIX = "lux9 ";

/** Commits the pending operations, if any, as one change. */
export function commit(doc: Backend, note: Note): void {
  const verb = doc.pendingOps() > 0 ? "commit" : "emptyChange";
  doc[verb](PREFIX + JSON.stringify(note), Math.floor(note.timeMs / 1000));
}

/** Undefined for an application's change, whose message may be anything. */
export function noteOf(change: { readonly message: string | null } | null): Note | undefined {
  if (!change?.message?.startsWith(PREFIX)) return undefined;
  try {
    const note = JSON.parse(change.message.slice(PREFIX.length));
    const texts = [note.ticket ?? "", note.copiedFrom ?? "", ...note.resolved ?? []];
    return Number.isSafeInteger(note.timeMs) && texts.every((text) => typeof text === "string")
      ? note
      : undefined;
  } catch {
    return undefined;
  }
}

/** False for a document that was removed, or has no change yet. */
export function isPresent(doc: Backend): boolean {
  return doc.getHeads().some((hash) => !noteOf(doc.getChangeMetaByHash(hash))?.isRemoval);
}
