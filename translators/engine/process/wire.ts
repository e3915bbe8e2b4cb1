/** Messages between the node and a process that runs guests: `jsonBytes[4] dataBytes[4] json[jsonBytes] data[dataBytes]`. */
import type { FrameFormat } from "../../../lib/io/frame_reader.ts";
import { NineError } from "../../../os/mod.ts";
import type { FromWorker, RunOrder } from "../protocol/messages.ts";

export type ToProcess =
  | RunOrder
  | { kind: "answer"; call: number; value?: unknown; raw?: Uint8Array | undefined }
  | { kind: "refusal"; call: number; errno: number; reason: string }
  | { kind: "stop"; run: number };

/** The process can write no file, so an output that is too long for memory comes in pieces, and the node spools it. */
export type FromProcess = FromWorker | { kind: "output"; run: number; bytes: Uint8Array };

export const PIECE_BYTES_MAX = 256 * 1024;
const HEAD_BYTES = 8;
const encoder = new TextEncoder();
const decoder = new TextDecoder();

/** In the JSON, a bigint is `{"$u64": "…"}`, and bytes are `{"$bytes": [from, to]}` of the data. */
export function encode(message: ToProcess | FromProcess): Uint8Array {
  const parts: Uint8Array[] = [];
  let dataBytes = 0;
  // With a replacer or a reviver, V8 takes several times as long.
  function plain(value: unknown): unknown {
    if (typeof value === "bigint") return { $u64: String(value) };
    if (typeof value !== "object" || value === null) return value;
    if (Array.isArray(value)) return value.map(plain);
    if (value instanceof Uint8Array) {
      parts.push(value);
      return { $bytes: [dataBytes, dataBytes += value.length] };
    }
    const copy: Record<string, unknown> = { ...value };
    for (const key of Object.keys(copy)) copy[key] = plain(copy[key]);
    return copy;
  }
  const json = encoder.encode(JSON.stringify(plain(message)));
  const frame = new Uint8Array(HEAD_BYTES + json.length + dataBytes);
  const head = new DataView(frame.buffer);
  head.setUint32(0, json.length, true);
  head.setUint32(4, dataBytes, true);
  [json, ...parts].reduce((at, part) => (frame.set(part, at), at + part.length), HEAD_BYTES);
  return frame;
}

/** `bounds` is asked for each frame. The bytes of a message are views of its frame. */
export function frameFormat(bounds: () => { jsonBytes: number; dataBytes: number }): FrameFormat<unknown> {
  return {
    headBytes: HEAD_BYTES,
    payloadBytes(head) {
      const jsonBytes = head.getUint32(0, true);
      const dataBytes = head.getUint32(4, true);
      const max = bounds();
      if (jsonBytes <= max.jsonBytes && dataBytes <= max.dataBytes) return jsonBytes + dataBytes;
      throw new NineError(
        "EMSGSIZE",
        `A message has ${jsonBytes} bytes of JSON and ${dataBytes} of data; ` +
          `the limits are ${max.jsonBytes} and ${max.dataBytes}`,
      );
    },
    frame(head, payload) {
      const jsonBytes = head.getUint32(0, true);
      return revived(JSON.parse(decoder.decode(payload.subarray(0, jsonBytes))), payload.subarray(jsonBytes));
    },
  };
}

function revived(value: unknown, data: Uint8Array): unknown {
  if (typeof value !== "object" || value === null) return value;
  const fields = value as Record<string, unknown>;
  if (typeof fields.$u64 === "string") return BigInt.asIntN(65, BigInt(fields.$u64));
  if (Array.isArray(fields.$bytes)) return data.subarray(fields.$bytes[0], fields.$bytes[1]);
  for (const key of Object.keys(fields)) fields[key] = revived(fields[key], data);
  return fields;
}
