import { z } from "zod";
import { bytes, hex, pack, unpack } from "./fields.ts";
import { NineError } from "../../os/mod.ts";
import { type History, SHORT_BYTES, shortOf } from "./rules/history.ts";
import { differing, DIGEST_BYTES, GROUPS, IDS_MAX, type Range, SortedIds } from "./sorted_ids.ts";
import { Intake } from "./intake.ts";
import type { ScatteredKeys } from "./rules/scattered_keys.ts";
import type { Key, Operation } from "./types.ts";

/** The result of another member's message. */
export interface Received {
  /** To be sent back, in this order. */
  readonly replies: readonly Uint8Array[];
  /** The new operations, in causal order. The caller must store them and pass them on. */
  readonly added: readonly Operation[];
  /** The reasons for which operations were refused. */
  readonly refused: readonly string[];
}

/** The limit for every message between members. */
export const MESSAGE_BYTES_MAX = 64 * 1024;
/** The overhead of a message around its operations. */
const ENVELOPE_BYTES = 64;
/** The CBOR header of an operation's bytes. */
const OPERATION_HEADER_BYTES = 5;
const OPERATIONS_MAX = 1024;
const HEADS_MAX = 1024;

/** An id prefix: bytes on the wire, hexadecimal text here. */
const SHORT = hex(SHORT_BYTES);

const MESSAGE = z.discriminatedUnion("kind", [
  /** The sender's heads. An answer is not answered with heads again. */
  z.object({ kind: z.literal("heads"), heads: z.array(SHORT).max(HEADS_MAX), isAnswer: z.boolean() }),
  /** A digest of the ids that the sender has in each group. */
  z.object({
    kind: z.literal("digests"),
    digests: bytes(GROUPS * DIGEST_BYTES),
  }),
  /** All ids that the sender has in some ranges. */
  z.object({
    kind: z.literal("ids"),
    ranges: z.array(z.object({ first: SHORT, last: SHORT })).min(1).max(GROUPS),
    ids: z.array(SHORT).max(IDS_MAX),
    isAnswer: z.boolean(),
  }),
  z.object({
    kind: z.literal("operations"),
    operations: z.array(bytes()).max(OPERATIONS_MAX),
    /** The operations prove that a key is scattered. */
    isProof: z.boolean(),
  }),
]);
type Message = z.output<typeof MESSAGE>;

/**
 * Anti-entropy for the mesh's operations. A node that knows all heads of its peer sends what the peer lacks; otherwise it
 * answers with its own heads. If both have operations that the other lacks, they compare digests of groups of ids, and then
 * the ids of the groups that differ.
 */
export class OperationSync {
  readonly #history: History;
  readonly #scattered: ScatteredKeys;
  readonly #intake: Intake;

  constructor(history: History, scattered: ScatteredKeys, add: (operation: Operation) => boolean) {
    this.#history = history;
    this.#scattered = scattered;
    this.#intake = new Intake(history, scattered, add);
  }

  hello(): Uint8Array {
    return this.#heads(false);
  }

  tell(operations: Iterable<Operation>, isProof = false): Uint8Array[] {
    const messages: Uint8Array[][] = [];
    let bytesLeft = 0;
    for (const { bytes } of operations) {
      if (
        bytesLeft < bytes.length + OPERATION_HEADER_BYTES ||
        messages[messages.length - 1].length === OPERATIONS_MAX
      ) {
        messages.push([]);
        bytesLeft = MESSAGE_BYTES_MAX - ENVELOPE_BYTES;
      }
      messages[messages.length - 1].push(bytes);
      bytesLeft -= bytes.length + OPERATION_HEADER_BYTES;
    }
    return messages.map((operations) => message({ kind: "operations", operations, isProof }));
  }

  receive(message: Uint8Array): Received {
    if (message.length > MESSAGE_BYTES_MAX) {
      throw new NineError(
        "EPROTO",
        `A message has ${message.length} bytes; the limit is ${MESSAGE_BYTES_MAX}`,
      );
    }
    const received = unpack(MESSAGE, message, "A message of a member");
    if (received.kind === "operations") return this.take(received.operations, received.isProof);
    return { replies: this.#answer(received), added: [], refused: [] };
  }

  #answer(received: Exclude<Message, { kind: "operations" }>): Uint8Array[] {
    if (received.kind === "heads") return this.#answerHeads(received.heads, received.isAnswer);
    const own = new SortedIds(this.#scattered.told);
    const tell = (ranges: readonly Range[], isAnswer: boolean) =>
      own.lists(ranges).map((list) => message({ kind: "ids", ...list, isAnswer }));
    if (received.kind === "digests") return tell(differing(own.digests(), received.digests), false);
    const { ranges, isAnswer } = received;
    const theirs = new Set(received.ids);
    const here = own.in(ranges);
    const lacking = here.filter((id) => !theirs.has(id));
    const replies = this.tell(this.#inOrder(new Set(lacking)));
    const isMissingHere = here.length - lacking.length < theirs.size;
    return isMissingHere && !isAnswer ? [...replies, ...tell(ranges, true)] : replies;
  }

  #answerHeads(theirs: readonly string[], isAnswer: boolean): Uint8Array[] {
    const { heads } = this.#scattered;
    const known = theirs.flatMap((id) => this.#history.getByShort(id) ?? []);
    if (known.length === theirs.length && theirs.length < HEADS_MAX) {
      const isEqual = known.length === heads.length && heads.every((head) => known.includes(head));
      if (isEqual) return [];
      const { ignored } = this.#scattered;
      const lacking = this.#history.notBefore(known).filter((entry) => !ignored.has(entry));
      const unknown = new Set(known.flatMap((head) => ignored.has(head) ? [head.operation.author] : []));
      return [...this.#prove(unknown), ...this.tell(lacking.map(({ operation }) => operation))];
    }
    const isKnownThere = isAnswer || heads.length >= HEADS_MAX;
    return [
      isKnownThere
        ? message({ kind: "digests", digests: new SortedIds(this.#scattered.told).digests() })
        : this.#heads(true),
    ];
  }

  take(operations: readonly Uint8Array[], isProof: boolean): Received {
    const { added, refused, isBehind, scattered } = this.#intake.take(operations);
    const replies = isProof ? [] : this.#prove(scattered);
    // A batch in causal order always adds something. Only an operation sent unasked, before its parents, needs a comparison.
    if (isBehind && added.length === 0) replies.push(this.#heads(false));
    return { replies, added, refused };
  }

  /** The proofs that these keys are scattered, for a peer that still accepts their operations. */
  #prove(keys: ReadonlySet<Key>): Uint8Array[] {
    return [...keys].flatMap((key) => this.tell(this.#scattered.proofOf(key), true));
  }

  #heads(isAnswer: boolean): Uint8Array {
    const heads = this.#scattered.heads.slice(0, HEADS_MAX).map(({ operation }) => shortOf(operation));
    return message({ kind: "heads", heads, isAnswer });
  }

  /** The operations with these id prefixes, in causal order. */
  #inOrder(ids: ReadonlySet<string>): Operation[] {
    if (ids.size === 0) return [];
    return this.#scattered.told.flatMap(({ operation }) => ids.has(shortOf(operation)) ? [operation] : []);
  }
}

function message(content: Message): Uint8Array {
  return pack(z.encode(MESSAGE, content));
}
