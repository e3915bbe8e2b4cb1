import { NineError } from "../../os/mod.ts";
import { segmentName } from "./segment.ts";

/** A range of records that were durable and are now corrupt. */
export interface LogDamage {
  readonly segment: number;
  /** The offset of the bad bytes in the segment, and their length up to the next good record. */
  readonly offset: number;
  readonly bytes: number;
  /** The numbers of the records that are lost, both included. */
  readonly first: number;
  readonly last: number;
  /** A single flipped bit was repaired, so nothing is lost. */
  readonly isMended?: boolean;
  /** If only one record is damaged: its type and payload as read, partly wrong. */
  readonly found?: { readonly type: number; readonly payload: Uint8Array };
}

export function damageError(folder: string, { segment, offset, bytes, first, last }: LogDamage): NineError {
  return new NineError(
    "EIO",
    `${folder}/${
      segmentName(segment)
    } is damaged: ${bytes} bytes at ${offset} are not the ones that were written, so ` +
      `records ${first} to ${last} are lost`,
  );
}
