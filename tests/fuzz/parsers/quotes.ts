/** A member chooses its attestation key, so it can sign any message. */
import { Buffer } from "node:buffer";
import { createHash, createPrivateKey, createPublicKey, sign } from "node:crypto";
import { checkQuote, PCR_COUNT, quotedPcrs } from "../../../mesh/attestation/tpm/quote.ts";
import { ALG, selection, sized, u16 } from "../../../mesh/attestation/tpm/structures.ts";
import type { Parser } from "./parsers.ts";

/** A fixed key of P-256, so that a seed gives the same inputs in every run. */
const privateKey = createPrivateKey({
  key: Buffer.from(`30310201010420${"01".repeat(32)}a00a06082a8648ce3d030107`, "hex"),
  format: "der",
  type: "sec1",
});
const KEY = createPublicKey(privateKey).export({ type: "spki", format: "der" }).subarray(-64).toString("hex");
const PCRS = Array(PCR_COUNT).fill("00".repeat(32));
const REPORT_HASH = Buffer.alloc(32, 1);
const MESSAGE = Buffer.concat([
  Buffer.from("ff5443478018", "hex"),
  sized(Buffer.from("signer")),
  sized(REPORT_HASH),
  Buffer.alloc(25),
  selection(quotedPcrs(false)),
  sized(createHash("sha256").update(PCRS.join(""), "hex").digest()),
]);

export const QUOTES: Readonly<Record<string, Parser>> = {
  "a TPM's signed quote": { samples: [MESSAGE], run: (message) => check(message, signatureOf(message)) },
  "a TPM's signature": { samples: [signatureOf(MESSAGE)], run: (signature) => check(MESSAGE, signature) },
};

function signatureOf(message: Uint8Array): Uint8Array {
  const rs = sign("sha256", message, { key: privateKey, dsaEncoding: "ieee-p1363" });
  return Buffer.concat([u16(ALG.ecdsa), u16(ALG.sha256), sized(rs.subarray(0, 32)), sized(rs.subarray(32))]);
}

function check(message: Uint8Array, signature: Uint8Array): void {
  checkQuote({ key: KEY, pcrs: PCRS, message: message.toHex(), signature: signature.toHex() }, REPORT_HASH);
}
