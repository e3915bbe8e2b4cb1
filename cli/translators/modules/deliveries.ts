import type { Delivery } from "../../../faces/client/modules/mod.ts";
import { print, visible } from "../../base/output.ts";

/** One line for each, beginning with its node or its translator. Returns false if one has failed. */
export function printDeliveries(deliveries: readonly Delivery[], by: "node" | "name"): boolean {
  for (const one of deliveries) print(visible(`  ${one[by] || one.publisher}: ${deliveryText(one)}`));
  return deliveries.every(({ state }) => state !== "failed");
}

export function deliveryText({ state, reason, publisher, node, name }: Delivery): string {
  return {
    installed: "installed",
    unapproved:
      `installed without the permissions that it requests: run lux9 translator allow ${name} on ${node}`,
    removed: `${publisher}'s version is gone`,
    kept: `not installed: ${reason}`,
    untrusted: `takes no translators from here: run lux9 translator trust ${publisher} there`,
    away: `away; a node that trusts ${publisher} catches up when the two meet`,
    old: "needs a newer Lux9 for this",
    failed: `failed, and is tried again each minute: ${reason}`,
  }[state];
}
