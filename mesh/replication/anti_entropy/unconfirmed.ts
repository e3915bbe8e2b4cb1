import { readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { isPresent, replaceFileSync } from "../../../os/mod.ts";

/** Lies in the folder of a replica whose state came from a member that is no authority. */
const FILE = "unconfirmed.json";

const schema = z.object({
  /** The name of the member that sent the state. */
  from: z.string().max(255),
  /** When it came, ms since 1970. */
  sinceMs: z.number(),
  /** The authority whose tree differs. */
  deniedBy: z.string().max(255).optional(),
});

/** A state transfer that no authority has confirmed yet. */
export type Unconfirmed = z.infer<typeof schema>;

export function readUnconfirmed(folder: string): Unconfirmed | undefined {
  const path = join(folder, FILE);
  try {
    if (!isPresent(path)) return undefined;
    return schema.parse(JSON.parse(readFileSync(path, "utf8")));
  } catch {
    // A damaged or unreadable file still means that the state is unconfirmed.
    return { from: "another member", sinceMs: 0 };
  }
}

export function writeUnconfirmed(folder: string, value: Unconfirmed | undefined): void {
  const path = join(folder, FILE);
  if (value === undefined) return rmSync(path, { force: true });
  // The folder of a volume that was removed meanwhile must not be made again.
  if (isPresent(folder)) replaceFileSync(path, JSON.stringify(value));
}
