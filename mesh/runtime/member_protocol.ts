import { z } from "zod";

/** The kinds of frames on a `member` stream. */
export const MEMBER = {
  /** JSON: the sender's `About`, as the first frame. */
  about: 1,
  /** A message of `Operations`. */
  operations: 2,
  /** To be sent back as `pong`. */
  ping: 3,
  pong: 4,
  /** The next bytes of the protocol of `/agreed`. */
  agreed: 5,
} as const;

export const MESSAGE_BYTES_MAX = 1024 * 1024;

/**
 * Rules and messages that this version knows. A node uses a new one only with members that name it, so two releases mix without
 * a new protocol number. A node of 0.7.0 asks for no report without the last one.
 */
export const ABILITIES = ["settled", "vault4", "report"] as const;

/**
 * While an update is on trial, the version before it may come back. So no vault may get a newer format, and the
 * mesh must not begin to use new rules.
 */
export function presentAbilities(): string[] {
  const isOnTrial = !!Deno.env.get("LUX9_HELD_FORMAT");
  return ABILITIES.filter((ability) => !isOnTrial || !["vault4", "settled"].includes(ability));
}

export const aboutSchema = z.object({
  /** The rule set that the sender's mesh uses. A node that reads a higher one than it knows tells its owner to upgrade. */
  protocol: z.number().int().min(1),
  /** The version of lux9. */
  version: z.string().max(64),
  /** The sender's addresses, best first. */
  addresses: z.array(z.string().max(300)).max(32),
  /** The sender's `ABILITIES`. Unknown names are ignored. */
  abilities: z.array(z.string().max(64)).max(256).default([]),
});

export type About = z.infer<typeof aboutSchema>;
