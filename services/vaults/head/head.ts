import { z } from "zod";
import { BACKUP_EXCLUSIONS } from "../../../lib/backup_exclusions.ts";
import { ARCHIVE, RETENTION_DAYS } from "./archive.ts";
import { copiesOf, count, hex, REF, type Ref } from "./fields.ts";

/** Format 2 has claims, and 3 restore points. In format 4, points have rights and gaps, and chunks may be compressed. */
export const FORMAT = 4;

/**
 * Up to 3, a head has the lowest format that fits it, which keeps out exactly the releases that would free what they do not know.
 * Format 4 stays once an update has set it, since the head does not show what its objects contain.
 */
export function formatOf(
  { format, archive, claims }: Pick<Head, "format" | "archive" | "claims">,
): Head["format"] {
  if (format >= 4) return FORMAT;
  if (archive) return 3;
  return claims?.length ? 2 : 1;
}

/** A claim releases at most this many packs at a time. */
export const RELEASED_MAX = 4096;
/** Bounds the work that a made-up head can cause: each recipient costs a key agreement. */
export const RECIPIENTS_MAX = 2048;

const author = z.string().regex(/^[-\w]{11}$/);
const KEY = hex(32);
/** Lists and not records, as an author is any 11 characters. */
const NUMBERS = z.array(z.tuple([author, count]));
export const VECTOR = z.array(z.tuple([author, z.object({ number: count.min(1), hash: hex(32) })]));

/** A bounded replica relies on every pack that it has not released. */
const CLAIM = z.object({
  /** The replica's incarnation, which a copied home does not keep, and its node's name. */
  by: hex(8),
  name: z.string().max(255),
  /** When it last released packs. */
  time: count.max(2 ** 40),
  released: z.array(hex(16)).max(RELEASED_MAX),
  /** The vault has lost a state, so the replica may rely on packs that the catalog lacks. */
  isStale: z.boolean().optional(),
});

export const HEAD_SCHEMA = z.object({
  format: z.literal([1, 2, 3, FORMAT]),
  /** The volume's id, and its name on the node that first stored it. */
  volume: z.string().min(1).max(64),
  name: z.string().max(255),
  /** Seconds since 1970, by the writer's clock. */
  time: count.max(2 ** 40),
  serial: count.max(10 ** 12 - 2),
  /** The serial of each writer's last head. A head that follows another has no lower entry. */
  lineage: z.array(z.tuple([KEY, count])),
  /** The recipient of the paper key. */
  paper: z.string().regex(/^age1[0-9a-z]{58}$/),
  /** The keys of the nodes that can open this head. */
  readers: z.array(KEY).max(RECIPIENTS_MAX),
  /** The state of one replica, as it sends it to a clone. Absent until the first upload is complete. */
  checkpoint: z.object({ time: count.max(2 ** 40), head: z.base64(), rows: z.array(REF) }).optional(),
  /** Bundles of records in causal order. They lead from `floor` to `vector`, and `floor` is not after the checkpoint. */
  log: z.array(z.object({ ref: REF, upTo: NUMBERS })),
  floor: NUMBERS,
  vector: VECTOR,
  /** A measure of the additions since the checkpoint. */
  addedBytes: count,
  /** Objects that list the packs and their chunks. */
  catalog: z.array(REF),
  /** Contents that no writer could supply so far. */
  lacking: z.array(z.object({ id: hex(32), depth: count.max(8), size: count })),
  /** The replicas' signed statements of the records that they have. */
  statements: z.array(z.base64()),
  /** The keys of the replicas that are admitted to the volume. */
  copies: z.array(KEY),
  /** The keys of the replicas that have stored something. Each admits the others: one that came from a vault has met none. */
  writers: z.array(KEY),
  claims: z.array(CLAIM).max(256).optional(),
  /** Damaged objects that stay in the catalog for the claims. */
  damaged: z.array(hex(16)).optional(),
  /** Its writer shares the volume in a mesh, and so trusts only heads of members. */
  isShared: z.boolean().optional(),
  /** The keys of the nodes and replicas that would read format 4. */
  readyFor4: z.array(KEY).optional(),
  /** Writers compress the chunks that they add. Only from format 4 on. */
  compresses: z.boolean().optional(),
  /** The longest retention of its writers. */
  retention: RETENTION_DAYS.optional(),
  /** The only machine that may write, since it backs up a folder here: its key, its replica and its name. */
  source: z.object({
    key: KEY,
    incarnation: hex(8),
    node: z.string().max(255),
    /** The exclusions of its folder. */
    exclusions: BACKUP_EXCLUSIONS.optional(),
  }).optional(),
  archive: ARCHIVE.optional(),
});

/**
 * The root of a volume in a vault. It has the keys of all objects, and each change replaces it. A writer drops the optional
 * fields that it does not know, so a stored head may lack one that its predecessor had.
 */
export type Head = z.infer<typeof HEAD_SCHEMA>;
export type Claim = z.infer<typeof CLAIM>;
export type Numbers = z.infer<typeof NUMBERS>;
export type Vector = z.infer<typeof VECTOR>;

/** Tells paper keys apart for people: the checksum at the end of the recipient. */
export function paperName(recipient: string): string {
  return recipient.slice(-6);
}

/** Tells backups of one name apart for people: the machine that has the folder, or else the one that stored the last point. */
export function machineOf({ source, archive }: Head): string | undefined {
  return source?.node ?? archive?.recentPoints.toSorted((a, b) => a.number - b.number).at(-1)?.node;
}

/** A head lists this many lacking contents. If there are more, it takes a checkpoint to find them. */
export const LACKING_MAX = 512;

export function claimOf(head: Head | undefined, by: string): Claim | undefined {
  return head?.claims?.find((claim) => claim.by === by);
}

/** The objects of a head other than packs. Each has its spare as a field. */
export function metadataOf({ checkpoint, log, catalog, archive }: Head): Ref[] {
  return [...checkpoint?.rows ?? [], ...log.map(({ ref }) => ref), ...catalog, ...partsOfArchive(archive)];
}

export function partsOfArchive(archive: Head["archive"]): Ref[] {
  return archive ? [...archive.points, ...archive.changes.map(({ ref }) => ref)] : [];
}

/** The objects of a head other than packs, and their spares. */
export function refsOf(head: Head): Ref[] {
  return metadataOf(head).flatMap(copiesOf);
}
