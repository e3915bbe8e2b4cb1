import { Buffer } from "node:buffer";

/** One value of DER (X.690): type, length, and up to 65,535 bytes. */
export function tlv(type: number, ...parts: Uint8Array[]): Buffer {
  const value = Buffer.concat(parts);
  const length = value.length;
  const head = length < 0x80
    ? [length]
    : length < 0x100
    ? [0x81, length]
    : [0x82, length >> 8, length & 0xff];
  return Buffer.concat([Buffer.of(type, ...head), value]);
}

export function sequence(...parts: Uint8Array[]): Buffer {
  return tlv(0x30, ...parts);
}

export function bits(bytes: Uint8Array): Buffer {
  return tlv(0x03, Buffer.of(0), bytes);
}

/** A certificate as text (RFC 7468). */
export function certificatePem(der: Buffer): string {
  const lines = der.toString("base64").replace(/.{1,64}/g, "$&\n");
  return `-----BEGIN CERTIFICATE-----\n${lines}-----END CERTIFICATE-----\n`;
}
