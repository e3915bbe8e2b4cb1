import { bech32 } from "@scure/base";
import { generateX25519Identity, identityToRecipient } from "age-encryption";
import { NineError } from "../../../os/mod.ts";
import { montgomeryOf, scalarOf } from "../../../lib/signing/mod.ts";

const PREFIX = "AGE-SECRET-KEY-";
/** The characters of an X25519 identity after its prefix and the separator. */
const DIGITS = 58;

/** A paper key is an identity of age, so `age -d` opens a vault's head with it. */
export function newPaperKey(): Promise<string> {
  return generateX25519Identity();
}

/** The half of a paper key that encrypts. It must stay unknown to the vault, which could otherwise make up a volume. */
export function paperRecipient(paperKey: string): Promise<string> {
  return identityToRecipient(paperKey);
}

/** The paper key in a typed line or a file of age-keygen, ignoring case and spaces. Throws EINVAL if it is mistyped. */
export function paperKeyIn(text: string): string {
  const typed = text.replace(/^\s*#.*$/gm, "").replace(/\s/g, "").toUpperCase();
  if (!typed.startsWith(`${PREFIX}1`)) {
    throw new NineError("EINVAL", `A paper key begins with ${PREFIX}1, as lux9 vault add printed it`);
  }
  // Bech32 has no O, I and 1, so these can only be misreadings.
  const digits = typed.slice(PREFIX.length + 1).replaceAll("O", "0").replace(/[I1]/g, "L");
  if (digits.length !== DIGITS) {
    throw new NineError(
      "EINVAL",
      `A paper key has ${DIGITS} characters after ${PREFIX}1, not ${digits.length}`,
    );
  }
  const key = `${PREFIX}1${digits}`;
  if (!bech32.decodeUnsafe(key)) {
    throw new NineError("EINVAL", "The paper key is mistyped: its checksum does not fit");
  }
  return key;
}

/** The age recipient of a node's Ed25519 key, given in hexadecimal. The conversion is the one of age for SSH keys. */
export function recipientOf(key: string): string {
  return bech32.encodeFromBytes("age", montgomeryOf(Uint8Array.fromHex(key)));
}

/** The age identity of a node's Ed25519 secret. */
export function identityOf(secret: Uint8Array): string {
  return bech32.encodeFromBytes(PREFIX.toLowerCase(), scalarOf(secret)).toUpperCase();
}
