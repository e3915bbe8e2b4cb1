import { Buffer } from "node:buffer";
import { z } from "zod";
import type { Block } from "../dag/mod.ts";
import { COUNT, HASH, HEADER, SUPPORT, VOTE } from "./fields.ts";

export const FILE_BYTES_MAX = 64 * 1024;
const DAY_MS = 86_400_000;
/** So many fit into a block that is nearly full. */
const SUPPORTS_MAX = 512;

const PATH = z.string().max(1024).refine(
  (path) =>
    path !== ".rpc" &&
    path.split("/").every((name) => !/^\.{0,2}$|\0/.test(name) && Buffer.byteLength(name) < 256),
  "must be names of 1 to 255 bytes with slashes between them",
);
const LEASE = z.string().regex(/^(?:lock|once)\/\P{Cc}{1,200}$/u, "must have 1 to 200 printable characters");
const DATA = z.base64().max(Math.ceil(FILE_BYTES_MAX / 3) * 4);
const MODE = COUNT.max(0o7777);
/** The stamp of the file that the writer saw; null for no file. */
const BASE = HASH.nullable();

function row<K extends string, S extends z.ZodRawShape>(kind: K, shape: S) {
  return z.object({ kind: z.literal(kind), id: HASH, ...shape });
}

/** The changes that a block can hold. `id` is a random name that the author gives to each change. */
export const CHANGE = z.compile(z.discriminatedUnion("kind", [
  // Where `base` does not hold, the text is kept beside the file. Where a condition does not hold, nothing happens.
  row("write", {
    path: PATH,
    data: DATA,
    mode: MODE,
    time: COUNT,
    base: BASE.optional(),
    ifVersion: COUNT.optional(),
    ifHeld: z.object({ name: LEASE, fence: COUNT }).optional(),
  }),
  row("mkdir", { path: PATH, mode: MODE, time: COUNT }),
  row("setattr", { path: PATH, mode: MODE.optional(), time: COUNT.optional() }),
  row("remove", { path: PATH, base: HASH }),
  row("rename", { path: PATH, base: HASH, target: PATH, targetBase: BASE }),

  row("take", {
    name: LEASE,
    ttlMs: COUNT.min(1000).max(DAY_MS),
    keepMs: COUNT.max(366 * DAY_MS),
    isRetry: z.boolean(),
  }),
  row("renew", { name: LEASE, holder: HASH }),
  // Without a code a claim is given back, as its job never started.
  row("release", { name: LEASE, holder: HASH, code: COUNT.max(255).optional() }),
  row("expire", { name: LEASE, fence: COUNT, renewal: COUNT }),

  row("nominate", { member: HASH }),
  row("dismiss", { member: HASH }),
  // The author votes with the key of this block from now on.
  row("enlist", {}),
  row("members", { operations: z.array(DATA).max(1024) }),
  row("lie", { votes: z.tuple([VOTE, VOTE]) }),
  row("equivocation", { headers: z.tuple([HEADER, HEADER]) }),

  // An earlier version refuses a block with a kind that it does not know, and ignores further fields. So the changes of later
  // rule sets are fields of a mark, and a malformed one is ignored here too.
  row("mark", {
    adopt: z.array(SUPPORT.extend({ member: HASH })).max(SUPPORTS_MAX).optional().catch(undefined),
    drop: z.object({ name: LEASE, fence: COUNT, renewal: COUNT.optional() }).optional().catch(undefined),
  }),
  row("withdraw", { change: HASH }),
]));

export type Change = z.infer<typeof CHANGE>;
export type Of<K extends Change["kind"]> = Extract<Change, { kind: K }>;
/** A change before it has its id. */
export type Unnamed<C = Change> = C extends unknown ? Omit<C, "id"> : never;

/** `seen`: the author knows how its blocks up to this number came out. */
const PAYLOAD = z.compile(z.object({ seen: COUNT, changes: z.array(CHANGE) }));
type Payload = z.infer<typeof PAYLOAD>;
const payloads = new WeakMap<Block, Payload | undefined>();

/** Undefined where it is malformed. */
export function payloadOf(block: Block): Payload | undefined {
  return payloads.getOrInsertComputed(block, () => {
    try {
      return PAYLOAD.parse(JSON.parse(block.payload));
    } catch {
      return undefined;
    }
  });
}
