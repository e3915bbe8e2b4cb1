/** The exit codes that commands take from an overview. */
import type { Line, Overview } from "./line.ts";

/** Which stages received the changes that were made before a wait began. Each stage is named by its `lineKey`. */
export interface WaitResult {
  /** The stages that have had those changes. */
  readonly done: ReadonlySet<string>;
  /** The vaults that were asked and have failed, whatever their lines say later. */
  readonly failed: ReadonlySet<string>;
}

/** Whether `status --check` succeeds. Changes on their way pass only at a stage that a wait has found done. */
export function passesCheck({ lines }: Overview, waited?: WaitResult): boolean {
  if (waited?.failed.size) return false;
  return lines.every((line) =>
    line.level === "ok" || line.level === "working" && waited?.done.has(lineKey(line))
  );
}

/** The keys of the stages that are not known to have the changes from before a wait, so that `status --wait` fails. */
export function unsentStages(overview: Overview, { done, failed }: WaitResult): string[] {
  const unsent = linesOf(overview, "folder", "volume", "node", "vault", "check").filter((line) => {
    // On a slow disk, a stage that has passed the changes on may be too busy to answer the next question in time.
    const isBusy = line.level === "unknown" && !line.isSent && (line.kind === "folder" || line.isPending);
    return line.level === "working" || isBusy
      ? !done.has(lineKey(line))
      : line.level !== "ok" && !line.isSent;
  });
  return [...new Set([...unsent.map(lineKey), ...failed])];
}

export function lineKey({ kind, name }: Pick<Line, "kind" | "name">): string {
  return `${kind} ${name}`;
}

export function linesOf({ lines }: Overview, ...kinds: Line["kind"][]): Line[] {
  return lines.filter(({ kind }) => kinds.includes(kind));
}
