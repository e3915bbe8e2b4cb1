import { z } from "zod";
import type { Duplex } from "../../../9p/mod.ts";
import { concatenate } from "../../../lib/concatenate.ts";
import { pause } from "../../../lib/async/pause.ts";
import { FrameStream } from "../../../mesh/network/frame_stream.ts";
import { NineError } from "../../../os/mod.ts";
import { LOCK_MODES, OBJECT_BYTES_MAX } from "./vault_store.ts";

const name = z.string().max(64);

/** A call of `VaultStore`. The data of `put` is the message's. */
export const REQUEST = z.discriminatedUnion("do", [
  z.object({ do: z.enum(["folders", "drop"]) }),
  z.object({ do: z.literal("lock"), name, mode: z.enum(LOCK_MODES) }),
  z.object({ do: z.enum(["heads", "get", "put", "remove"]), name }),
  // With `withSizes`, each name of the reply is NAME:BYTES.
  z.object({ do: z.literal("list"), name, withSizes: z.boolean().optional() }),
]);
export type Request = z.infer<typeof REQUEST>;

/** The data is an object, or names separated by spaces. */
export const REPLY = z.object({
  isMissing: z.boolean().optional(),
  failed: z.object({ errno: z.int().min(1).max(255), reason: z.string().max(1000) }).optional(),
});

/** A message is any number of `data` frames, and then one `json` frame. */
const KIND = { data: 1, json: 2, alive: 3 } as const;
/** Small enough for a slow link to take one within FrameStream's limit. */
const PART_BYTES = 128 * 1024;
const ALIVE_MS = 15_000;
/** After this many intervals without a byte the other side is gone, and its lock must be freed. */
const SILENT_MAX = 4;

/** Messages on a stream of the kind `vault`. */
export class Channel {
  /** When a part of a message was last sent or received. Keep-alives do not count, as they go on while a disk hangs. */
  movedMs = 0;
  readonly #frames: FrameStream;
  readonly #timer: ReturnType<typeof setInterval>;
  #message = Promise.withResolvers<{ json: Uint8Array; data: Uint8Array }>();
  #isAnswered = false;

  /** `bytesPerSecond` limits the data that this side sends. */
  constructor(duplex: Duplex, readonly bytesPerSecond: () => number | undefined) {
    const frames = this.#frames = new FrameStream(duplex, PART_BYTES);
    let read = 0;
    let silent = 0;
    this.#timer = setInterval(() => {
      silent = frames.bytesRead === read ? silent + 1 : 0;
      read = frames.bytesRead;
      if (silent >= SILENT_MAX) this.close();
      else frames.send(KIND.alive, new Uint8Array()).catch(() => {});
    }, ALIVE_MS);
    this.#read().catch((thrown) => thrown).then((thrown) => {
      this.close();
      const failure = thrown ?? new NineError("ECONNRESET", "The connection has ended");
      if (this.#isAnswered) this.#message = Promise.withResolvers();
      // The next `receive` throws the failure, if there is one.
      this.#message.promise.catch(() => {});
      this.#message.reject(failure);
    });
  }

  async send(json: object, data: Uint8Array = new Uint8Array()): Promise<void> {
    for (let at = 0; at < data.length; at += PART_BYTES) {
      const part = data.subarray(at, at + PART_BYTES);
      const rate = this.bytesPerSecond();
      await Promise.all([this.#frames.send(KIND.data, part), rate && pause(part.length / rate * 1000)]);
      this.movedMs = performance.now();
    }
    await this.#frames.send(KIND.json, new TextEncoder().encode(JSON.stringify(json)));
  }

  /** Throws EPROTO for a message that the schema refuses, and ECONNRESET at the end of the stream. */
  async receive<T>(schema: z.ZodType<T>): Promise<{ message: T; data: Uint8Array }> {
    const taken = this.#message;
    const { json, data } = await taken.promise;
    if (this.#message === taken) this.#message = Promise.withResolvers();
    this.#isAnswered = false;
    try {
      return { message: schema.parse(JSON.parse(new TextDecoder().decode(json))), data };
    } catch {
      throw new NineError("EPROTO", "The other node sent a message that this version does not know");
    }
  }

  close(): void {
    clearInterval(this.#timer);
    this.#frames.close();
  }

  /** Reads all the time, so that keep-alives count while this side works. */
  async #read(): Promise<void> {
    let parts = [] as Uint8Array[];
    let bytes = 0;
    for await (const { kind, payload } of this.#frames) {
      if (kind === KIND.alive) continue;
      this.movedMs = performance.now();
      if (this.#isAnswered) throw new NineError("EPROTO", "The other node sent a message out of turn");
      if (kind === KIND.json) {
        this.#isAnswered = true;
        this.#message.resolve({ json: payload.slice(), data: concatenate(parts) });
        parts = [];
        bytes = 0;
      } else if (payload.length === 0 || (bytes += payload.length) > OBJECT_BYTES_MAX) {
        throw new NineError("EPROTO", `A part is empty, or a message has over ${OBJECT_BYTES_MAX} bytes`);
      } else parts.push(payload.slice());
    }
  }
}
