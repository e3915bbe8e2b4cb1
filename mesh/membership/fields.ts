import { Buffer } from "node:buffer";
import { decode, encode } from "cborg";
import { z } from "zod";
import { NineError, reasonOf } from "../../os/mod.ts";

const HEX = /^(?:[0-9a-f]{2})*$/;

/** Bytes; of one length, if one is given. */
export function bytes(count?: number): z.ZodType<Uint8Array, Uint8Array> {
  return z.custom<Uint8Array>(
    (value) => value instanceof Uint8Array && (count === undefined || value.length === count),
    count === undefined ? "must be bytes" : `must have ${count} bytes`,
  );
}

/** Bytes of a fixed length on the wire, and hexadecimal text here. */
export function hex(count: number): z.ZodCodec<z.ZodType<Uint8Array, Uint8Array>, z.ZodString> {
  return z.codec(bytes(count), z.string().length(count * 2).regex(HEX), {
    decode: (bytes) => bytes.toHex(),
    encode: (text) => Uint8Array.fromHex(text),
  });
}

export const KEY = hex(32);
export const OPERATION_ID = hex(32);
export const SIGNATURE = bytes(64);
/** The name of a mesh, node or volume. It is used as a file name too. */
export const NAME = z.string().regex(/^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/);
/** Seconds since 1970. */
export const TIME = z.int().min(0).max(2 ** 40);

export const TPM_PIN = z.object({
  key: hex(64),
  pcrs: z.array(hex(32)).max(24).readonly(),
  servers: z.array(hex(32)).max(1000).readonly().optional(),
});

/** Throws EINVAL unless `NAME` allows it. */
export function checkName(name: string, of: "mesh" | "node"): void {
  if (NAME.safeParse(name).success) return;
  const rule = "up to 64 letters, digits, dots, underscores and dashes, a letter or digit first";
  throw new NineError("EINVAL", `${JSON.stringify(name)} is no name for a ${of}: it must be ${rule}`);
}

/** Canonical CBOR (RFC 8949), with the shortest forms and sorted keys: equal values have equal bytes. */
export function pack(value: unknown): Uint8Array {
  return encode(value, { ignoreUndefinedProperties: true });
}

/** Decodes a value and checks it by the schema. Throws EPROTO for any bytes that `pack` would not have written. */
export function unpack<T extends z.ZodType>(schema: T, bytes: Uint8Array, what: string): z.output<T> {
  let value: unknown;
  try {
    value = decode(bytes, {
      strict: true,
      allowIndefinite: false,
      allowUndefined: false,
      allowBigInt: false,
    });
    if (Buffer.compare(encode(value), bytes) !== 0) {
      throw new Error("it could be shorter, or its keys are not in order");
    }
  } catch (thrown) {
    throw new NineError("EPROTO", `${what} cannot be read: ${reasonOf(thrown)}`);
  }
  return check(schema, value, what);
}

/** Throws EPROTO, and names what is wrong. */
export function check<T extends z.ZodType>(schema: T, value: unknown, what: string): z.output<T> {
  const { success, data, error } = z.safeDecode(schema, value as z.input<T>);
  if (success) return data;
  const [{ path, message }] = error.issues;
  throw new NineError("EPROTO", `${what} is malformed at ${path.join(".") || "its top"}: ${message}`);
}
