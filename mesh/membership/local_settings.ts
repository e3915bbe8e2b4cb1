import { z } from "zod";

const key = z.string().regex(/^[0-9a-f]{64}$/);
const address = z.string().max(300);

const schema = z.object({
  /** The port that was free when the node first listened. It keeps it, as others know it. */
  port: z.number().int().min(1).max(65535).optional(),
  isPaused: z.boolean().default(false),
  /** Where members were, by their keys: who starts again knows whom to call. */
  addresses: z.record(key, z.array(address).max(32)).default({}),
  /** Shared volumes that have a copy here or are to have one, by their ids. */
  copies: z.record(
    z.string().max(64),
    z.object({
      /** The name of the volume here. */
      name: z.string().max(64),
      /** Where it is mounted, if not at /vol/NAME. */
      at: z.string().max(4096).optional(),
      contents: z.enum(["whole", "on-demand"]).default("whole"),
    }),
  ).default({}),
});

/** What one node decides for itself, and others need not know. */
export type LocalSettings = Readonly<z.infer<typeof schema>>;

export const NO_SETTINGS: LocalSettings = schema.parse({});

/** What is wrong is left out as a whole: others tell most of it again. */
export function parseSettings(text: string): LocalSettings {
  try {
    return schema.parse(JSON.parse(text));
  } catch {
    return NO_SETTINGS;
  }
}
