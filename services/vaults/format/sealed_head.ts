import { createHash } from "node:crypto";
import { Decrypter, Encrypter } from "age-encryption";
import { NineError } from "../../../os/mod.ts";
import { signingKey, verifySignature } from "../../../lib/signing/mod.ts";
import { FORMAT, type Head, HEAD_SCHEMA, RECIPIENTS_MAX } from "../head/mod.ts";
import { recipientOf } from "./keys.ts";
import { paddedLength } from "./seal.ts";

export interface Opened {
  readonly head: Head;
  /** The key that signed it. */
  readonly by: string;
}

/** An age file for the paper key and the readers. Its text is `SIGNER SIGNATURE`, a line of JSON, and spaces as padding. */
export async function sealHead(head: Head, secret: Uint8Array): Promise<Uint8Array> {
  const json = JSON.stringify(HEAD_SCHEMA.parse(head));
  const { publicKey, sign } = signingKey(secret);
  const text = `${publicKey.toHex()} ${sign(statementOf(json)).toHex()}\n${json}\n`;
  const bytes = new TextEncoder().encode(text);
  const padded = new Uint8Array(paddedLength(bytes.length)).fill(0x20);
  padded.set(bytes);
  const encrypter = new Encrypter();
  for (const recipient of [head.paper, ...head.readers.map(recipientOf)]) encrypter.addRecipient(recipient);
  return await encrypter.encrypt(padded);
}

/** Undefined if none of the identities opens it, or it is not signed. Throws EPROTO for a later format. */
export async function openHead(
  sealed: Uint8Array,
  identities: readonly string[],
): Promise<Opened | undefined> {
  if (new TextDecoder().decode(sealed).split("\n-> ", RECIPIENTS_MAX + 3).length > RECIPIENTS_MAX + 2) return;
  const decrypter = new Decrypter();
  for (const identity of identities) decrypter.addIdentity(identity);
  const text = await decrypter.decrypt(sealed, "text").catch(() => "");
  const [, by, signature, json] = /^([0-9a-f]{64}) ([0-9a-f]{128})\n([^\n]*)\n/.exec(text) ?? [];
  if (!json || !verifySignature(Uint8Array.fromHex(by), statementOf(json), Uint8Array.fromHex(signature))) {
    return;
  }
  const value = await Promise.try(() => JSON.parse(json)).catch(() => undefined);
  if (typeof value?.format === "number" && value.format > FORMAT) {
    throw new NineError(
      "EPROTO",
      `The vault has format ${value.format}, and this program reads ${FORMAT}: upgrade lux9`,
    );
  }
  const head = HEAD_SCHEMA.safeParse(value).data;
  return head && { head, by };
}

/** Part of a head's name. It tells damage from a head that is meant for other nodes, and proves nothing. */
export function checksumOf(sealed: Uint8Array): string {
  return createHash("sha256").update(sealed).digest("hex").slice(0, 32);
}

/** The prefix separates these signatures from the others that a node's key makes. */
function statementOf(json: string): Uint8Array {
  return new TextEncoder().encode(`lux9 vault head ${createHash("sha256").update(json).digest("hex")}`);
}
