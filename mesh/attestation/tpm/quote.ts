import { Buffer } from "node:buffer";
import { createHash, createPublicKey, type KeyObject, verify } from "node:crypto";
import { concatenate } from "../../../lib/concatenate.ts";
import { NineError } from "../../../os/mod.ts";
import { ALG, Reader, selection } from "./structures.ts";

/** PCR 0 to 9 are quoted: firmware, boot loader, Secure Boot, kernel, command line and initramfs. */
export const PCR_COUNT = 10;
/** The first process of an image extends this one. No firmware uses it, and only a reboot resets it. */
export const PROGRAMS_PCR = 15;

/** Bit N is PCR N. `PROGRAMS_PCR` is quoted on request, since a stored pin may not cover it. */
export function quotedPcrs(hasPrograms: boolean): number {
  return (1 << PCR_COUNT) - 1 | (hasPrograms ? 1 << PROGRAMS_PCR : 0);
}

/** TPM_GENERATED_VALUE and TPM_ST_ATTEST_QUOTE. A restricted key signs no outside data that begins so. */
const QUOTE_MAGIC = "ff5443478018";
/** TPMS_CLOCK_INFO and the firmware's version. */
const CLOCK_AND_FIRMWARE_BYTES = 17 + 8;
/** The SubjectPublicKeyInfo of an uncompressed point of P-256, up to its coordinates. */
const SPKI_PREFIX = "3059301306072a8648ce3d020106082a8648ce3d03010703420004";

/** All bytes are hexadecimal text. */
export interface Quote {
  /** The attestation key: x and y of a point of P-256. */
  readonly key: string;
  /** The values of the quoted PCRs in the SHA-256 bank: 0 to 9, and then perhaps `PROGRAMS_PCR`. */
  readonly pcrs: readonly string[];
  /** A TPMS_ATTEST. */
  readonly message: string;
  /** A TPMT_SIGNATURE. */
  readonly signature: string;
}

/** Throws EPROTO unless the quote's key has signed `data` and the PCR values. The caller decides whether it trusts that key. */
export function checkQuote({ key, pcrs, message, signature }: Quote, data: Uint8Array): void {
  const signed = Uint8Array.fromHex(message);
  if (!isSigned(key, signed, new Reader(Uint8Array.fromHex(signature)))) {
    throw refusal("has a wrong signature");
  }
  const fields = new Reader(signed);
  if (fields.take(6).toHex() !== QUOTE_MAGIC) throw refusal("was not made by TPM2_Quote");
  const _signer = fields.sized();
  const extraData = fields.sized();
  if (extraData.toHex() !== data.toHex()) {
    throw refusal("is of another report: it was replayed, or the report was altered");
  }
  fields.take(CLOCK_AND_FIRMWARE_BYTES);
  const wanted = selection(quotedPcrs(pcrs.length > PCR_COUNT));
  if (fields.take(wanted.length).toHex() !== wanted.toHex()) {
    throw refusal("covers other PCRs than came with it");
  }
  const digest = createHash("sha256").update(Uint8Array.fromHex(pcrs.join(""))).digest("hex");
  if (fields.sized().toHex() !== digest) throw refusal("does not match the PCR values that came with it");
}

/** An attestation key as tpm2_checkquote and OpenSSL read it. */
export function publicKeyPem(key: string): string {
  return String(publicKey(key).export({ type: "spki", format: "pem" }));
}

function isSigned(key: string, message: Uint8Array, signature: Reader): boolean {
  if (signature.number(2) !== ALG.ecdsa || signature.number(2) !== ALG.sha256) return false;
  const rs = concatenate([signature.coordinate(), signature.coordinate()]);
  try {
    return verify("sha256", message, { key: publicKey(key), dsaEncoding: "ieee-p1363" }, rs);
  } catch {
    // The key is no point of the curve, or the signature is out of range.
    return false;
  }
}

function publicKey(key: string): KeyObject {
  return createPublicKey({ key: Buffer.from(SPKI_PREFIX + key, "hex"), format: "der", type: "spki" });
}

function refusal(problem: string): NineError {
  return new NineError("EPROTO", `The quote ${problem}`);
}
