import { decodeDescriptor } from "../../../state/chunks/mod.ts";
import { keyOf, partsOf, type StoredChunks } from "../objects/mod.ts";

/** Whether the vault has all chunks of some contents. It reads only their lists, and those only if `nearList` lacks them. */
export async function hasAllChunks(
  stored: StoredChunks,
  content: Uint8Array,
  nearList: (id: Uint8Array) => Uint8Array | undefined = () => undefined,
): Promise<boolean> {
  const entered = new Set<string>();
  for (const pieces = [decodeDescriptor(content)]; pieces.length > 0;) {
    const { id, depth, size } = pieces.pop()!;
    if (id === undefined || depth > 0 && entered.has(keyOf(id))) continue;
    if (!stored.has(id)) return false;
    if (depth === 0) continue;
    const list = nearList(id) ?? await stored.read(id);
    if (list === undefined) return false;
    entered.add(keyOf(id));
    pieces.push(...partsOf(list.slice(), { depth, size }));
  }
  return true;
}
