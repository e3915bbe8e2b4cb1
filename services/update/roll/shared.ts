/**
 * The files of a roll. They are plain files of `/agreed`, so a member that takes no updates orders them like any others. Later
 * versions may add fields.
 */
import { z } from "zod";
import { compareVersions, VERSION_TEXT } from "../../../node/releases/manifest/mod.ts";

export const TEXT_LENGTH_MAX = 400;
/** Older entries are dropped: later releases have replaced their versions. */
export const LIST_MAX = 32;

const NAME = z.string().max(100);
const TEXT = z.string().max(TEXT_LENGTH_MAX);

/** Written by an admin. */
export const ORDER = z.object({
  /** New for each roll and rollback. A failure stops only the order that it happened under. */
  id: NAME,
  goal: z.discriminatedUnion("kind", [
    z.object({ kind: z.literal("roll"), version: VERSION_TEXT, canary: NAME }),
    // The nodes that run this version go back to their previous one.
    z.object({ kind: z.literal("rollback"), version: VERSION_TEXT }),
  ]).optional(),
  isPaused: z.boolean(),
  /** Versions that were aborted or rolled back. Channels pass them over. */
  skipped: z.array(VERSION_TEXT).max(LIST_MAX),
});

const FAILURE = z.object({ version: VERSION_TEXT, order: NAME, reason: TEXT });

/** Written by each node that takes updates, about itself. */
export const REPORT = z.object({
  version: VERSION_TEXT,
  channel: NAME,
  arch: NAME,
  /** Why it cannot go back to a previous version. */
  noWayBack: TEXT.optional(),
  /** Another node could give one of its vaults a format that its previous version cannot read. */
  hasConvertibleVault: z.boolean().optional(),
  failures: z.array(FAILURE).max(LIST_MAX),
  /** The id of its last trial, whose outcome this report has. */
  lastTrial: NAME.optional(),
  /** Why its update is delayed. */
  trouble: TEXT.optional(),
  /** Why the version that it runs was withdrawn. */
  withdrawn: TEXT.optional(),
});

const HOLDER = z.object({
  /** The id of the trial: the order's id, a slash, and a random part. */
  id: NAME,
  node: NAME,
  version: VERSION_TEXT,
  /** After this long, others take the node for lost. */
  msMax: z.int().min(0).max(4 * 3_600_000),
});

/** Changed only on the condition that nobody else has: that makes the holder the only node that may restart. */
export const TURN = z.object({
  holder: HOLDER.optional(),
  /** The first nodes to try a version that never came back from it. Each removes itself when it does. */
  lost: z.array(HOLDER).max(LIST_MAX),
});

export type Order = z.infer<typeof ORDER>;
export type Report = z.infer<typeof REPORT>;
export type Turn = z.infer<typeof TURN>;
export type Holder = z.infer<typeof HOLDER>;
export type Failure = z.infer<typeof FAILURE> & { readonly node: string };

export const NO_ORDER: Order = { id: "", isPaused: false, skipped: [] };
export const NO_TURN: Turn = { lost: [] };

/** The files as of one final state. */
export interface Shared {
  readonly order: Order;
  readonly turn: Turn;
  /** By name, of the present members only. */
  readonly reports: ReadonlyMap<string, Report>;
}

export function orderOfTrial(id: string): string {
  return id.split("/")[0];
}

export function failuresIn({ turn, reports }: Shared): Failure[] {
  return [
    ...[...reports].flatMap(([node, { failures }]) => failures.map((failure) => ({ ...failure, node }))),
    ...turn.lost.map(({ id, node, version }) => (
      { node, version, order: orderOfTrial(id), reason: "the node has not come back from its trial" }
    )),
  ];
}

/** The failure that has stopped the order's goal. */
export function stoppedBy(shared: Shared): Failure | undefined {
  const { id, goal } = shared.order;
  return goal &&
    failuresIn(shared).find(({ order, version }) =>
      order === id &&
      (goal.kind === "roll" ? version === goal.version : compareVersions(version, goal.version) < 0)
    );
}

export function isRunSomewhere({ reports }: Shared, version: string): boolean {
  return reports.values().some((report) => report.version === version);
}
