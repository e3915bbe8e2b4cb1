import { z } from "zod";
import { HEAD_SCHEMA } from "../head/mod.ts";
import { FOLDER_ENTRY } from "../../folders/settings.ts";
import { NAMED_PATH } from "../../folders/links/named_paths.ts";
import { CHANGE } from "../guard/changes.ts";

/** As typed, and as an absolute path in case it is a folder. A bucket has no path. */
const VAULT = z.object({
  name: z.string(),
  path: z.string().startsWith("/").optional(),
  settings: z.record(z.string(), z.unknown()).optional(),
});
const MACHINE_PATH = z.string().startsWith("/").max(4095);
const BOUND = z.int().min(1e6);
const PAPER_KEY = z.string().regex(/^AGE-SECRET-KEY-1[0-9A-Z]{58}$/);

/** A line of `/vaults.ctl`. */
export const COMMAND = z.discriminatedUnion("do", [
  z.object({
    do: z.literal("plan"),
    volume: z.string(),
    vault: VAULT,
    isNewKey: z.boolean().optional(),
    /** The key that the user has entered. */
    paperKey: PAPER_KEY.optional(),
    /** The folder that is to be added to the volume. */
    folder: MACHINE_PATH.optional(),
    allowsSameDisk: z.boolean().optional(),
  }),
  z.object({ do: z.literal("find"), vault: VAULT, paperKey: PAPER_KEY.optional() }),
  z.object({
    do: z.literal("add"),
    volume: z.string(),
    vault: VAULT,
    recipient: HEAD_SCHEMA.shape.paper.optional(),
    paperKey: PAPER_KEY.optional(),
    /** The user has confirmed that `paperKey` may replace the vault's key. */
    replacesKey: z.boolean().optional(),
    compresses: z.boolean().optional(),
    renewsLocks: z.boolean().optional(),
    isWithoutMesh: z.boolean().optional(),
    takesOver: z.boolean().optional(),
    isTwoWay: z.boolean().optional(),
    /** A folder to add or change once the vault is recorded. The node does both, so that ^C cannot come between them. */
    source: FOLDER_ENTRY.optional(),
    /** The path by which the user has named a folder. */
    named: NAMED_PATH.optional(),
  }),
  z.object({
    do: z.literal("sync"),
    volume: z.string().optional(),
    heals: z.boolean().optional(),
    /** Checks that all objects are there, but downloads no sample. `status --wait` may run from cron, and downloads cost money. */
    onlyLists: z.boolean().optional(),
  }),
  z.object({ do: z.literal("rm"), volume: z.string(), vault: VAULT, drops: z.boolean().optional() }),
  z.object({ do: z.literal("upgrade"), volume: z.string(), vault: VAULT }),
  z.object({
    do: z.literal("prune"),
    volume: z.string(),
    vault: VAULT,
    prunes: z.object({
      paper: HEAD_SCHEMA.shape.paper,
      shortens: z.boolean().optional(),
      points: z.array(z.string().max(64)).max(1000),
      forgetsDamaged: z.boolean().optional(),
    }),
  }),
  z.object({
    do: z.literal("preview-prune"),
    volume: z.string(),
    vault: VAULT,
    shortens: z.boolean().optional(),
    points: z.array(z.string().max(64)).max(1000),
  }),
  z.object({
    do: z.literal("read"),
    vault: VAULT,
    folder: z.string().max(64).optional(),
    name: z.string().max(64).optional(),
    /** Neither wait for writers, nor keep them out. */
    isPeek: z.boolean().optional(),
  }),
  z.object({ do: z.literal("losses"), change: CHANGE }),
  z.object({ do: z.literal("forget"), volume: z.string(), vault: VAULT, id: z.string().max(64) }),
  z.object({
    do: z.literal("bound"),
    volume: z.string(),
    bytes: BOUND,
    to: VAULT.optional(),
    isConfirmed: z.boolean().optional(),
    isPreview: z.boolean().optional(),
  }),
  z.object({ do: z.literal("unbound"), volume: z.string() }),
  z.object({
    do: z.literal("pin"),
    volume: z.string(),
    path: z.string().startsWith("/").max(4096),
    removes: z.boolean(),
  }),
  z.object({
    do: z.literal("restore-bounded"),
    takesOver: z.boolean().optional(),
    vault: VAULT,
    paperKey: PAPER_KEY,
    recipient: HEAD_SCHEMA.shape.paper,
    volume: z.string().optional(),
    as: z.string().optional(),
    bytes: BOUND,
  }),
  z.object({
    do: z.enum(["restore", "check", "preview"]),
    vault: VAULT,
    paperKey: PAPER_KEY,
    volume: z.string().optional(),
    as: z.string().optional(),
  }),
]);
export type Command<Do> = Extract<z.infer<typeof COMMAND>, { do: Do }>;

export type VaultArgument = z.infer<typeof VAULT>;
