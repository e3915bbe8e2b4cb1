import {
  type Channel,
  channelRelease,
  compareVersions,
  type Release,
} from "../../../node/releases/manifest/mod.ts";
import {
  failuresIn,
  type Holder,
  isRunSomewhere,
  LIST_MAX,
  orderOfTrial,
  type Report,
  type Shared,
  stoppedBy,
  TEXT_LENGTH_MAX,
  type Turn,
} from "./shared.ts";

/** A node's own state. */
export interface Self {
  readonly name: string;
  readonly version: string;
  readonly arch: string;
  /** Absent unless the node takes updates. */
  readonly channel?: Channel | "manual";
  readonly lagHours?: number;
  /** False for a reader, which can neither report nor take a turn. */
  readonly mayWrite: boolean;
  /** Either the version that a rollback leads to, or why there is none. */
  readonly previous?: string;
  readonly noWayBack?: string;
  readonly hasConvertibleVault?: boolean;
  /** Its last trial. */
  readonly last?: {
    readonly id: string;
    readonly version: string;
    readonly kind: string;
    readonly reason?: string;
  };
  /** The version that it has unpacked and verified. */
  readonly fetched?: string;
  /** Why it cannot update now. */
  readonly trouble?: string;
  /** Why the version that it runs was withdrawn. */
  readonly withdrawn?: string;
  /** The longest that its turn can take. */
  readonly turnMsMax: number;
}

export interface Voters {
  readonly voters: readonly { readonly name: string; readonly isReached: boolean }[];
  readonly quorum: number;
}

export interface View extends Shared, Voters {
  readonly self: Self;
  /** The names of the present members. */
  readonly members: ReadonlySet<string>;
  readonly releases: readonly Release[];
  /** How long this node has seen the same holder, by a clock that is never set. */
  readonly turnAgeMs: number;
  /** The wall clock, which only decides the lag of `stable`. */
  readonly nowMs: number;
  readonly random: string;
}

export type Step =
  /** Replace this node's report, or remove it. */
  | { readonly kind: "report"; readonly report: Report | undefined }
  /** Replace the turn, if it is still the one of this view. */
  | { readonly kind: "turn"; readonly turn: Turn }
  | { readonly kind: "fetch"; readonly release: Release }
  /** Restart with this version on trial. Ask again just before the old version stops. */
  | { readonly kind: "try"; readonly id: string; readonly version: string; readonly isRollback: boolean }
  | { readonly kind: "wait"; readonly reason?: string };

type Target = { readonly version: string; readonly release?: Release };

/**
 * The next step of a node that is not on trial.
 *
 * 1. Only the holder of the turn restarts. A reader, which is no voter then, follows once another node runs the version.
 * 2. A holder reports the outcome before it gives the turn back, so the next holder knows of a failure.
 * 3. Of three or more voters, one restarts only while the others are a quorum.
 * 4. No node takes a roll's version before its canary runs it.
 * 5. A node goes to an older version only by a rollback, and only to its previous one.
 */
export function nextStep(view: View): Step {
  const { self, turn, reports } = view;
  if (self.mayWrite) {
    const report = ownReport(self, reports.get(self.name));
    if (!isSame(report, reports.get(self.name))) return { kind: "report", report };
    const tidied = tidiedTurn(view);
    if (!isSame(tidied, turn)) return { kind: "turn", turn: tidied };
  }
  const step = stepToTarget(view);
  const isHolder = self.mayWrite && turn.holder?.node === self.name;
  return isHolder && step.kind !== "try" ? { kind: "turn", turn: { lost: turn.lost } } : step;
}

function stepToTarget(view: View): Step {
  const { self, order, turn: { holder, lost } } = view;
  if (self.channel === undefined) return wait();
  const target = targetOf(view);
  if ("kind" in target) return target;
  const { version, release } = target;
  if (order.isPaused) return wait("updates are paused: lux9 update resume goes on");
  if (self.trouble !== undefined) return wait();
  const isVoter = view.voters.some(({ name }) => name === self.name);
  if (!self.mayWrite && isVoter) {
    return wait("a reader cannot take turns with the other voters: make it a member");
  }
  if (!self.mayWrite && release && !isRunSomewhere(view, version)) {
    return wait(`a member tries ${version} first`);
  }
  if (release && self.fetched !== version) return { kind: "fetch", release };
  const id = `${order.id}/${view.random}`;
  const isRollback = release === undefined;
  if (!self.mayWrite) return { kind: "try", id, version, isRollback };
  if (holder && holder.node !== self.name) return wait(`${holder.node} tries ${holder.version} now`);
  const others = view.voters.filter(({ name }) => name !== self.name);
  if (
    isVoter && view.voters.length >= 3 && others.filter(({ isReached }) => isReached).length < view.quorum
  ) {
    const missing = others.filter(({ isReached }) => !isReached).map(({ name }) => name);
    return wait(`the voters would lose their quorum while ${missing.join(" and ")} cannot be reached`);
  }
  if (holder === undefined) {
    return { kind: "turn", turn: { lost, holder: { id, node: self.name, version, msMax: self.turnMsMax } } };
  }
  const isCurrent = holder.version === version && orderOfTrial(holder.id) === order.id;
  return isCurrent ? { kind: "try", id: holder.id, version, isRollback } : wait();
}

