import type { IdOf } from "../../../state/chunks/mod.ts";
import { expandChunk, type Pack, unpackCatalog } from "../format/mod.ts";
import type { Head } from "../head/mod.ts";
import { keyOf, Objects, type OpenVault } from "../objects/mod.ts";
import { GROUPS } from "../store/mod.ts";

/**
 * Adds the packs of another head to the vault's catalog, for the restore points that came with that head. Each new pack is read
 * first: a made-up catalog could otherwise keep later updates from storing the chunks that it lists. Returns whether all of them were there.
 */
export async function adoptPacks(vault: OpenVault, other: Head, idOf: IdOf): Promise<boolean> {
  const { catalog } = await vault.chunks();
  await catalog.checkParts();
  const known = new Set(catalog.packs.map(({ name }) => name));
  // An object in a bucket's trash can still be read, but is not listed.
  const present = new Set<string>();
  for (const group of GROUPS) for (const name of await vault.objects.store.list(group)) present.add(name);
  // The other head's losses are not this one's.
  const objects = new Objects(vault.objects.store, vault.objects.work);
  let hasAll = true;
  for (const part of other.catalog) {
    if (vault.head.catalog.some(({ name }) => name === part.name)) continue;
    const listed = await objects.readCached(part);
    hasAll &&= listed !== undefined;
    const adopted: Pack[] = [];
    for (const pack of listed ? unpackCatalog(listed) : []) {
      const { name } = pack.ref;
      if (known.has(name)) continue;
      known.add(name);
      const bytes = present.has(name) && await objects.read(pack.ref);
      if (bytes && hasListedChunks(bytes, pack, idOf)) adopted.push(pack);
      else hasAll = false;
    }
    await catalog.append(adopted);
  }
  return hasAll;
}

export function hasListedChunks(bytes: Uint8Array, { chunks }: Pack, idOf: IdOf): boolean {
  let at = 0;
  return chunks.every(({ id, length, plainLength }) => {
    const chunk = expandChunk(bytes.subarray(at, at += length), plainLength);
    return chunk !== undefined && keyOf(idOf(chunk)) === id;
  });
}
