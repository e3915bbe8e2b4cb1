import { createHash } from "node:crypto";
import { base32crockford } from "@scure/base";
import { NineError } from "../../os/mod.ts";
import { type Signer, signerOf } from "./key.ts";

/** Crockford's: without I, L, O and U, which look like others (https://www.crockford.com/base32.html). */
const ALPHABET = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
const SECRET_BYTES = 16;
const GROUPS = 7;
/** The digits of a group before its check digit. */
const DIGITS = 4;

/** The recovery key as it stands on paper: `XXXXX-XXXXX-…`, seven groups, each with a check digit, of 16 random bytes. */
export function recoveryText(secret: Uint8Array): string {
  if (secret.length !== SECRET_BYTES) {
    throw new RangeError(`A recovery key has ${SECRET_BYTES} bytes, not ${secret.length}`);
  }
  const digits = base32crockford.encode(new Uint8Array([...secret, checksumOf(secret)]));
  return Array.from({ length: GROUPS }, (_, i) => {
    const group = digits.slice(i * DIGITS, (i + 1) * DIGITS);
    return group + checkDigit(group, i);
  }).join("-");
}

/** The signer for a recovery key, ignoring case, separators and look-alike letters. Throws EINVAL, naming a mistyped group. */
export function recoverySigner(text: string): Signer {
  const typed = text.toUpperCase().replace(/[^0-9A-Z]/g, "").replaceAll("O", "0").replace(/[IL]/g, "1");
  const count = GROUPS * (DIGITS + 1);
  if (typed.length !== count) {
    throw new NineError(
      "EINVAL",
      `A recovery key has ${GROUPS} groups of ${
        DIGITS + 1
      }, which are ${count} characters, and not ${typed.length}`,
    );
  }
  let digits = "";
  for (let i = 0; i < GROUPS; i++) {
    const group = typed.slice(i * (DIGITS + 1), (i + 1) * (DIGITS + 1) - 1);
    if (group.includes("U") || typed[(i + 1) * (DIGITS + 1) - 1] !== checkDigit(group, i)) {
      throw new NineError("EINVAL", `Group ${i + 1} of the recovery key is mistyped: look at it again`);
    }
    digits += group;
  }
  // Zeros fill the last group of eight digits, since the decoder refuses leftover bits.
  const bytes = base32crockford.decode(`${digits}0000`);
  const secret = bytes.slice(0, SECRET_BYTES);
  if (bytes[SECRET_BYTES] !== checksumOf(secret)) {
    throw new NineError("EINVAL", "The recovery key is mistyped: its checksum does not fit");
  }
  return signerOf(new Uint8Array(createHash("sha256").update("lux9 recovery key").update(secret).digest()));
}

/**
 * Detects any changed digit, any swap of neighbours, and a group in the wrong place. It is a polynomial over GF(32): the
 * digits are multiplied by x, x², … modulo x⁵ + x² + 1.
 */
function checkDigit(group: string, place: number): string {
  let sum = place + 1;
  for (const digit of group) sum = double(sum ^ ALPHABET.indexOf(digit));
  return ALPHABET[sum];
}

function double(value: number): number {
  const doubled = value << 1;
  return doubled & 32 ? doubled ^ 0b100101 : doubled;
}

function checksumOf(secret: Uint8Array): number {
  return createHash("sha256").update("lux9 recovery checksum").update(secret).digest()[0];
}
