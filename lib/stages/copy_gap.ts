import type { Gap } from "./gap.ts";

/** A copy that has been behind and silent for longer is stale. */
const STALE_MS = 7 * 86_400_000;

/** The last news of another copy of a volume: on a `node` of the mesh, or in the home `name`. */
export interface CopyFacts extends Pick<Gap, "name" | "node"> {
  /** `lacking`: it wants all contents, and this node has evicted some. */
  readonly contents: "whole" | "thin" | "thin-incomplete" | "on-demand" | "bounded" | "lacking" | undefined;
  /** The age of the news, if the copy lacked records by it. */
  readonly behindMs?: number;
}

/** Undefined if it counts as a second copy. */
export function copyGap({ contents, behindMs = 0, ...named }: CopyFacts): Gap | undefined {
  const copy = { stage: "copy", ...named } as const;
  if (contents === "on-demand") return { ...copy, state: "on-demand" };
  if (contents === "bounded") return { ...copy, state: "incomplete", reason: "it has a cache limit" };
  if (contents === "thin-incomplete") {
    return { ...copy, state: "incomplete", reason: "its thin folder is not being synced, or lacks files" };
  }
  if (contents === "lacking") {
    return { ...copy, state: "incomplete", reason: "it needs the vault for evicted contents" };
  }
  if (contents === undefined) {
    return { ...copy, state: "unknown", reason: "it has not said whether it keeps all contents" };
  }
  if (behindMs <= STALE_MS) return undefined;
  return { ...copy, state: "missing", reason: "it lacks changes, and was not heard of for a week" };
}
