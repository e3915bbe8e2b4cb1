import { Buffer } from "node:buffer";
import { z } from "zod";
import { NineError } from "../../../../os/mod.ts";
import { isSignedBy, type Signer } from "../../../membership/mod.ts";
import type { LinkState } from "../../overlay/mod.ts";
import { tcpAddresses } from "../address_book.ts";
import { isIPv6, isPublic } from "../own_addresses.ts";

/** A presence record is `key[32] signature[64] body`. The body is JSON, and is signed after `lux9 presence MESH `. */
const KEY_BYTES = 32;
const HEAD_BYTES = KEY_BYTES + 64;
export const RECORD_BYTES_MAX = 96 * 1024;

/** The longest lists in a record. */
export const RECORD_MAX = { addresses: 16, links: 1024, through: 8, twins: 16 } as const;

const key = z.string().regex(/^[0-9a-f]{64}$/);
const addresses = z.array(z.string().max(300)).max(RECORD_MAX.addresses);

const body = z.object({
  /** Grows with each record of the node. It begins at the clock's ms, so it usually grows across restarts too. */
  sequence: z.int().positive(),
  /** A random name of the node's process. */
  run: z.string().max(64),
  /** The run of another record with this key, which the node has seen and replaces. */
  replaces: z.string().max(64).optional(),
  /** Where the node can be dialled, best first. */
  addresses,
  /** The members that it has a libp2p connection with. */
  links: z.array(key).max(RECORD_MAX.links),
  /** Whether it relays. */
  relays: z.boolean(),
  /** The relays through which it can be reached. */
  through: z.array(key).max(RECORD_MAX.through),
  /** The keys that it sees two processes use. */
  twins: z.array(key).max(RECORD_MAX.twins),
  /** Its version and abilities, which the network does not read. */
  about: z.unknown().optional(),
});

export type RecordBody = z.infer<typeof body>;

/** A node's signed statement of its addresses and links. */
export interface PresenceRecord extends LinkState, Omit<RecordBody, "links" | "sequence"> {
  readonly bytes: Uint8Array;
}

export function signRecord(signer: Signer, mesh: string, fields: RecordBody): PresenceRecord {
  const text = Buffer.from(JSON.stringify(fields));
  const signature = signer.sign(statement(mesh, text));
  return readRecord(new Uint8Array(Buffer.concat([Uint8Array.fromHex(signer.key), signature, text])));
}

/** Throws EPROTO for a malformed record. The signature is not checked. Fields of later versions stay in `bytes` only. */
export function readRecord(bytes: Uint8Array): PresenceRecord {
  try {
    if (bytes.length > RECORD_BYTES_MAX) throw new RangeError();
    const text = new TextDecoder("utf-8", { fatal: true }).decode(bytes.subarray(HEAD_BYTES));
    const fields = body.parse(JSON.parse(text));
    const isOpenRelay = fields.relays && isDialableByAll(fields.addresses);
    return { ...fields, key: bytes.subarray(0, KEY_BYTES).toHex(), isOpenRelay, bytes };
  } catch {
    throw new NineError("EPROTO", `A presence record of ${bytes.length} bytes is malformed`);
  }
}

export function isSigned({ key, bytes }: PresenceRecord, mesh: string): boolean {
  return isSignedBy(key, statement(mesh, bytes.subarray(HEAD_BYTES)), bytes.subarray(KEY_BYTES, HEAD_BYTES));
}

/** Whether one of these is a public IPv4 address, or a host name. */
export function isDialableByAll(texts: readonly string[]): boolean {
  return tcpAddresses(texts).some(({ host }) => !isIPv6(host) && (isPublic(host) || /[a-z]/i.test(host)));
}

function statement(mesh: string, text: Uint8Array): Uint8Array {
  return Buffer.concat([Buffer.from(`lux9 presence ${mesh} `), text]);
}
