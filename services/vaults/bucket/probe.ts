import { ignoreErrno } from "../../../os/mod.ts";
import type { Condition, S3 } from "./s3.ts";
import { deleteVersions } from "./versions.ts";

const PROBE = "lux9-probe-";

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
  const key = PROBE + crypto.randomUUID();
  /** Returns the ETag if the write took effect. Only reading tells, as a reply may be lost. */
  async function write(byte: number, condition?: Condition): Promise<string | undefined> {
    await ignoreErrno(["EOPNOTSUPP"], s3.put(key, Uint8Array.of(byte), signal, condition));
    const found = await s3.get(key, signal);
    return found?.bytes[0] === byte ? found.etag : undefined;
  }
  const first = await write(1, { "if-none-match": "*" });
  // If a plain write fails too, the condition was not the cause, and the user needs to see the error.
  if (!first) await s3.put(key, Uint8Array.of(0), signal);
  const works = !!first && !await write(2, { "if-none-match": "*" }) &&
    !!await write(3, { "if-match": first }) &&
    !await write(4, { "if-match": first });
  await s3.delete(key, signal);
  return works;
}

/** Deletes the hidden versions that probes have left. Returns the provider's error if it keeps them. */
export function deleteProbes(s3: S3, signal: AbortSignal): Promise<string | undefined> {
  return deleteVersions(
    s3,
    PROBE,
    (all) => all.filter(({ isLatest, isMarker }) => isMarker || !isLatest),
    signal,
  );
}

/** Whether an object that is written through one endpoint can be read through the other. */
export async function isSameBucket(writer: S3, reader: S3, signal: AbortSignal): Promise<boolean> {
  const key = PROBE + crypto.randomUUID();
  await writer.put(key, Uint8Array.of(1), signal);
  try {
    return await reader.get(key, signal) !== undefined;
  } finally {
    await writer.delete(key, signal);
  }
}