/** The order's goal comes first. Once that is reached or stopped, the node follows its channel. */
function targetOf(view: View): Target | Step {
  const { self, order, reports, releases } = view;
  const { goal } = order;
  const { last } = self;
  const ownFailure = last?.kind === "failed" ? last : undefined;
  // A reader's failure is in no report.
  const hasFailedAt = (version: string) =>
    ownFailure?.version === version && orderOfTrial(ownFailure.id) === order.id;
  let missing: string | undefined;
  if (goal && !stoppedBy(view)) {
    const { version } = goal;
    if (goal.kind === "rollback") {
      if (self.version === version && self.previous && !hasFailedAt(self.previous)) {
        return { version: self.previous };
      }
    } else if (compareVersions(self.version, version) < 0 && !hasFailedAt(version)) {
      const release = releases.find((one) => one.version === version && one.arch === self.arch);
      const canary = reports.get(goal.canary);
      const hasPassed = canary
        ? compareVersions(canary.version, version) >= 0
        : isRunSomewhere(view, version);
      if (release === undefined) missing = `it has no signed release ${version} for ${self.arch} yet`;
      else if (release.withdrawn !== undefined) missing = `${version} was withdrawn`;
      else if (goal.canary === self.name || hasPassed) return { version, release };
      else return wait(`the canary ${goal.canary} tries ${version} first`);
    }
  }
  if (self.channel === undefined || self.channel === "manual") return wait(missing);
  const failures = [...failuresIn(view), ...ownFailure ? [ownFailure] : []];
  const { release, waiting } = channelRelease(releases, {
    channel: self.channel,
    lagHours: self.lagHours,
    arch: self.arch,
    running: self.version,
    nowMs: view.nowMs,
    failed: [...order.skipped, ...failures.map(({ version }) => version)],
  });
  if (release) return { version: release.version, release };
  if (missing !== undefined || waiting === undefined) return wait(missing);
  const until = waiting.untilMs;
  const clock = view.nowMs < waiting.release.publishedMs
    ? ", and this machine's clock is behind the publisher's"
    : "";
  return wait(
    `${waiting.release.version} becomes stable at ${new Date(until).toISOString().slice(0, 16)}Z${clock}`,
  );
}

function ownReport(self: Self, before: Report | undefined): Report | undefined {
  const { version, channel, arch, noWayBack, last, trouble, withdrawn } = self;
  if (channel === undefined) return undefined;
  let failures = before?.failures ?? [];
  if (last && last.id !== before?.lastTrial && last.kind !== "postponed") {
    failures = failures.filter((failure) => failure.version !== last.version);
    if (last.kind === "failed") {
      failures.push({ version: last.version, order: orderOfTrial(last.id), reason: cut(last.reason) ?? "" });
    }
  }
  return {
    version,
    channel,
    arch,
    noWayBack: cut(noWayBack),
    hasConvertibleVault: self.hasConvertibleVault || undefined,
    failures: failures.slice(-LIST_MAX),
    lastTrial: last?.id,
    trouble: cut(trouble),
    withdrawn: cut(withdrawn),
  };
}

/** Without a holder whose trial is over, who has left the mesh, or who has been gone for too long. */
function tidiedTurn(view: View): Turn {
  const { self, members, turn: { holder }, reports } = view;
  const lost = view.turn.lost.filter(({ node }) => node !== self.name && members.has(node));
  if (holder === undefined) return { lost };
  const isOver = (one: Holder) => reports.get(one.node)?.lastTrial === one.id;
  if (!members.has(holder.node) || isOver(holder)) return { lost };
  if (holder.node === self.name || view.turnAgeMs < holder.msMax) return { holder, lost };
  // A version that runs elsewhere is not what keeps the node away.
  return { lost: isRunSomewhere(view, holder.version) ? lost : [...lost, holder].slice(-LIST_MAX) };
}

function wait(reason?: string): Step {
  return { kind: "wait", reason };
}

function cut(text: string | undefined): string | undefined {
  return text?.slice(0, TEXT_LENGTH_MAX);
}

/** Both have their fields in the order of their schema. */
function isSame<T>(a: T, b: T): boolean {
  return JSON.stringify(a) === JSON.stringify(b);
}
