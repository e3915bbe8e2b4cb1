import { Exit } from "../base/exit.ts";

export interface OrderOptions {
  readonly before?: boolean;
  readonly after?: boolean;
  readonly create?: boolean;
  readonly skipAway?: boolean;
}

/** `-b`, `-a`, `-c` and `-s` for a control line. Without `-b` or `-a`, the new mount replaces the existing one. */
export function orderFlags({ before, after, create, skipAway }: OrderOptions): string[] {
  if (before && after) throw new Exit("usage", "--before and --after exclude each other");
  return [
    ...(before ? ["-b"] : []),
    ...(after ? ["-a"] : []),
    ...(create ? ["-c"] : []),
    ...(skipAway ? ["-s"] : []),
  ];
}
