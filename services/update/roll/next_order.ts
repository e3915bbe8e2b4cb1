import { NineError } from "../../../os/mod.ts";
import { compareVersions, type Release, VERSION_TEXT } from "../../../node/releases/manifest/mod.ts";
import type { Voters } from "./next_step.ts";
import { progressOf } from "./progress.ts";
import { LIST_MAX, type Order, type Shared } from "./shared.ts";

export type Command =
  | { readonly kind: "roll"; readonly version: string; readonly canary?: string }
  | { readonly kind: "rollback" | "pause" | "resume" | "abort" };

/** The facts that the admin's node knows. */
export interface OrderView extends Shared, Voters {
  readonly releases: readonly Release[];
  /** The admins and members that `/agreed` knows. */
  readonly members?: ReadonlySet<string>;
  /** The members that are there now. */
  readonly present: ReadonlySet<string>;
  readonly newId: string;
}

/** The words after `update` in a line of `/ctl`. */
export function parseCommand([kind, ...rest]: readonly string[]): Command {
  if (kind === "roll" && (rest.length === 1 || rest.length === 2)) {
    if (VERSION_TEXT.safeParse(rest[0]).success) return { kind, version: rest[0], canary: rest[1] };
    throw new NineError("EINVAL", `${JSON.stringify(rest[0])} is no version: write it as 0.7.0`);
  }
  if (
    rest.length === 0 && (kind === "rollback" || kind === "pause" || kind === "resume" || kind === "abort")
  ) {
    return { kind };
  }
  throw new NineError(
    "EINVAL",
    "Write update roll VERSION [CANARY], or update with pause, resume, abort or rollback",
  );
}

/** The order after an admin's command. Throws why the command makes no sense now. */
export function nextOrder(command: Command, view: OrderView): Order {
  const { order, turn, newId: id } = view;
  const skipping = (version: string) =>
    [...order.skipped.filter((one) => one !== version), version].slice(-LIST_MAX);
  switch (command.kind) {
    case "pause":
    case "resume":
      return { ...order, isPaused: command.kind === "pause" };
    case "roll": {
      const { version } = command;
      const goal = { kind: "roll" as const, version, canary: canaryFor(version, command.canary, view) };
      return { id, goal, isPaused: false, skipped: order.skipped.filter((one) => one !== version) };
    }
    case "rollback": {
      const version = versionToLeave(view);
      return { id, goal: { kind: "rollback", version }, isPaused: false, skipped: skipping(version) };
    }
    case "abort": {
      const progress = progressOf(view);
      const isOpen = progress !== undefined && progress.state !== "done";
      const version = isOpen ? progress.version : turn.holder?.version;
      if (version === undefined) {
        throw new NineError("ENOENT", "No roll is under way: see lux9 update status");
      }
      return { id, isPaused: false, skipped: skipping(version) };
    }
  }
}

function canaryFor(version: string, named: string | undefined, view: OrderView): string {
  const { reports, voters, present } = view;
  const builds = view.releases.filter((one) => one.version === version);
  if (builds.length === 0) {
    throw new NineError(
      "ENOENT",
      `There is no signed release ${version}: lux9 release list shows the published ones`,
    );
  }
  const arches = builds.filter(({ withdrawn }) => withdrawn === undefined).map(({ arch }): string => arch);
  if (arches.length === 0) {
    throw new NineError("EPERM", `Release ${version} was withdrawn: ${builds[0].withdrawn}`);
  }
  if (named !== undefined && reports.size > 0 && !reports.has(named) && !view.members?.has(named)) {
    throw new NineError(
      "ENOENT",
      `No member called ${named} takes updates: the canary must be one of ${
        [...reports.keys()].sort().join(", ")
      }`,
    );
  }
  if (reports.size === 0 || named !== undefined && !reports.has(named)) {
    throw new NineError(
      "ENOENT",
      `${
        named === undefined ? "No node takes" : `${named} takes no`
      } updates: put update: {channel: stable} into ` +
        `its lux9.yaml, and run lux9 apply there${
          reports.size > 0 ? `. These take updates: ${[...reports.keys()].join(", ")}` : ""
        }`,
    );
  }
  const candidates = [...reports].filter(([name]) => named === undefined || name === named);
  const behind = candidates.filter(([, report]) => compareVersions(report.version, version) < 0);
  // A node that runs the version has tried it.
  const runner = candidates.find(([, report]) => report.version === version);
  const ahead = [...candidates, ...reports].find(([, report]) =>
    compareVersions(report.version, version) > 0
  );
  const isAnyBehind = [...reports.values()].some((report) => compareVersions(report.version, version) < 0);
  if (runner && (isAnyBehind || !ahead)) return runner[0];
  if (ahead && behind.length === 0) {
    const [name, report] = ahead;
    throw new NineError(
      "EINVAL",
      `${version} is older than ${report.version}, which ${name} runs: only lux9 update rollback goes back`,
    );
  }
  const rank = (name: string) =>
    (present.has(name) ? 0 : 2) + (voters.some((voter) => voter.name === name) ? 1 : 0);
  const [canary] = behind.filter(([, { arch }]) => arches.includes(arch)).map(([name]) => name)
    .sort((a, b) => rank(a) - rank(b) || (a < b ? -1 : 1));
  if (canary !== undefined) return canary;
  const [name, { arch }] = behind[0];
  throw new NineError(
    "ENOENT",
    `Release ${version} is for ${
      arches.join(" and ")
    }, and ${name} needs ${arch}: publish it for ${arch} too`,
  );
}

/** The newest version that any node runs. */
function versionToLeave({ reports }: OrderView): string {
  const version = [...reports.values()].map((report) => report.version).sort(compareVersions).at(-1);
  if (version === undefined) throw new NineError("ENOENT", "No node takes updates, so none can go back");
  const nodes = [...reports].filter(([, report]) => report.version === version);
  if (nodes.some(([, { noWayBack }]) => noWayBack === undefined)) return version;
  const [name, { noWayBack }] = nodes[0];
  throw new NineError("EPERM", `No node can go back from ${version}. ${name}: ${noWayBack}`);
}
