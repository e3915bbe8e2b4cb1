import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Rights } from "./messages.ts";

/**
 * A marker file in the folder of a read-only replica. It keeps the replica read-only after a restart, until
 * the mesh sets its rights again.
 */
const MARK = "reader";
const READER: Rights = { isReader: true, members: new Map(), changers: new Set() };

export function rightsAt(folder: string): Rights | undefined {
  return existsSync(join(folder, MARK)) ? READER : undefined;
}

export function markReader(folder: string, isReader: boolean): void {
  const path = join(folder, MARK);
  if (!isReader) rmSync(path, { force: true });
  else if (!existsSync(path)) writeFileSync(path, "");
}
