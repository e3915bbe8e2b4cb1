import { z } from "zod";
import { type Duplex, NineError } from "../../../9p/mod.ts";
import { readExactly } from "../tls/mod.ts";

/**
 * The frames of a held link: `type[1] length[4] body[length]`, the length little-endian.
 *
 *     Ping   any 8 bytes                Pong   the same
 *     Hint   unused, and ignored        About  where this member and those that it is connected with can be reached, as JSON
 *     Try    addresses, as JSON: can the other end reach this one there?     Reached  those of them where it can
 *     Call   `ID KIND`: the other end is asked to open a stream              Decline  `ID REASON`: it cannot
 */
export enum Held {
  Ping = 1,
  Pong,
  Hint,
  About,
  Try,
  Reached,
  Call,
  Decline,
}

const BYTES_MAX: Readonly<Record<Held, number>> = {
  [Held.Ping]: 8,
  [Held.Pong]: 8,
  [Held.Hint]: 16 * 1024,
  [Held.About]: 64 * 1024,
  [Held.Try]: 8 * 1024,
  [Held.Reached]: 8 * 1024,
  [Held.Call]: 512,
  [Held.Decline]: 512,
};
const HEAD_BYTES = 5;

export interface HeldFrame {
  readonly type: Held;
  readonly body: Uint8Array;
}

export function heldFrame(type: Held, body: Uint8Array): Uint8Array {
  const frame = new Uint8Array(HEAD_BYTES + body.length);
  frame[0] = type;
  new DataView(frame.buffer).setUint32(1, body.length, true);
  frame.set(body, HEAD_BYTES);
  return frame;
}

/** Throws EPROTO for an invalid header, before allocating the body; ECONNRESET at the end of the stream. */
export async function readHeldFrame(from: Duplex): Promise<HeldFrame> {
  const head = await readExactly(from, HEAD_BYTES);
  const type: Held = head[0];
  const length = new DataView(head.buffer).getUint32(1, true);
  const allowed = BYTES_MAX[type];
  if (allowed === undefined || length > allowed) {
    throw new NineError(
      "EPROTO",
      `A frame of type ${type} with ${length} bytes; allowed: ${allowed ?? "no such type"}`,
    );
  }
  return { type, body: await readExactly(from, length) };
}

const addresses = z.array(z.string().max(300)).max(16);

export const TWINS_MAX = 16;

const about = z.object({
  /** The sender's addresses. */
  addresses,
  /** The receiver's host as the sender sees it: behind NAT, the router's. */
  seen: z.string().max(300),
  /** Whether the sender relays. */
  relays: z.boolean(),
  /** The other members that the sender is directly connected with, and their addresses. */
  others: z.record(z.string().regex(/^[0-9a-f]{64}$/), addresses),
  /** A random name for the sender's process. The first mesh release sends neither this nor `twins`. */
  run: z.string().max(64).optional(),
  /** The members of which the sender sees two runs at once. */
  twins: z.array(z.string().max(64)).max(TWINS_MAX).optional(),
  /** The sender runs libp2p. Two such nodes hold no link. */
  libp2p: z.boolean().optional(),
});

export type About = z.infer<typeof about>;

/** Throws EPROTO for an invalid body. Fields of later versions are dropped. */
export function readAbout(bytes: Uint8Array): About {
  return readJson(about, bytes);
}

/** At most 16 addresses; EPROTO for anything else. */
export function readAddresses(bytes: Uint8Array): string[] {
  return readJson(addresses, bytes);
}

function readJson<T>(schema: z.ZodType<T>, bytes: Uint8Array): T {
  try {
    return schema.parse(JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(bytes)));
  } catch {
    throw new NineError("EPROTO", "What a member says of its addresses is not as it should be");
  }
}

const CALL = /^([0-9a-f]{32}) (.{1,400})$/s;

export function writeCall(id: string, text: string): Uint8Array {
  return new TextEncoder().encode(`${id} ${text.slice(0, 200)}`);
}

export function readCall(bytes: Uint8Array): readonly [id: string, text: string] {
  const [, id, text] = CALL.exec(new TextDecoder().decode(bytes)) ?? [];
  if (id === undefined) {
    throw new NineError("EPROTO", "A member asks to be called in a way that is unknown here");
  }
  return [id, text];
}
