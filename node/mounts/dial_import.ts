import { dirname } from "node:path";
import { type Address, dial, type Duplex, NineError } from "../../9p/mod.ts";
import { readMounts } from "../../servers/host/mod.ts";

/**
 * Connects to the server of an import, and throws what `dial` throws. EBUSY for a socket in a mount of Lux9: Deno connects on
 * the main thread, which would then wait for this very node.
 */
export async function dialImport(address: Address, signal: AbortSignal): Promise<Duplex> {
  if (address.net === "unix") {
    // Another thread follows the links.
    const path = await Deno.realPath(address.path).catch(() => nearestFolder(address.path));
    const mount = readMounts().find((one) =>
      one.type === "fuse.lux9" && `${path}/`.startsWith(`${one.path}/`)
    );
    if (mount) {
      throw new NineError(
        "EBUSY",
        `${address.path} is in a mount of Lux9 (${mount.path}): put the socket elsewhere`,
      );
    }
  }
  return await dial(address, signal);
}

/** The real path of the nearest existing ancestor of a missing path. */
function nearestFolder(path: string): Promise<string> {
  const above = dirname(path);
  return Deno.realPath(above).catch(() => above === path ? above : nearestFolder(above));
}
