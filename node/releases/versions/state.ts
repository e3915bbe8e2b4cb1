/**
 * Which version of a home runs. Pure. A keeper may be much older than its node, so both keep fields that they do not know.
 *
 * 1. A start runs `current`, and only a confirmed trial or a retreat changes `current`. So a power loss at any step leads back to a version that worked.
 * 2. A trial is on disk before its version opens the home, so that the next start knows to restore the configuration.
 */
import { z } from "zod";
import { VERSION_TEXT } from "../manifest/mod.ts";

/** So many trials of one version may be cut short before the version counts as their cause. */
const INTERRUPTIONS_MAX = 3;
const REASON_LENGTH_MAX = 300;

const VERSION = z.looseObject({
  version: VERSION_TEXT,
  storageFormat: z.int().min(0),
  /** Where its program was when it last ran. An installed one is outside the home. */
  folder: z.string().optional(),
});

export const TRIAL = VERSION.extend({
  /** Chosen by the node, which finds the outcome by it. */
  id: z.string().max(100),
  /** The version that runs before the trial. */
  from: VERSION,
  isRollback: z.boolean(),
  /** The time to load, and again the time to pass the health gate. */
  timeoutMs: z.int().min(1).max(3_600_000),
  /** Whether the node reached another member before the trial. */
  hadPeers: z.boolean(),
});

const OUTCOME = z.looseObject({
  id: z.string(),
  version: VERSION_TEXT,
  /** `postponed`: the machine was at fault, and the version may be tried again. */
  kind: z.enum(["confirmed", "failed", "postponed"]),
  reason: z.string().optional(),
  /** It failed after its confirmation. */
  isRetreat: z.boolean().optional(),
  time: z.string(),
  interruptions: z.int().default(0),
});

export const STATE = z.looseObject({
  /** Absent: the installed program. */
  current: VERSION.optional(),
  /** The version that a rollback leads to. */
  previous: VERSION.optional(),
  trial: TRIAL.optional(),
  last: OUTCOME.optional(),
});

export type Trial = z.infer<typeof TRIAL>;
export type VersionsState = z.infer<typeof STATE>;

export type TrialEnd =
  | { readonly kind: "confirmed" }
  /** `interrupted`: by a stop or a power loss. */
  | { readonly kind: "failed" | "postponed" | "interrupted"; readonly reason: string };

export function afterTrial(state: VersionsState, trial: Trial, end: TrialEnd, time: string): VersionsState {
  const { id, version, storageFormat, from, isRollback } = trial;
  const { trial: _, last, ...rest } = state;
  if (end.kind === "confirmed") {
    return {
      ...rest,
      current: { ...isRollback && state.previous, version, storageFormat },
      previous: isRollback ? undefined : from,
      last: { id, version, time, kind: "confirmed", interruptions: 0 },
    };
  }
  const before = last?.version === version && last.kind === "postponed" ? last.interruptions : 0;
  const interruptions = before + (end.kind === "interrupted" ? 1 : 0);
  const isTooOften = interruptions >= INTERRUPTIONS_MAX;
  const kind = end.kind === "failed" || isTooOften ? "failed" : "postponed";
  const reason = (isTooOften ? `${end.reason}, ${interruptions} times in a row` : end.reason)
    .slice(0, REASON_LENGTH_MAX);
  return { ...rest, last: { id, version, time, kind, reason, interruptions } };
}

/** The current version counts as failed under the order that brought it, so that neither that roll nor a channel brings it again. */
export function afterRetreat(
  state: VersionsState,
  folder: string,
  reason: string,
  time: string,
): VersionsState {
  const { current, previous, last, ...rest } = state;
  const id = `${last?.id ?? ""}/back`;
  return {
    ...rest,
    current: { ...previous!, folder },
    last: { id, version: current!.version, kind: "failed", reason, time, interruptions: 0, isRetreat: true },
  };
}

/** Why the node cannot go back to its previous version. */
export function rollbackRefusal({ current, previous }: VersionsState): string | undefined {
  if (current === undefined || previous === undefined) return "it has no earlier version";
  if (current.storageFormat <= previous.storageFormat) return undefined;
  return `${current.version} has migrated its volumes to storage format ${current.storageFormat}, and ` +
    `${previous.version} reads formats up to ${previous.storageFormat}`;
}
