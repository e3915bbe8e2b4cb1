/** The server `kv`: keys as files, with transactions, a log and rollback. docs/reference/kv.md describes its files. */
import { type Context, type FileServer, numberOptions } from "lux9";
import type { BuiltInContext } from "../../sdk/control/mod.ts";
import { kvFiles } from "./files.ts";
import { LIMITS } from "./limits.ts";
import { type NewKey, OpenFiles } from "./open_files.ts";
import { refusedValues } from "./refused_values.ts";
import { Store } from "./store.ts";

let opens: OpenFiles;

export default function kv(
  { stateFolder, owner, options, setNotice = () => {} }: Context & Partial<BuiltInContext>,
): FileServer {
  const refused = refusedValues(stateFolder, setNotice);
  opens = new OpenFiles(new Store(stateFolder, numberOptions(options, LIMITS)));
  return kvFiles(opens, owner, refused) as FileServer;
}

/** All other state is on the disk, or belongs to an open file. */
export function save(): NewKey[] {
  return [...opens.newKeys];
}

export function restore(newKeys: NewKey[]): void {
  for (const key of newKeys) opens.newKeys.add(key);
}

export function stop(): void {
  opens.store[Symbol.dispose]();
}
