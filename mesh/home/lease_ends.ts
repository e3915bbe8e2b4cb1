/** The ends of locks and jobs that a command could not report, as its node was down. They wait beside the journal. */
import { readdirSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { replaceFile } from "../../os/mod.ts";

const PREFIX = "ended-";

export interface LeaseEnd {
  readonly name: string;
  readonly holder: string;
  readonly code?: number | undefined;
}

export function keepLeaseEnd(home: string, end: LeaseEnd): Promise<void> {
  return replaceFile(join(home, "agreed.d", `${PREFIX}${end.holder}.json`), JSON.stringify(end));
}

/** `read` throws for a damaged file, and does not check the fields. */
export function keptLeaseEnds(home: string): { read(): LeaseEnd; remove(): void }[] {
  const folder = join(home, "agreed.d");
  return readdirSync(folder).filter((name) => name.startsWith(PREFIX) && name.endsWith(".json")).map((
    name,
  ) => ({
    read: () => JSON.parse(readFileSync(join(folder, name), "utf8")),
    remove: () => rmSync(join(folder, name), { force: true }),
  }));
}
