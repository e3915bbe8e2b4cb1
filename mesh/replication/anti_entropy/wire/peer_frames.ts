import { z } from "zod";
import type { FrameFormat } from "../../../../lib/io/frame_reader.ts";
import { NineError } from "../../../../os/mod.ts";
import { GAP_STATES } from "../../../../lib/stages/mod.ts";
import { concatenate } from "../../../../lib/concatenate.ts";

/**
 * The protocol between two replicas of a volume. A frame is `length[4] kind[1] channel[4]`, little-endian, and `length`
 * bytes. A channel carries one exchange or one transfer; channel 0 is for the connection itself.
 */
export const PEER = {
  /** JSON, the first frame of each side. */
  hello: 1,
  /** JSON: a hint with the sender's heads. Convergence never depends on a hint. */
  known: 2,
  /** JSON: the sender opens a channel. */
  open: 3,
  /** A message of the channel's exchange. */
  message: 4,
  /** JSON: how the sender's side of a channel has ended. */
  close: 5,
  /** A keep-alive: the sender is working on a channel, and has no message yet. */
  alive: 6,
  /** JSON: asks for the digest of the receiver's tree, or answers with the sender's. */
  tree: 7,
  /** JSON: asks for the receiver's `Holding`. Sent only to a peer whose hello has `answers`. */
  question: 8,
  /** JSON: the answer to a `question`. */
  answer: 9,
} as const;

export const PEER_PROTOCOL = 1;

export interface PeerFrame {
  readonly kind: number;
  readonly channel: number;
  readonly payload: Uint8Array;
}

const HEAD_BYTES = 9;
/** Enough for the largest message of a session, and for a piece of a state transfer. */
const PEER_FRAME_BYTES_MAX = 2 * 1024 * 1024 + 64;
/** The limit for all kinds but `message`. */
const JSON_BYTES_MAX = 32 * 1024;
/** The most peers that a hint can name. Any further peers get the hint from everybody. */
export const TOLD_MAX = 1024;

/** A replica's heads: the number of its records, and a digest of them. */
const has = z.string().regex(/^[0-9]{1,15}-[0-9a-f]{32}$/);
/** Key prefixes of the peers that have these heads, or will hear of them from the sender. */
const told = z.array(z.string().regex(/^[0-9a-f]{16}$/)).max(TOLD_MAX).default([]);

/** How a replica keeps its contents, beyond being whole or on demand. */
const traits = z.object({
  /** It keeps all current files, the large ones in thin folders. Its `contents` are `on-demand`, so that no cache evicts to it. */
  isThin: z.boolean().optional(),
  /** It is thin, and a folder is away or lacks files that are not on their way. */
  lacksFiles: z.boolean().optional(),
  /** It is bounded and has no vault, so it evicts only to a whole copy. */
  needsWholeCopy: z.boolean().optional(),
});
const helloSchema = z.object({
  protocol: z.number().int(),
  volume: z.string().min(1).max(64),
  /** The sender has no replica yet, and wants a first copy. */
  isNew: z.boolean().default(false),
  /** The sender's heads. With them it says that its streams begin quiet, and that either side closes an idle one. */
  has: has.optional(),
  /** The sender fetches contents only when they are read. */
  isOnDemand: z.boolean().optional(),
  ...traits.shape,
  /** The sender has paused the volume, and closes the stream. */
  isPaused: z.boolean().optional(),
});
export const knownSchema = z.object({
  has,
  told,
  /** The sender lacks contents that the receiver may have. */
  lacks: z.boolean().default(false),
  /** It only compares. Any other hint, like the `open` of an exchange, makes both sides exchange until the stream closes. */
  isQuiet: z.boolean().optional(),
  /** With `isQuiet`: the sender is behind, and asks for an exchange unless the receiver is busy. */
  pulls: z.boolean().optional(),
  /** Whether the sender wants every change of the receiver at once, although the tree has no branch between them. */
  follows: z.boolean().optional(),
  /** A change is about to come, so the receiver should start its Worker. */
  wakes: z.boolean().optional(),
});
export const openSchema = z.discriminatedUnion("do", [
  /** Both sides exchange the records that the other lacks. */
  z.object({ do: z.literal("sync"), has, told }),
  /** The sender takes the receiver's whole state, because records that it lacks have been deleted. */
  z.object({ do: z.literal("rejoin") }),
  /** The receiver is to take the sender's state, for the same reason. */
  z.object({ do: z.literal("state") }),
  /** The sender fetches chunks, for a read on demand or for a first copy. */
  z.object({ do: z.literal("fetch") }),
  /** The sender has no replica yet, and wants a first copy. */
  z.object({
    do: z.literal("clone"),
    key: z.string().regex(/^[0-9a-f]{64}$/),
    contents: z.enum(["whole", "on-demand"]),
  }),
]);
export const closeSchema = z.object({
  /** How the sender's session ended. */
  ended: z.object({ kind: z.string().max(16) }).optional(),
  next: z.enum(["again", "rejoin"]).optional(),
  /** The sender's heads afterwards. */
  has: has.optional(),
  /** The exchange did not finish. `busy`: refused, for now or for good. `later`: another peer is sending the same records. */
  failed: z.enum(["busy", "later", "error"]).optional(),
});

