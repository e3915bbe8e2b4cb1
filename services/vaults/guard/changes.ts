import { z } from "zod";

/** A change that can remove a holder of a volume's contents, or cut it off. Vaults and nodes go by their names. */
export const CHANGE = z.discriminatedUnion("kind", [
  z.object({
    kind: z.enum(["remove-vault", "drop-vault", "new-key"]),
    volume: z.string(),
    vault: z.string(),
  }),
  z.object({ kind: z.literal("forget-claim"), volume: z.string(), vault: z.string(), id: z.string() }),
  z.object({ kind: z.literal("remove-volume"), volume: z.string() }),
  /** The words of a line of `/mesh/ctl`. */
  z.object({ kind: z.literal("mesh"), words: z.array(z.string()).min(1).max(16) }),
  /** A policy forbids exchanging the volume with these nodes. */
  z.object({ kind: z.literal("policy"), volume: z.string(), nodes: z.array(z.string()) }),
]);
export type HolderChange = z.infer<typeof CHANGE>;

/** Something that a change would make unreachable, with the way to keep it. */
export interface Loss {
  readonly text: string;
  readonly isRefused: boolean;
}
