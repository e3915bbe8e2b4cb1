import type { Crypto, Signer } from "./crypto.ts";

export const PARENTS_MAX = 16;
/** In UTF-16 code units. */
export const PAYLOAD_LENGTH_MAX = 192 * 1024;

/** Names a block. Key and number tell whether a checkpoint covers it, also after the block is pruned. */
export interface Ref {
  readonly key: string;
  /** Counts the blocks of the key, from 1. */
  readonly number: number;
  readonly id: string;
}

/** A block has no time: no clock can move it in the order. */
export interface Header extends Ref {
  /** The member's identity. */
  readonly author: string;
  /** The author's signature of `endorsementText`, which makes `key` the author's. */
  readonly endorsement: string;
  /** The first parent is the key's previous block, if it has one. */
  readonly parents: readonly Ref[];
  readonly payloadHash: string;
  readonly signature: string;
}

export interface Block extends Header {
  readonly payload: string;
}

/** `era` is the id of the era, which no other mesh has. */
export function signBlock(
  fields: Pick<Block, "author" | "endorsement" | "number" | "parents" | "payload">,
  era: string,
  signer: Signer,
  crypto: Crypto,
): Block {
  const { author, endorsement, number, parents, payload } = fields;
  const key = signer.key;
  const payloadHash = crypto.hash(payload);
  const id = idOf({ author, key, number, parents, payloadHash }, era, crypto);
  const signature = signer.sign(`lux9 block ${id}`);
  return { key, number, id, author, endorsement, parents, payloadHash, signature, payload };
}

export function endorsementText(key: string): string {
  return `lux9 signing key ${key}`;
}

/** Why a block is invalid on every node; undefined for a valid one. */
export function blockFault(block: Block, era: string, crypto: Crypto): string | undefined {
  const { key, number, parents, payload } = block;
  if (parents.length > PARENTS_MAX) return `has ${parents.length} parents; the limit is ${PARENTS_MAX}`;
  if (payload.length > PAYLOAD_LENGTH_MAX) {
    return `has ${payload.length} characters; the limit is ${PAYLOAD_LENGTH_MAX}`;
  }
  if (number > 1 && (parents[0]?.key !== key || parents[0].number !== number - 1)) {
    return `does not follow block ${number - 1} of its key`;
  }
  if (crypto.hash(payload) !== block.payloadHash || !isSigned(block, era, crypto)) return "is forged";
  if (!crypto.verify(block.author, endorsementText(key), block.endorsement)) {
    return "is signed with a key that is not its author's";
  }
}

/** Whether the headers prove that one key signed two blocks with one number. */
export function isEquivocation(a: Header, b: Header, era: string, crypto: Crypto): boolean {
  return a.key === b.key && a.number === b.number && a.id !== b.id &&
    isSigned(a, era, crypto) && isSigned(b, era, crypto);
}

export function refOf({ key, number, id }: Ref): Ref {
  return { key, number, id };
}

export function headerOf({ payload: _, ...header }: Block): Header {
  return header;
}

function isSigned(header: Header, era: string, crypto: Crypto): boolean {
  return header.id === idOf(header, era, crypto) &&
    crypto.verify(header.key, `lux9 block ${header.id}`, header.signature);
}

function idOf(header: Omit<Header, "id" | "signature" | "endorsement">, era: string, crypto: Crypto): string {
  let text = `block ${era} ${header.author} ${header.key} ${header.number} ${header.payloadHash}`;
  for (const { key, number, id } of header.parents) text += ` ${key} ${number} ${id}`;
  return crypto.hash(text);
}
