import { z } from "zod";
import { checkedJson } from "../../../lib/json.ts";
import { PAYLOAD_LENGTH_MAX } from "../dag/mod.ts";
import { VOTERS_MAX } from "../finality/mod.ts";
import { CHECKPOINT, COUNT, HASH, HEADER, Ledger, REF, SIGNATURE, SUPPORT, VOTE } from "../ledger/mod.ts";

/** Of blocks, votes, certificates or references in one message. */
export const ITEMS_MAX = 64;
/** A message takes no further block or row once it has this many characters. */
export const PART_LENGTH = 128 * 1024;
/** Of blocks or certificates in one announcement. All their signatures are checked in one go. */
export const ANNOUNCED_MAX = 16;
/** Of other members' supports in one `hello`. */
export const OTHERS_MAX = 64;

function list<T extends z.ZodType>(item: T, max = ITEMS_MAX) {
  return z.array(item).max(max).readonly();
}

function row<K extends string, S extends z.ZodRawShape>(kind: K, shape: S) {
  return z.object({ kind: z.literal(kind), era: HASH, ...shape });
}

/** The last final height; -1 while the sender has no state of the era. */
const HEIGHT = z.int().min(-1);
const CERTIFICATE = z.object({
  checkpoint: CHECKPOINT,
  round: COUNT,
  signatures: list(z.object({ member: HASH, key: HASH, signature: SIGNATURE }), VOTERS_MAX),
});

const BLOCK = HEADER.extend({ payload: z.string().max(PAYLOAD_LENGTH_MAX) });

const MESSAGE = z.compile(z.discriminatedUnion("kind", [
  // Follows all votes that the sender holds.
  row("hello", {
    height: HEIGHT,
    state: HASH,
    tips: list(REF),
    asks: z.boolean(),
    support: SUPPORT.optional(),
    // The supports of other members that the sender has heard since its last `hello` to this peer.
    others: list(SUPPORT.extend({ member: HASH }), OTHERS_MAX).optional(),
  }),
  row("votes", { votes: list(VOTE) }),
  row("blocks", { blocks: list(BLOCK) }),
  row("want", { height: HEIGHT, refs: list(REF), numbers: list(z.tuple([HASH, COUNT])) }),
  // `fetch` asks for the first part of the newest state, and `more` for each further one.
  row("fetch", { height: HEIGHT, state: HASH }),
  row("more", {}),
  row("part", {
    certificates: list(CERTIFICATE),
    rows: z.array(z.tuple([z.enum(Ledger.TABLES), z.string(), z.unknown()]).readonly()).readonly(),
    isDifference: z.boolean(),
    isLast: z.boolean(),
  }),
]));

const ANNOUNCEMENT = z.discriminatedUnion("kind", [
  row("blocks", { blocks: list(BLOCK, ANNOUNCED_MAX) }),
  row("checkpoints", { certificates: list(CERTIFICATE, ANNOUNCED_MAX) }),
]);

/** A message of gossipsub. */
export type Announcement = z.infer<typeof ANNOUNCEMENT>;
/** A message on a peer's stream. */
export type Message = z.infer<typeof MESSAGE>;
export type Of<K extends Message["kind"]> = Extract<Message, { kind: K }>;

/** Checks the form of a message, which travels as JSON. Throws EPROTO. */
export function parseMessage(text: string): Message {
  return checkedJson(MESSAGE, text, "A message about /agreed");
}

/** The same for an announcement. */
export function parseAnnouncement(text: string): Announcement {
  return checkedJson(ANNOUNCEMENT, text, "A message about /agreed");
}
