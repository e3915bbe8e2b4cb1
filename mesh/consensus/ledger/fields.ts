/** The schemas of signed data, for everything that comes from a peer. */
import { z } from "zod";
import { PARENTS_MAX } from "../dag/mod.ts";
import { VOTERS_MAX } from "../finality/mod.ts";

/** Hashes, keys and ids. They hold no blank, so signed texts have one reading. */
export const HASH = z.string().regex(/^[-\w]{1,64}$/);
export const SIGNATURE = z.string().max(128);
export const COUNT = z.int().min(0);
export const REF = z.object({ key: HASH, number: COUNT.min(1), id: HASH });

/** A member's word that it can follow the rule sets up to this one. */
export const SUPPORT = z.object({ ruleSet: COUNT.min(1), signature: SIGNATURE });
export type Support = z.infer<typeof SUPPORT>;

export const HEADER = REF.extend({
  author: HASH,
  endorsement: SIGNATURE,
  parents: z.array(REF).max(PARENTS_MAX).readonly(),
  payloadHash: HASH,
  signature: SIGNATURE,
});

export const CHECKPOINT = z.object({
  height: COUNT,
  term: COUNT,
  by: HASH,
  tips: z.array(REF).max(PARENTS_MAX).readonly(),
  state: HASH,
  voters: z.array(z.object({ member: HASH, key: HASH })).min(1).max(VOTERS_MAX).readonly().optional(),
});

export const VOTE = z.object({
  kind: z.enum(["VOTE", "SKIP", "FINAL"]),
  height: COUNT,
  round: COUNT.min(1),
  checkpoint: CHECKPOINT.optional(),
  value: z.string().max(64),
  member: HASH,
  key: HASH,
  signature: SIGNATURE,
});
