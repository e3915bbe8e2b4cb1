/** One protection of a running server. */
export interface Fence {
  /** False where the server is not held, or only in part. */
  readonly holds: boolean;
  /** The mechanisms, such as `landlock` or `cgroup`. */
  readonly by: readonly string[];
  readonly detail: string;
}

/** The protections that were set up for one process. A process starts only if the kernel accepted each of them. */
export interface Fences {
  /** 0 if the kernel has no Landlock. */
  readonly landlockAbi: number;
  readonly fences: Readonly<Record<string, Fence>>;
}

/** A line for each protection. */
export function fencesText({ fences }: Fences): string {
  return Object.entries(fences).map(([name, { holds, by, detail }]) =>
    `${name.padEnd(13)}${(holds ? "yes" : "no").padEnd(5)}${(by.join("+") || "-").padEnd(18)}${detail}\n`
  ).join("");
}
