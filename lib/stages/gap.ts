/** `behind` ends by itself. `unknown`: the stage could not be asked. */
export const GAP_STATES = [
  "behind",
  "incomplete",
  "missing",
  "held",
  "paused",
  "failing",
  "on-demand",
  "unknown",
] as const;

/** A stage that does not have all changes, or is not known to. */
export interface Gap {
  readonly stage: "folder" | "volume" | "copy" | "vault";
  readonly state: typeof GAP_STATES[number];
  /** A folder has none where other users or nodes can read the gap. */
  readonly name?: string;
  /** Absent for this node. */
  readonly node?: string;
  readonly reason?: string;
}

/** Whether waiting will not close the gap. */
export function needsAttention({ state }: Gap): boolean {
  return state !== "behind" && state !== "unknown";
}

const VERBS: Partial<Record<Gap["state"], string>> = {
  held: "holds a deletion",
  "on-demand": "fetches contents on demand",
  unknown: "is in an unknown state",
};

/** `the folder /media/usb is missing: …`, `a synced folder on beta is behind` */
export function gapText({ stage, state, name, node, reason }: Gap): string {
  const subject = name ? `the ${stage} ${name}` : stage === "folder" ? "a synced folder" : `the ${stage}`;
  return `${subject}${node ? ` on ${node}` : ""} ${VERBS[state] ?? `is ${state}`}${
    reason ? `: ${reason}` : ""
  }`;
}
