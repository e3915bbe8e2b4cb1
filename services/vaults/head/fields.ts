/** The fields that several parts of a head share. */
import { z } from "zod";

export const hex = (bytes: number): z.ZodString => z.string().regex(new RegExp(`^[0-9a-f]{${bytes * 2}}$`));
export const count = z.int().min(0);

/** An object, with its key and its length before padding. */
export const REF = z.object({
  name: hex(16),
  key: hex(32),
  bytes: count.max(16 * 1024 * 1024),
  /** The same bytes once more. From format 3 on, every object but a pack has a spare. */
  spare: z.object({ name: hex(16), key: hex(32) }).optional(),
  /** The object begins with a zstd frame of `frameBytes`, which expands to `plainBytes`. Only from format 3 on. */
  zstd: z.object({ frameBytes: count, plainBytes: count.max(16 * 1024 * 1024) }).optional(),
});
export type Ref = z.infer<typeof REF>;

/** An object and its spare, as separate objects. */
export function copiesOf({ name, key, bytes, spare }: Ref): Ref[] {
  return spare ? [{ name, key, bytes }, { ...spare, bytes }] : [{ name, key, bytes }];
}
