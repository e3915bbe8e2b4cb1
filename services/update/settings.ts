import { z } from "zod";
import { duration } from "../../lib/amount_schemas.ts";

export const UPDATE_DEFAULTS = { timeoutSeconds: 120, soakSeconds: 10 } as const;

/** `update:` of lux9.yaml. */
export const UPDATE = z.strictObject({
  channel: z.enum(["stable", "latest", "manual"]),
  root: z.string().regex(/^[0-9a-f]{64}$/, "must be the fingerprint that lux9 release init printed")
    .optional(),
  lagHours: duration("h", z.number().min(0).max(100_000)).optional(),
  timeoutSeconds: duration("s", z.number().min(1).max(1800)).optional(),
  soakSeconds: duration("s", z.number().min(0).max(1800)).optional(),
  checks: z.array(z.union([
    z.string().min(1).max(4096),
    z.strictObject({
      read: z.string().max(4096).startsWith("/", "must be a path of the tree, such as /data/file"),
    }),
  ])).max(32).optional(),
});

export type UpdateConfig = z.infer<typeof UPDATE>;
