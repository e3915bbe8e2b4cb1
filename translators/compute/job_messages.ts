/**
 * A job for another node. The asker opens `/x/@job` there, writes a `Question` as JSON, and reads one line of JSON, the
 * `Answer`, and then the result. Inputs are only named: no contents go to the other node.
 */
import { z } from "zod";
import { ABOUT } from "../cache/mod.ts";
import { KEY, USING_FILES_MAX } from "../manifest/manifest.ts";
import { NAME } from "../manifest/mod.ts";
import { type Stage, STAGES_MAX } from "../pipeline/mod.ts";
import { FILES_MAX } from "../recipe/mod.ts";
import type { Labels } from "./inputs/input.ts";

export const QUESTION_BYTES_MAX = 4 * 1024 * 1024;
export const ANSWER_BYTES_MAX = 16 * 1024;
export const REASON_CHARS_MAX = 2000;

const address = z.object({
  /** The id of a shared volume, from whose root the names lead. Without it, they lead from the root of the node's tree. */
  volume: z.string().max(100).optional(),
  names: z.array(z.string().regex(/^(?!\.\.?$)[^/\0]{1,255}$/)).min(1).max(256),
  /** The version: a content descriptor in a volume, and otherwise the file's size and times. */
  content: z.string().max(200),
});
export type Address = z.infer<typeof address>;

/** The key of a further input, followed by the file's path if that input is a folder or a pattern. */
const furtherLabel = z.string().max(4096).refine((label) => KEY.safeParse(label.split("/")[0]).success);

const count = z.int().min(0);

export interface Question {
  readonly stages: readonly (Stage & { readonly tree?: object })[];
  /** See `fingerprintOf`. */
  readonly fingerprint: string;
  readonly labels?: Labels;
  /** Stored files, results of other jobs, or null for an empty input. */
  readonly inputs: readonly (Address | Question | null)[];
}

/** There may be thousands of inputs, so each is checked by `INPUT` when its turn comes. */
export const QUESTION = z.object({
  stages: z.array(z.object({
    name: z.string().regex(NAME),
    args: z.array(z.string()).max(256),
    tree: z.object({
      env: z.array(z.tuple([z.enum(["LUX9_TREE", "LUX9_MEMBER", "LUX9_KEY"]), z.string().regex(/^[^\0]*$/)]))
        .max(3),
      bytesMax: count.optional(),
      listedBytes: count.optional(),
    }).optional(),
  })).min(1).max(STAGES_MAX),
  fingerprint: z.string().length(64),
  inputs: z.array(z.unknown()).min(1).max(FILES_MAX),
  labels: z.object({
    names: z.array(z.string().max(4096)).max(FILES_MAX),
    using: z.array(furtherLabel).max(USING_FILES_MAX),
  }).optional(),
}).refine(
  ({ labels, inputs }) => !labels || labels.using.length < inputs.length,
  "A job needs an ordinary input",
);
export type ReceivedQuestion = z.infer<typeof QUESTION>;

export const INPUT = z.union([address, QUESTION, z.null()]);

const reason = z.string().max(REASON_CHARS_MAX);

export const ANSWER = z.discriminatedUnion("kind", [
  z.object({ kind: z.literal("result"), about: z.object(ABOUT.shape), isCached: z.boolean() }),
  /** The input makes a module fail, as it would on every node. `ModuleFailure` explains the trail. */
  z.object({
    kind: z.literal("failed"),
    errno: z.int().min(1).max(133),
    reason,
    trail: z.array(count).max(64).default([]),
  }),
  z.object({ kind: z.literal("declined"), reason }),
]);
export type Answer = z.infer<typeof ANSWER>;
