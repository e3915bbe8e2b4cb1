/**
 * The answers that commands take from an overview. They run in the command and read only released fields, so they also
 * work with an older node.
 */
import type { Line, Overview } from "./line.ts";

/** Whether `status --check` succeeds. After a wait, the changes that are on their way are newer than the command. */
export function passesCheck({ lines }: Overview, { hasWaited }: { hasWaited: boolean }): boolean {
  return lines.every(({ level }) => level === "ok" || hasWaited && level === "working");
}

export function lineKey({ kind, name }: Line): string {
  return `${kind} ${name}`;
}

/** Nodes up to 0.2.0 send only `awaySince`. */
export function isAway(line: Line): boolean {
  return line.isAway ?? line.awaySince !== undefined;
}

/** The volumes and nodes that have all changes of this node now. */
export function copiesDone(overview: Overview): Line[] {
  return linesOf(overview, "volume", "node").filter(({ level, isSent }) => level === "ok" || isSent);
}

/** The volumes and nodes that are worth waiting for. `done` has the keys of the stages that have had the changes once. */
export function copiesAwaited(overview: Overview, done: ReadonlySet<string>): Line[] {
  const isVaultBehind = (node: string) =>
    linesOf(overview, "vault").some(({ name, level }) => level !== "ok" && name.endsWith(` in ${node}`));
  return linesOf(overview, "volume", "node").filter((line) =>
    (line.level === "working" || line.isPending) && !done.has(lineKey(line)) ||
    isAway(line) && isVaultBehind(line.name)
  );
}

/** The stages that are not known to have the changes from before a wait, so that `status --wait` fails. */
export function unsentLines(overview: Overview, done: ReadonlySet<string>): Line[] {
  return linesOf(overview, "folder", "volume", "node", "vault", "check").filter((line) => {
    // On a slow disk, a stage that has passed the changes on may be too busy to answer the next question in time.
    const isBusy = line.level === "unknown" && !line.isSent && (line.kind === "folder" || line.isPending);
    return line.level === "working" || isBusy
      ? !done.has(lineKey(line))
      : line.level !== "ok" && !line.isSent;
  });
}

export function linesOf({ lines }: Overview, ...kinds: Line["kind"][]): Line[] {
  return lines.filter(({ kind }) => kinds.includes(kind));
}
