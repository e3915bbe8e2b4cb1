import { type Content, type Incoming, MERGE_BYTES_MAX, parseKey, unpackVersion } from "../../tree/mod.ts";
import type { Stored } from "../protocol/sync_store.ts";

/**
 * The contents that validated records refer to, merge bases included, each once and in the order of their first use.
 * `onRecord` is called after each record, with the number of contents so far.
 */
export function contentsIn(
  changes: Iterable<Incoming["changes"]>,
  onRecord?: (count: number) => void,
): Stored[] {
  const found = new Map<string, Stored>();
  const add = ({ size, descriptor }: Pick<Content, "size" | "descriptor">, isMerged: boolean) => {
    if (size === 0 && descriptor.length === 0) return;
    const name = `${size} ${descriptor.toHex()}`;
    const isNeeded = isMerged && size <= MERGE_BYTES_MAX || found.get(name)?.isNeeded === true;
    found.set(name, { size, descriptor, isNeeded });
  };
  for (const each of changes) {
    for (const puts of each.values()) {
      for (const { key, payload } of puts) {
        const parts = parseKey(key);
        if (!parts || !payload || parts.kind !== "content" && parts.kind !== "lost") continue;
        const version = unpackVersion(payload, parts.node);
        add(version, version.text);
        for (const base of version.bases ?? []) add(base, true);
      }
    }
    onRecord?.(found.size);
  }
  return [...found.values()];
}