export const treeSchema = z.object({
  /** The sender's heads. */
  has,
  /** The digest of the sender's tree at these heads. Absent in a request for the receiver's digest. */
  tree: z.string().regex(/^[0-9a-f]{64}$/).optional(),
});

const count = z.number().min(0);
const amount = z.object({ files: count, bytes: count });
/** A later version may have more states. */
const gapStates = z.array(z.enum(GAP_STATES).catch("unknown")).max(32).readonly();
/** The most authors that an answer names. */
export const VECTOR_MAX = 256;
const holding = z.object({
  has,
  contents: z.enum(["whole", "on-demand"]),
  /** Writes that are in no record yet. */
  unsent: amount,
  /** Current files whose contents are incomplete on that node; absent until they are counted. */
  missing: amount.optional(),
  /** It has the contents of all current files, and is not about to evict them. */
  hasAll: z.boolean(),
  isBounded: z.boolean().optional(),
  ...traits.shape,
  /** It is bounded, and can send all evicted files from its synced folders. */
  hasAllInFolders: z.boolean().optional(),
  /** It refuses local changes. */
  isReceiveOnly: z.boolean().optional(),
  /** A `FolderSummary`. */
  folders: z.object({
    count,
    gaps: gapStates,
    sendingGaps: gapStates,
    progress: z.object({ nowMs: count, lookedMs: count, copiedMs: count, steps: count }).optional(),
  }).optional(),
  /** The last operation in its log, and the last one that is in a record. */
  log: z.object({ taken: count, passed: count }).optional(),
  /** The number of records of each author. Absent if there are too many authors. */
  vector: z.array(z.tuple([z.string().max(64), count])).max(VECTOR_MAX).optional(),
});
export const questionSchema = traits.extend({
  number: count,
  has,
  contents: holding.shape.contents.optional(),
});
export const answerSchema = holding.extend({ number: count });

/** A number of files, and their bytes. */
export type Amount = z.infer<typeof amount>;
/** Which records and contents a replica has. */
export type Holding = z.infer<typeof holding>;
export type Traits = z.infer<typeof traits>;
export type PeerQuestion = z.infer<typeof questionSchema>;
export type PeerAnswer = z.infer<typeof answerSchema>;
export type PeerTree = z.infer<typeof treeSchema>;
export type PeerHello = z.infer<typeof helloSchema>;
export type PeerKnown = z.infer<typeof knownSchema>;
export type PeerOpen = z.infer<typeof openSchema>;
export type PeerClose = z.infer<typeof closeSchema>;

export function packPeerFrame(frame: PeerFrame): Uint8Array {
  return concatenate([packHead(frame), frame.payload]);
}

/** The header before the payload. */
export function packHead({ kind, channel, payload }: PeerFrame): Uint8Array {
  const head = new Uint8Array(HEAD_BYTES);
  const view = new DataView(head.buffer);
  view.setUint32(0, payload.byteLength, true);
  head[4] = kind;
  view.setUint32(5, channel, true);
  return head;
}

/** Throws EINVAL unless the frame is a hello of this protocol for the volume with that id. */
export function parseHello(frame: PeerFrame, volume: string): PeerHello {
  if (frame.kind !== PEER.hello) throw new NineError("EINVAL", "The peer did not say hello first");
  const hello = parseJson(helloSchema, frame);
  if (hello.protocol !== PEER_PROTOCOL) {
    const newer = hello.protocol > PEER_PROTOCOL ? "update this node" : "update that node";
    throw new NineError(
      "EINVAL",
      `The peer uses copy protocol ${hello.protocol}, and this node ${PEER_PROTOCOL}: ${newer}`,
    );
  }
  if (hello.volume !== volume) throw new NineError("EINVAL", "The peer has another volume");
  return hello;
}

/** Throws EINVAL unless the payload fits the schema. */
export function parseJson<T>(schema: z.ZodType<T>, { kind, payload }: PeerFrame): T {
  try {
    return schema.parse(JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(payload)));
  } catch (thrown) {
    throw new NineError("EINVAL", `A frame of kind ${kind} is invalid: ${(thrown as Error).message}`);
  }
}

/** Throws EINVAL for an unknown kind or too long a payload. */
export const PEER_FRAMES: FrameFormat<PeerFrame> = {
  headBytes: HEAD_BYTES,
  payloadBytes(head) {
    const length = head.getUint32(0, true);
    const kind = head.getUint8(4);
    const max = kind === PEER.message ? PEER_FRAME_BYTES_MAX : JSON_BYTES_MAX;
    if (kind >= PEER.hello && kind <= PEER.answer && length <= max) return length;
    throw new NineError(
      "EINVAL",
      `A frame of ${length} bytes of kind ${kind} arrived; the limit is ${max} bytes of kinds 1 to ${PEER.answer}`,
    );
  },
  frame: (head, payload) => ({ kind: head.getUint8(4), channel: head.getUint32(5, true), payload }),
};
