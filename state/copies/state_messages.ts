import { count, list, object, text } from "./schema.ts";
import { NineError } from "../../os/mod.ts";

/**
 * The messages of a clone or state transfer. Each is `kind[1] …`.
 *
 * - `head`: JSON that describes the state.
 * - `rows`: some rows, packed by `rows_stream.ts` of the store.
 * - `pack`: `pack[4] offset[8] bytes`.
 * - `want`: the sync protocol's request for chunks, from the receiver.
 * - `chunks`: the sync protocol's reply to it.
 * - `end`: no payload.
 * - `from`: `pack[4] offset[8]`, from a clone that has all rows: send packs from there on.
 */
export const STATE = { head: 0, rows: 1, pack: 2, want: 3, chunks: 4, end: 5, from: 6 } as const;

/** A position in the packs, which are sent in order. */
export interface PackPosition {
  readonly pack: number;
  readonly offset: number;
}

export interface Head {
  format: number;
  volume: string;
  /** The tables that follow, with their columns. */
  tables: { name: string; columns: string[] }[];
  /** Totals, for progress reports. */
  files: number;
  bytes: number;
}

const head = object<Head>({
  format: count,
  volume: text(64, 1),
  tables: list(object<Head["tables"][number]>({ name: text(64), columns: list(text(64), 64) }), 64),
  files: count,
  bytes: count,
});

const HEAD_BYTES_MAX = 64 * 1024;
const PACK_AT = 13;

export function stateMessage(kind: number, payload: Uint8Array = new Uint8Array()): Uint8Array {
  const message = new Uint8Array(1 + payload.byteLength);
  message[0] = kind;
  message.set(payload, 1);
  return message;
}

export function packHead(value: Head): Uint8Array {
  return stateMessage(STATE.head, new TextEncoder().encode(JSON.stringify(value)));
}

/** Throws EINVAL for an invalid head. */
export function parseHead(message: Uint8Array): Head {
  try {
    if (message[0] !== STATE.head || message.byteLength > HEAD_BYTES_MAX) throw new Error("none came");
    return head(JSON.parse(new TextDecoder().decode(message.subarray(1))), "head");
  } catch (thrown) {
    throw new NineError(
      "EINVAL",
      `A copy's state must begin with its description: ${(thrown as Error).message}`,
    );
  }
}

/** Allocates a pack message. `bytes` is the view to fill with the pack's data. */
export function newPackMessage(
  { pack, offset }: PackPosition,
  length: number,
  kind: number = STATE.pack,
): { message: Uint8Array; bytes: Uint8Array } {
  const message = new Uint8Array(PACK_AT + length);
  const view = new DataView(message.buffer);
  message[0] = kind;
  view.setUint32(1, pack, true);
  view.setFloat64(5, offset, true);
  return { message, bytes: message.subarray(PACK_AT) };
}

/** Throws EINVAL for a truncated message. */
export function parsePack(message: Uint8Array): PackPosition & { readonly bytes: Uint8Array } {
  if (message.byteLength < PACK_AT) throw new NineError("EINVAL", "A piece of a pack ends before it begins");
  const view = new DataView(message.buffer, message.byteOffset, message.byteLength);
  return {
    pack: view.getUint32(1, true),
    offset: view.getFloat64(5, true),
    bytes: message.subarray(PACK_AT),
  };
}

/** The message that a clone sends once it has all rows. */
export function packFrom(position: PackPosition): Uint8Array {
  return newPackMessage(position, 0, STATE.from).message;
}

/** Throws EINVAL for any other message. */
export function parseFrom(message: Uint8Array): PackPosition {
  const { pack, offset } = parsePack(message);
  const isPlace = Number.isSafeInteger(offset) && offset >= 0;
  if (message[0] !== STATE.from || message.byteLength !== PACK_AT || !isPlace) {
    throw new NineError("EINVAL", "A new copy may only send the position from which it lacks contents");
  }
  return { pack, offset };
}
