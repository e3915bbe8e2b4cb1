import type { ContentsChoice } from "../copies/mod.ts";
import { Clone, type Cloned, type ReadChunks } from "./clone.ts";
import { NineError } from "../../os/mod.ts";

/** The state that a replica once sent to a clone, as it was stored. */
export interface StoredState {
  /** The head, and then all rows. */
  readonly messages: AsyncIterable<Uint8Array>;
  readonly chunks: ReadChunks;
}

/**
 * Creates a replica in `folder` from a stored state. No other replica takes part, so the new one admits the `keys` itself,
 * and its own unless it `isReader`. Other replicas accept its records once one of them has admitted its key too.
 */
export async function restoreClone(
  folder: string,
  { messages, chunks }: StoredState,
  { keys, isReader, contents, replayedRecords }: {
    readonly replayedRecords?: number;
    readonly contents: ContentsChoice;
    readonly keys: readonly Uint8Array[];
    readonly isReader: boolean;
  },
): Promise<Cloned> {
  using clone = new Clone(folder, contents);
  clone.admitted = isReader ? keys : [...keys, Uint8Array.fromHex(clone.key)];
  clone.replayedRecords = replayedRecords;
  for await (const message of messages) clone.take(message);
  if (!clone.hasAllRows) throw new NineError("EINVAL", "The stored state ends before its last row");
  if (contents === "whole") await clone.fill(chunks);
  return await clone.finish();
}
