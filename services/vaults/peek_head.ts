import { orAborted } from "../../lib/async/or_aborted.ts";
import type { Head } from "./head/mod.ts";
import { connect, type VaultLocation } from "./locations.ts";
import { HEADS } from "./store/mod.ts";
import type { VaultsHost } from "./vaults_host.ts";
import { ignoreErrno } from "../../os/mod.ts";

/** The newest head of a folder, without waiting for its lock. Undefined if it cannot be read with this paper key. */
export async function peekHead(
  host: VaultsHost,
  where: { place: VaultLocation; folder: string },
  paperKey: string,
  signal: AbortSignal,
): Promise<Head | undefined> {
  return (await peekSignedHead(host, where, { paperKey }, signal))?.head;
}

/** As `peekHead`, but also with a node's own secrets. `by` is the key that signed the head. */
export async function peekSignedHead(
  host: VaultsHost,
  { place, folder }: { place: VaultLocation; folder: string },
  keys: { paperKey: string } | { secrets: readonly Uint8Array[] },
  signal: AbortSignal,
): Promise<{ head: Head; by: string } | undefined> {
  const { identityOf, openHead }: typeof import("./format/mod.ts") = await import(
    import.meta.resolve("./format/mod.ts")
  );
  const identities = "paperKey" in keys ? [keys.paperKey] : keys.secrets.map(identityOf);
  const store = await connect(host, place, signal);
  async function read(): Promise<{ head: Head; by: string } | undefined> {
    await store.lock(folder, "peek");
    for (const file of (await store.list(HEADS)).sort().slice(-2).reverse()) {
      const sealed = await store.get(file);
      const opened = sealed && await openHead(sealed, identities);
      if (opened) return opened;
    }
  }
  try {
    // The folder may belong to another user, or to a later release.
    return await orAborted(ignoreErrno(["EACCES", "ENOENT", "EPROTO", "ECONNRESET"], read()), signal);
  } finally {
    store.close();
  }
}
