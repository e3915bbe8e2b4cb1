import { z } from "zod";

/** The most addresses that the owner can give for one member. */
export const INTRODUCED_MAX = 8;

const key = z.string().regex(/^[0-9a-f]{64}$/);
const address = z.string().max(300);

const schema = z.object({
  /** The port that the node first listened on. It is reused because the others know it. */
  port: z.number().int().min(1).max(65535).optional(),
  isPaused: z.boolean().default(false),
  /** The last known addresses of each member, by key, for dialling after a restart. */
  addresses: z.record(key, z.array(address).max(32)).default({}),
  /** Addresses of members that the owner has given, by key. A member behind a router may not know them itself. */
  introduced: z.record(key, z.array(address).max(INTRODUCED_MAX)).optional(),
  /** The members that `lux9 deploy` has set up. Unlike a laptop, they are meant to be always on. */
  deployed: z.array(key).optional(),
  /** The highest rule set that each member was ready for when it was last seen, by key. */
  ruleSets: z.record(key, z.int()).optional(),
  /** This node's subscriptions, by the id of the share. */
  copies: z.record(
    z.string().max(64),
    z.object({
      /** The volume's local name. */
      name: z.string().max(64),
      /** Where it is mounted, if not at /vol/NAME. */
      at: z.string().max(4096).optional(),
      contents: z.enum(["whole", "on-demand"]).default("whole"),
      /** The first copy opens before its contents have arrived, for a synced folder. */
      namesFirst: z.boolean().optional(),
      /** The first copy is for a thin folder, so it opens before its contents have arrived, whatever their size. */
      isThin: z.boolean().optional(),
      /** Nothing of it is sent or received. */
      isPaused: z.boolean().optional(),
      /** Local changes are refused. */
      isReceiveOnly: z.boolean().optional(),
    }),
  ).default({}),
  /** The entries of `shares` in lux9.yaml as they were last applied, each with the nodes that had not joined by then. */
  declared: z.array(z.object({
    volume: z.string(),
    terms: z.string(),
    awaited: z.array(z.string()),
    /** The last operation with which this node changed the share by itself, as for a newcomer. */
    automatic: z.string().optional(),
    /** The share ends when its entry is gone. Absent once a command has taken the share over, and in the records of 0.6.0. */
    endsWithEntry: z.boolean().optional(),
  }))
    .optional(),
  /** When a peer last returned an operation that this node had written and lost, as in a rollback of its disk. */
  rolledBackMs: z.number().optional(),
});

/** This node's own settings in the mesh, which are not replicated. */
export type LocalSettings = Readonly<z.infer<typeof schema>>;

export const NO_SETTINGS: LocalSettings = schema.parse({});

/** Undefined if the text is invalid. */
export function parseSettings(text: string): LocalSettings | undefined {
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    return undefined;
  }
}
