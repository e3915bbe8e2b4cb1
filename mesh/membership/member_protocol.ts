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

/** Raised for a change that older versions cannot follow. */
export const MEMBER_PROTOCOL = 1;
export const MESSAGE_BYTES_MAX = 1024 * 1024;

/**
 * Rules and messages that this version knows beyond `MEMBER_PROTOCOL`. A node uses one only with members that name it, so versions mix without a
 * new protocol number.
 */
export const ABILITIES = ["attest", "vault", "resume", "claims", "points"] as const;

/** While an update is on trial, the version before it may come back, so no vault may get the format with restore points. */
export function presentAbilities(): string[] {
  const isOnTrial = !!Deno.env.get("LUX9_HELD_FORMAT");
  return ABILITIES.filter((ability) => ability !== "points" || !isOnTrial);
}

export const aboutSchema = z.object({
  protocol: z.number().int().min(1),
  /** The version of lux9. */
  version: z.string().max(64),
  /** The sender's addresses, best first. */
  addresses: z.array(z.string().max(300)).max(32),
  /** The sender's `ABILITIES`; absent from nodes of the first mesh release. Unknown names are ignored. */
  abilities: z.array(z.string().max(64)).max(256).optional(),
});

export type About = z.infer<typeof aboutSchema>;
