import type { Backend } from "./engine.ts";
import { type Key, ROOT } from "./values.ts";

/** An object's id, and the key or index of a value in it. Without a key, this is the whole object. */
export type Slot = readonly [object: string, key?: Key];

/** Facts about a file save. They are the message of its Automerge change, so they replicate, and applications see no extra keys. */
export interface Note {
  /** Automerge's own time has only seconds. */
  readonly timeMs: number;
  /** Identifies the read that the save began with. After a space follows the user. */
  readonly ticket?: string;
  /** The ids of the conflicts that the writer deleted from `$conflicts`. */
  readonly resolved?: readonly string[];
  /** The document was removed. Any concurrent or later change brings it back. */
  readonly isRemoval?: boolean;
  /** The `$base` of a new document that was copied from another. */
  readonly copiedFrom?: string;
  /** The ids of the texts that the save has spliced, although they are neither prose nor formatted. */
  readonly spliced?: readonly string[];
  /** The ids of the prose and rich texts that the save has edited, which merge by characters. */
  readonly merging?: readonly string[];
  /** The places of the typed values that the save has removed, in the version before it. */
  readonly dropped?: readonly Slot[];
  /** The change replaces a mixed text with its whole text as of this save. */
  readonly repair?: { readonly text: string; readonly save: string };
  /** Missing in the stored notes of version 0.4.0, whose saves also ended the conflicts that they overwrote. */
  readonly format?: number;
}

const PREFIX = "lux9 ";
const FORMAT = 2;
export const SLOTS_MAX = 20;

/** Commits the pending operations, if any, as one change. */
export function commit(doc: Backend, note: Note): void {
  const verb = doc.pendingOps() > 0 ? "commit" : "emptyChange";
  doc[verb](messageOf(note), Math.floor(note.timeMs / 1000));
}

export function messageOf(note: Note): string {
  return PREFIX + JSON.stringify({ ...note, format: FORMAT });
}

/** Undefined for an application's change, whose message may be anything. */
export function noteOf(change: { readonly message: string | null } | null): Note | undefined {
  if (!change?.message?.startsWith(PREFIX)) return undefined;
  try {
    const note = JSON.parse(change.message.slice(PREFIX.length));
    const { ticket, copiedFrom, resolved, spliced = [], repair = { text: "", save: "" } } = note;
    const texts = [ticket ?? "", copiedFrom ?? "", ...resolved ?? [], repair.text, repair.save];
    const { dropped = [], merging = [] } = note;
    const areSlots = dropped.length <= SLOTS_MAX && dropped.every(isSlot);
    return Number.isSafeInteger(note.timeMs) && spliced.every(isObjectId) && merging.every(isObjectId) &&
        areSlots &&
        texts.every((text) => typeof text === "string")
      ? note
      : undefined;
  } catch {
    return undefined;
  }
}

/** Whether this stored change is a save of a file by version 0.4.0. */
export function isOldSave(change: { readonly message: string | null }): boolean {
  const note = noteOf(change);
  return note !== undefined && !note.format;
}

function isObjectId(id: unknown): boolean {
  return typeof id === "string" && /^\d{1,9}@([0-9a-f]{2})+$/.test(id);
}

function isSlot([id, key = ""]: Slot): boolean {
  return (id === ROOT || isObjectId(id)) && (typeof key === "string" || key === key >>> 0);
}

/** False for a document that was removed, or has no change yet. */
export function isPresent(doc: Backend): boolean {
  return doc.getHeads().some((hash) => !noteOf(doc.getChangeMetaByHash(hash))?.isRemoval);
}
