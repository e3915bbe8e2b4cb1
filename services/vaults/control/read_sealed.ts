import { orAborted } from "../../../lib/async/or_aborted.ts";
import type { Command } from "./commands.ts";
import { connect, type VaultLocation } from "../locations.ts";
import { HEADS, lockWhenFree } from "../store/mod.ts";
import type { VaultsHost } from "../vaults_host.ts";

/** For a command that cannot reach a vault node itself: the vault's folders, a folder's heads, or one sealed file in base64. */
export async function readSealed(
  host: VaultsHost,
  place: VaultLocation,
  { folder, name, isPeek }: Command<"read">,
  signal: AbortSignal,
): Promise<{ names?: string[]; bytes?: string }> {
  const store = await connect(host, place, signal);
  try {
    if (folder === undefined) return { names: await orAborted(store.folders(), signal) };
    await orAborted(lockWhenFree(store, folder, isPeek ? "peek" : "read", signal), signal);
    // A folder that was downloaded from a bucket finds its head only by this listing.
    const names = await orAborted(store.list(HEADS), signal);
    if (name === undefined) return { names };
    return { bytes: (await orAborted(store.get(name), signal))?.toBase64() };
  } finally {
    store.close();
  }
}
