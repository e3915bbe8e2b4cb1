import { Buffer } from "node:buffer";
import { isSignedBy } from "../../membership/mod.ts";
import type { ErrnoName } from "../../../os/mod.ts";
import type { Identity } from "./identity.ts";
import type { Key } from "../../membership/mod.ts";

/**
 * The first bytes on a direct stream, within TLS. TLS has proven who the server is; here the client does so.
 *
 *     server  "lux9" version[1] nonce[32]
 *     client  "lux9" version[1] key[32] signature[64] length[1] kind[length]
 *     server  answer[1] length[1] reason[length]         answer 0 is yes
 *
 * The signature is over the server's key, its nonce, the client's key and the kind. So it cannot be replayed: not
 * for another server, which has another key, nor for another connection, which has another nonce.
 */
export const VERSION = 1;
export const NONCE_BYTES = 32;
export const GREETING_BYTES = 5 + NONCE_BYTES;
/** A proof up to the length of its kind. */
export const PROOF_HEAD_BYTES = 5 + 32 + 64 + 1;
export const ANSWER_HEAD_BYTES = 2;
const KIND_BYTES_MAX = 128;
const REASON_BYTES_MAX = 255;
const MAGIC = Buffer.from("lux9");

export function greeting(nonce: Uint8Array): Uint8Array {
  return Buffer.concat([MAGIC, Buffer.of(VERSION), nonce]);
}

/** The version and nonce; undefined for an invalid greeting. */
export function readGreeting(bytes: Uint8Array): { version: number; nonce: Uint8Array } | undefined {
  if (bytes.length !== GREETING_BYTES || !MAGIC.equals(bytes.subarray(0, 4))) return undefined;
  return { version: bytes[4], nonce: bytes.slice(5) };
}

export function proof(identity: Identity, server: Key, nonce: Uint8Array, kind: string): Uint8Array {
  const text = Buffer.from(kind);
  if (text.length > KIND_BYTES_MAX) {
    throw new RangeError(`A kind has ${text.length} bytes; allowed: ${KIND_BYTES_MAX}`);
  }
  const signature = identity.sign(signedBytes(server, nonce, identity.key, text));
  const key = Buffer.from(identity.key, "hex");
  return Buffer.concat([MAGIC, Buffer.of(VERSION), key, signature, Buffer.of(text.length), text]);
}

export interface ProofHead {
  readonly version: number;
  readonly key: Key;
  readonly signature: Uint8Array;
  readonly kindBytes: number;
}

/** Undefined for an invalid proof. The kind follows the head. */
export function readProofHead(bytes: Uint8Array): ProofHead | undefined {
  if (bytes.length !== PROOF_HEAD_BYTES || !MAGIC.equals(bytes.subarray(0, 4))) return undefined;
  const kindBytes = bytes[PROOF_HEAD_BYTES - 1];
  if (kindBytes === 0 || kindBytes > KIND_BYTES_MAX) return undefined;
  const key = Buffer.from(bytes.subarray(5, 37)).toString("hex");
  return { version: bytes[4], key, signature: bytes.slice(37, 101), kindBytes };
}

/** Whether the client holds the key that it names, and signed for this server, nonce and kind. */
export function isProven(server: Key, nonce: Uint8Array, head: ProofHead, kind: Uint8Array): boolean {
  return isSignedBy(head.key, signedBytes(server, nonce, head.key, kind), head.signature);
}

function signedBytes(server: Key, nonce: Uint8Array, client: Key, kind: Uint8Array): Uint8Array {
  const keys = [Buffer.from(server, "hex"), nonce, Buffer.from(client, "hex")];
  return Buffer.concat([Buffer.from("lux9 mesh stream\0"), Buffer.of(VERSION), ...keys, kind]);
}

/** Why a stream is refused: the number on the wire is the place in this list, from 1. */
export const REFUSALS = ["no member", "another version", "no such kind", "too many streams"] as const;
export type Refusal = typeof REFUSALS[number];

export const REFUSAL_ERRNO: Readonly<Record<Refusal, ErrnoName>> = {
  "no member": "EACCES",
  "another version": "EPROTO",
  "no such kind": "EOPNOTSUPP",
  "too many streams": "EAGAIN",
};

export function answer(refusal?: Refusal, reason = ""): Uint8Array {
  const text = Buffer.from(reason).subarray(0, REASON_BYTES_MAX);
  return Buffer.concat([Buffer.of(refusal ? REFUSALS.indexOf(refusal) + 1 : 0, text.length), text]);
}
