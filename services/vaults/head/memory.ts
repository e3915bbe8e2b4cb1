import { z } from "zod";
import { type Head, HEAD_SCHEMA, VECTOR } from "./head.ts";

const SCRUB_PROGRESS = z.object({
  /** When the next step may begin. */
  dueMs: z.number(),
  /** The start of the last complete pass. */
  readMs: z.number().min(0).max(8e15).optional(),
  /** The pass under way, and the last object that it has read. */
  pass: z.object({ beganMs: z.number(), after: z.string().regex(/^[0-9a-f]{0,32}$/) }).optional(),
  /** An object that the vault does not give out. The pass waits until it does. */
  refused: z.object({ object: z.string(), reason: z.string() }).optional(),
});

/** How far this node has read a vault's objects back. */
export type ScrubProgress = z.infer<typeof SCRUB_PROGRESS>;

export const MEMORY = z.object({
  /** The last head that this node trusted, and its name in the vault. */
  head: HEAD_SCHEMA.optional(),
  headName: z.string().optional(),
  /** The keys of the guests that may have set the paper key of `head`. Absent until this node has judged that. */
  paperSuspects: z.array(z.string()).optional(),
  /** This node is a guest, and the vault is somebody else's. */
  isGuest: z.boolean().optional(),
  /** This node has stored a backup folder here with its last update. */
  wasSource: z.boolean().optional(),
  /** The machine that has taken this node's backup over, or "" if its name is unknown. This node writes nothing until it takes it back. */
  takenOverBy: z.string().optional(),
  /** The state that a takeover by this node has replaced without merging it, until a command has told the user. */
  displaced: z.object({ point: z.string().optional(), node: z.string().optional(), timeMs: z.number() })
    .optional(),
  /** Set while the replica has yet to exchange with `head`. */
  unmerged: z.object({
    /** The vault's records at the last exchange. */
    confirmed: VECTOR,
    /** The vault has a head that this node wrote and has forgotten. */
    isRolledBack: z.boolean(),
  }).optional(),
  /** The keys from `writers` that this node has admitted. */
  admitted: z.array(z.string()).default([]),
  /** The readers that this node last wanted. Nodes with different policies must not undo each other's choice for ever. */
  readers: z.string().optional(),
  /** The names of the snapshots at this node's last checkpoint. */
  snapshots: z.string().optional(),
  /** Objects that were found damaged. Each update reads them first, until one has ended well. */
  damaged: z.array(z.string()).optional(),
  /** Only the main isolate changes this. It is here because each disk that takes turns has its own. */
  scrub: SCRUB_PROGRESS.optional(),
  /** This node's last checkpoint lacks chunks that are damaged here. */
  hasUnreadable: z.boolean().optional(),
  /** How often the replica had deleted history by this node's last checkpoint. */
  thinned: z.number().optional(),
  /** The number of its last purge by then. */
  lastPurge: z.number().optional(),
  /** A checkpoint of this node may be dropping packs, so the replica must not evict their chunks. */
  isFreeing: z.boolean().optional(),
  /** The replica's tree after the transaction `seq`, of that time, equals this restore point. The next one needs only the changes since. */
  recorded: z.object({
    incarnation: z.string(),
    seq: z.number(),
    seqSec: z.number(),
    generation: z.string(),
    point: z.string(),
    /** The snapshots that the replica had then. Only one that is missing later was removed on purpose. */
    snapshots: z.array(z.string()),
    /** How far the point has the changes of rights in this node's folders, and the digest of their gaps. */
    cursors: z.array(z.object({ epoch: z.string(), serial: z.number() })).optional(),
    gaps: z.string().optional(),
  }).optional(),
  /** The number of the replica's last purge that has reached the restore points. */
  purged: z.object({ incarnation: z.string(), number: z.number() }).optional(),
});

/** A node's record of a volume in a vault. Without it, an old state would look like a current one. */
export type Memory = z.infer<typeof MEMORY>;

/** Whether a node that only reads may use this head. It last trusted `seen`, and `writers` may change a shared volume. */
export function mayReadFrom(
  { head, by }: { head: Head; by: string },
  { seen, writers }: { seen: Head | undefined; writers: readonly string[] | undefined },
): boolean {
  if (seen !== undefined && JSON.stringify(head) === JSON.stringify(HEAD_SCHEMA.parse(seen))) return true;
  return (writers?.includes(by) ?? head.paper === seen?.paper) && !regression(head, seen);
}

/** A sentence if `head` does not follow from the head that was seen before. */
export function regression(head: Head, seen: Head | undefined): string | undefined {
  const serials = new Map(head.lineage);
  if (seen === undefined || seen.lineage.every(([writer, serial]) => serial <= (serials.get(writer) ?? 0))) {
    return;
  }
  return `The vault serves an old state: that of ${dateOf(head)}, although this node has seen that of ${
    dateOf(seen)
  }`;
}

function dateOf({ time }: Pick<Head, "time">): string {
  return `${new Date(time * 1000).toISOString().slice(0, 19).replace("T", " ")} UTC`;
}
