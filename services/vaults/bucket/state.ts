import { createHash } from "node:crypto";
import { HEAD, type State, unpackState } from "../store/mod.ts";
import type { S3 } from "./s3.ts";

/** Every serial below ten billion starts with these digits, and no other key of a volume does. */
const SERIAL_START = "00";
const HEAD_READS_MAX = 16;

export interface Found {
  /** Undefined if both copies are missing or damaged. */
  readonly state?: State;
  /** Of the object `state`; undefined if that is missing. */
  readonly etag?: string;
  /** The object `state` is unusable, and something else is left of it. */
  readonly isDamaged: boolean;
  /** The head files that came with a copy of a folder vault. */
  readonly headFiles?: readonly string[];
}

export async function readState(s3: S3, folder: string, signal: AbortSignal): Promise<Found> {
  const main = await s3.get(`${folder}/state`, signal);
  const state = main && unpackState(main.bytes);
  if (state) return { state, etag: main.etag, isDamaged: false };
  const spare = await s3.get(`${folder}/spare`, signal);
  const kept = spare && unpackState(spare.bytes);
  return {
    state: kept && { ...kept, untilMs: 0, trash: undefined },
    etag: main?.etag,
    isDamaged: (main ?? spare) !== undefined,
  };
}

/** A vault that was uploaded from a disk has its head in files. The newest intact one counts, unless the state is newer. */
export async function withHeadFiles(
  s3: S3,
  folder: string,
  found: Found,
  signal: AbortSignal,
): Promise<Found> {
  const listed = await s3.list(`${folder}/${SERIAL_START}`, signal);
  const headFiles = listed.map((rest) => SERIAL_START + rest).filter((file) => HEAD.test(file)).sort()
    .reverse();
  let isDamaged = false;
  for (const file of headFiles.slice(0, HEAD_READS_MAX)) {
    const [, serial, checksum] = HEAD.exec(file)!;
    if (serial <= (found.state?.name ?? "")) break;
    const head = (await s3.get(`${folder}/${file}`, signal))?.bytes;
    if (head && createHash("sha256").update(head).digest("hex").startsWith(checksum)) {
      // The trash belongs to the older head, and may list objects that this one uses.
      const state = {
        nonce: "",
        writer: "",
        untilMs: 0,
        ...found.state,
        name: `${serial}-${checksum}`,
        head,
        trash: undefined,
      };
      return { state, etag: found.etag, isDamaged, headFiles };
    }
    isDamaged = true;
  }
  return { ...found, isDamaged: found.isDamaged || isDamaged, headFiles };
}
