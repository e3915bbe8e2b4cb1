import { Buffer } from "node:buffer";
import { Exit } from "../../base/exit.ts";

export const MASTER_KEY_BYTES = 32;

/** The master key in eight groups of eight hexadecimal digits. This text is also the password of gocryptfs. */
export function recoveryKeyText(master: Uint8Array): string {
  return Buffer.from(master).toString("hex").match(/.{8}/g)!.join("-");
}

/** Ignores case, dashes and blanks. */
export function parseRecoveryKey(text: string): Uint8Array {
  const digits = text.replace(/[\s-]/g, "");
  if (!/^[0-9a-f]{64}$/i.test(digits)) {
    throw new Exit(
      "failed",
      `A recovery key has 64 of the digits 0-9 and a-f; this one has ${digits.length} characters${
        /[^0-9a-f]/i.test(digits) ? ", and others among them" : ""
      }`,
    );
  }
  return Buffer.from(digits, "hex");
}
