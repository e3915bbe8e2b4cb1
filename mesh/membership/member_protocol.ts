import { z } from "zod";

/** What members say to each other over a stream of the kind `member`: frames of these kinds. */
export const MEMBER = {
  /** JSON: who speaks, first and whenever it changes. */
  about: 1,
  /** A message of `Operations`. */
  operations: 2,
  /** To be sent back as `pong`. */
  ping: 3,
  pong: 4,
  /** The next bytes of what is said about `/agreed`. */
  agreed: 5,
} as const;

/** Raised when an older version could not go on with what is said. */
export const MEMBER_PROTOCOL = 1;
export const MESSAGE_BYTES_MAX = 1024 * 1024;

/**
 * Rules and messages that this version knows beyond `MEMBER_PROTOCOL`. A node uses one only with members that name it, so versions mix without a
 * new protocol number.
 */
export const ABILITIES = [] as const;

export type Ability = typeof ABILITIES[number];

export const aboutSchema = z.object({
  protocol: z.number().int().min(1),
  /** Of lux9. */
  version: z.string().max(64),
  /** Where the speaker may be reached, best first. */
  addresses: z.array(z.string().max(300)).max(32),
  /** The speaker's `ABILITIES`; absent from nodes of the first mesh release. Unknown names are ignored. */
  abilities: z.array(z.string().max(64)).max(256).optional(),
});

export type About = z.infer<typeof aboutSchema>;
