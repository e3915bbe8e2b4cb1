/**
 * Keeps a Set or Map within `sizeMax`. `evict` gets the oldest keys and must remove them; by default it only does that.
 *
 * A sixteenth goes at a time: V8 finds the first key by stepping over the deleted ones, which takes 15 µs in a table of 65,536.
 */
export function evictOldest<K>(
  table: Set<K> | Map<K, unknown>,
  sizeMax: number,
  evict: (key: K) => void = (key) => table.delete(key),
): void {
  if (table.size <= sizeMax) return;
  const size = sizeMax - Math.floor(sizeMax / 16);
  for (const key of table.keys()) {
    evict(key);
    if (table.size <= size) return;
  }
}
