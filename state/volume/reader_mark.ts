import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Rights } from "./messages.ts";
import { isPresent } from "../../os/mod.ts";

/**
 * A marker file in the folder of a read-only replica. It keeps the replica read-only after a restart, until
 * the mesh sets its rights again.
 */
const MARK = "reader";
/** The same for a replica that its user has made receive-only. */
const RECEIVE_ONLY_MARK = "receive-only";
const READER: Rights = { isReader: true, members: new Map(), changers: new Set() };

export function rightsAt(folder: string): Rights | undefined {
  return isPresent(join(folder, MARK)) ? READER : undefined;
}

export function markReader(folder: string, isReader: boolean): void {
  mark(join(folder, MARK), isReader);
}

export function isReceiveOnlyAt(folder: string): boolean {
  return isPresent(join(folder, RECEIVE_ONLY_MARK));
}

export function markReceiveOnly(folder: string, isReceiveOnly: boolean): void {
  mark(join(folder, RECEIVE_ONLY_MARK), isReceiveOnly);
}

function mark(path: string, isSet: boolean): void {
  if (!isSet) rmSync(path, { force: true });
  else if (!isPresent(path)) writeFileSync(path, "");
}
