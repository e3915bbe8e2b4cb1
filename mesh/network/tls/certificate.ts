import { Buffer } from "node:buffer";
import { bits, certificatePem, sequence, tlv } from "../../../lib/signing/mod.ts";

/** The one name that all certificates are for: a member is known by its key. No authority can sign for `.invalid` (RFC 2606). */
export const SERVER_NAME = "member.lux9.invalid";

/**
 * A self-signed X.509 certificate (RFC 5280) of an Ed25519 key, `CN=<key>`.
 *
 * A client makes the trust anchor from the key that it expects, with an empty signature: a verifier uses only an anchor's
 * name and key. So no certificates have to be distributed. The dates never expire, because membership decides who is
 * trusted.
 */
export function certificate(key: string, sign: (bytes: Uint8Array) => Uint8Array = noSignature): string {
  const name = sequence(tlv(0x31, sequence(COMMON_NAME, tlv(0x0c, Buffer.from(key)))));
  const body = sequence(
    tlv(0xa0, tlv(0x02, Buffer.of(2))),
    tlv(0x02, Buffer.of(1)),
    ED25519,
    name,
    sequence(tlv(0x17, Buffer.from("700101000000Z")), tlv(0x18, Buffer.from("99991231235959Z"))),
    name,
    sequence(ED25519, bits(Buffer.from(key, "hex"))),
    tlv(0xa3, sequence(sequence(ALT_NAME, tlv(0x04, sequence(tlv(0x82, Buffer.from(SERVER_NAME))))))),
  );
  return certificatePem(sequence(body, ED25519, bits(sign(body))));
}

const noSignature = () => new Uint8Array(64);

/** id-Ed25519 (RFC 8410), id-at-commonName, id-ce-subjectAltName. */
const ED25519 = sequence(Buffer.from("06032b6570", "hex"));
const COMMON_NAME = Buffer.from("0603550403", "hex");
const ALT_NAME = Buffer.from("0603551d11", "hex");
