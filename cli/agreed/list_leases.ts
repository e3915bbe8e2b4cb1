import type { Tree } from "../../9p/mod.ts";
import type { LeaseStatus } from "../../mesh/consensus/agreed/mod.ts";
import { printJson, printLines, table, visible } from "../base/output.ts";
import { ask } from "./ask.ts";

/** Prints all locks or all claims by name. `columns` tells the rest of a row. */
export async function listLeases(
  tree: Tree,
  prefix: "lock/" | "once/",
  json: boolean | undefined,
  columns: (lease: LeaseStatus) => string[],
): Promise<void> {
  const leases = (await ask(tree, { kind: "list", prefix })).leases
    .map((lease) => ({ ...lease, name: lease.name.slice(prefix.length) }))
    .sort((a, b) => a.name < b.name ? -1 : 1);
  if (json) return printJson(leases);
  printLines(table(leases.map((lease) => [lease.name, ...columns(lease)].map(visible))));
}
