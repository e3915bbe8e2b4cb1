import type { Gap } from "./gap.ts";

export interface VaultFacts {
  readonly vault: string;
  readonly state: "current" | "behind" | "working" | "away" | "paused" | "failed";
  readonly reason?: string;
  readonly hasChanges: boolean;
}

/** Undefined if the vault has all that its volume has. A disk in a drawer has no gap until the volume changes. */
export function vaultGap({ vault: name, state, reason, hasChanges }: VaultFacts): Gap | undefined {
  if (state === "failed") return { stage: "vault", name, state: "failing", reason };
  if (!hasChanges) return undefined;
  if (state !== "away" && state !== "paused") return { stage: "vault", name, state: "behind" };
  return {
    stage: "vault",
    name,
    state: state === "away" ? "missing" : state,
    reason: "it lacks the latest changes",
  };
}
