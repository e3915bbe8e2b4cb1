import { idOfKey } from "./stored_chunks.ts";
import type { OpenVault } from "./open_vault.ts";

/** A claim keeps a damaged pack in the catalog after its repair. That is no damage if other packs have all its chunks. */
export async function forgetReplacedPacks(vault: OpenVault): Promise<void> {
  for (const name of await replacedPacks(vault, new Set(vault.head.damaged))) {
    vault.objects.damage.delete(name);
  }
}

/** Those of these packs whose chunks are all in sound packs too. */
export async function replacedPacks(
  vault: OpenVault,
  known: Pick<ReadonlySet<string>, "has" | "size">,
): Promise<string[]> {
  const chunks = await vault.chunks();
  if (known.size === 0 || chunks.catalog.parts.some(({ name }) => vault.objects.damage.has(name))) return [];
  const replaced: string[] = [];
  for await (const pack of chunks.catalog.listings((name) => known.has(name))) {
    if (pack.chunks.every(({ id }) => chunks.placesOf(idOfKey(id)).length > 0)) replaced.push(pack.ref.name);
  }
  return replaced;
}
