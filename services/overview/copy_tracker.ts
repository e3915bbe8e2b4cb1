import type { Delivery, Line, Overview } from "./line.ts";
import { lineKey, linesOf } from "./outcomes.ts";

/** Follows the changes from before a wait to the other nodes. A node that has had them once is done, although programs go on writing. */
export class CopyTracker {
  /** The keys of the volumes and nodes that are done. */
  readonly done = new Set<string>();
  /** For each node and volume: the time, by that node's clock, at which the changes had reached its replica. */
  readonly #arrivedMs = new Map<string, number>();

  /** Takes an overview from after the folders were scanned. Returns the lines that are still worth waiting for. */
  awaited(overview: Overview): Line[] {
    const copies = linesOf(overview, "volume", "node");
    for (const line of copies) {
      const delivered = line.deliveries?.map((delivery) => this.#isDelivered(line.name, delivery));
      if (line.level === "ok" || line.isSent || delivered?.every(Boolean)) this.done.add(lineKey(line));
    }
    const isVaultBehind = (node: string) =>
      linesOf(overview, "vault").some(({ name, level, problem }) =>
        level !== "ok" && !problem && name.endsWith(` in ${node}`)
      );
    return copies.filter((line) =>
      (line.level === "working" || line.isPending) && !this.done.has(lineKey(line)) ||
      line.isAway && isVaultBehind(line.name)
    );
  }

  /** Whether the changes have reached the node's replica, and its folders have caught up with that moment. */
  #isDelivered(node: string, { volume, hasArrived, folders }: Delivery): boolean {
    const key = JSON.stringify([node, volume]);
    if (hasArrived && !folders) this.#arrivedMs.set(key, -Infinity);
    else if (hasArrived) this.#arrivedMs.getOrInsert(key, folders!.nowMs);
    return (folders?.copiedMs ?? -Infinity) >= (this.#arrivedMs.get(key) ?? Infinity);
  }
}
