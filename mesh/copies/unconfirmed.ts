import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { z } from "zod";
import { replaceFileSync } from "../../os/mod.ts";

/** In the folder of a copy whose state came from a member that neither shared the volume nor is an admin. */
const FILE = "unconfirmed.json";

const schema = z.object({
  /** Whose state it was: a member's name. */
  from: z.string().max(255),
  /** When it came, ms since 1970. */
  sinceMs: z.number(),
  /** A member whose word counts has something else. */
  deniedBy: z.string().max(255).optional(),
});

/** A state that nobody has confirmed yet whose word counts. */
export type Unconfirmed = z.infer<typeof schema>;

export function readUnconfirmed(folder: string): Unconfirmed | undefined {
  const path = join(folder, FILE);
  if (!existsSync(path)) return undefined;
  try {
    return schema.parse(JSON.parse(readFileSync(path, "utf8")));
  } catch {
    // It was there, and that is what counts.
    return { from: "another member", sinceMs: 0 };
  }
}

export function writeUnconfirmed(folder: string, value: Unconfirmed | undefined): void {
  const path = join(folder, FILE);
  if (value === undefined) return rmSync(path, { force: true });
  // The folder of a volume that was removed meanwhile must not be made again.
  if (existsSync(folder)) replaceFileSync(path, JSON.stringify(value));
}
