/**
 * The messages between a keeper and its node. The keeper is the installed program, which no update replaces: add fields, and
 * never a message that an older keeper must understand.
 */
import { z } from "zod";
import { STATE, TRIAL } from "./state.ts";

/** Names the keeper's socket in the environment of its node. */
export const KEEPER_VARIABLE = "LUX9_KEEPER";
/** Set by a keeper that ends crash loops. Under any other, the node counts its starts itself. */
export const COUNTS_STARTS_VARIABLE = "LUX9_KEEPER_COUNTS_STARTS";
/** A node on trial says `alive` this often. */
export const ALIVE_MS = 1000;

export const FROM_NODE = z.discriminatedUnion("kind", [
  // The program is loaded, and has not touched the home yet.
  z.object({ kind: z.literal("loaded"), pid: z.int(), version: z.string() }),
  // Load this version beside me. After `prepared`, the node says `switch` or `cancel`.
  z.object({ kind: z.literal("prepare"), trial: TRIAL }),
  z.object({ kind: z.enum(["switch", "cancel", "alive", "healthy"]) }),
  z.object({ kind: z.literal("unhealthy"), reason: z.string() }),
  // Somebody has told the node to stop, so its exit is no crash.
  z.object({ kind: z.literal("stopping") }),
]);

export const FROM_KEEPER = z.discriminatedUnion("kind", [
  // `isSuccessor`: another version has served this home a moment ago.
  z.object({ kind: z.literal("start"), state: STATE, isSuccessor: z.boolean() }),
  z.object({ kind: z.literal("state"), state: STATE }),
  // `leave`: stop, and leave the mounts to the successor.
  z.object({ kind: z.enum(["prepared", "leave"]) }),
]);

export type FromNode = z.infer<typeof FROM_NODE>;
export type FromKeeper = z.infer<typeof FROM_KEEPER>;
