import { unless } from "../../../os/mod.ts";
import type { Condition, S3 } from "./s3.ts";

/**
 * Whether the provider has conditional writes, with ETags in their standard form or else without quotes. Records the form that
 * works in the settings. Throws if the keys cannot write, read or delete.
 */
export async function hasConditionalWrites(s3: S3, signal: AbortSignal): Promise<boolean> {
  for (const hasBareEtags of [undefined, true]) {
    s3.settings.hasBareEtags = hasBareEtags;
    if (await obeysConditions(s3, signal)) return true;
  }
  s3.settings.hasBareEtags = undefined;
  return false;
}

/** Tries both conditions, as some providers ignore them in silence. */
async function obeysConditions(s3: S3, signal: AbortSignal): Promise<boolean> {
  const key = `lux9-probe-${crypto.randomUUID()}`;
  /** Returns the ETag if the write took effect. Only reading tells, as a reply may be lost. */
  async function write(byte: number, condition?: Condition): Promise<string | undefined> {
    await unless(["EOPNOTSUPP"], s3.put(key, Uint8Array.of(byte), signal, condition));
    const found = await s3.get(key, signal);
    return found?.bytes[0] === byte ? found.etag : undefined;
  }
  const first = await write(1, { "if-none-match": "*" });
  const works = !!first && !await write(2, { "if-none-match": "*" }) &&
    !!await write(3, { "if-match": first }) &&
    !await write(4, { "if-match": first });
  await s3.delete(key, signal);
  return works;
}
