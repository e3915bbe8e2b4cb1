import {
  type FileServer,
  type Invalidation,
  INVALIDATIONS_PATH,
  namesOf,
  O,
  parseInvalidation,
} from "../../9p/mod.ts";
import { SERIAL_XATTR } from "../../9p/client_only.ts";
import { linesOf } from "../../9p/watches/mod.ts";
import { Serial } from "./current/serial.ts";
import type { KernelCache } from "./kernel_cache.ts";
import { walkPath } from "./file_system.ts";
import { UNINTERRUPTED } from "./kernel/request.ts";

/** Reads what others change, for as long as this connection lasts. With a server that does not report it, leases stay short. */
export async function followInvalidations(
  { server, isLocal }: { readonly server: FileServer<object>; readonly isLocal?: boolean },
  cache: KernelCache,
  onChange: (change: Invalidation) => void,
  onBorrowed: () => void,
): Promise<void> {
  let node: object;
  let handle: unknown;
  try {
    node = await walkPath(server, namesOf(INVALIDATIONS_PATH));
    handle = await server.open?.(node, O.RDONLY, UNINTERRUPTED);
  } catch {
    return;
  }
  using serial = isLocal ? await serialOf(server, node) : undefined;
  onChange({});
  cache.reset(true);
  cache.serial = serial;
  try {
    for await (const lines of linesOf(server, node, handle, UNINTERRUPTED)) {
      for (const line of lines) {
        const change = parseInvalidation(line);
        if (change.isBorrowed) onBorrowed();
        else {
          onChange(change);
          cache.invalidate(change);
        }
        // A line that stands for dropped ones has their number.
        serial?.applied(Object.keys(change).length === 0 && JSON.parse(line).count || 1);
      }
    }
  } catch { /* The connection is lost, or the file is not what it should be. */ }
  cache.serial = undefined;
  cache.reset(false);
  await Promise.allSettled([server.close?.(node, handle, UNINTERRUPTED)]);
}

async function serialOf(server: FileServer<object>, node: object): Promise<Serial | undefined> {
  try {
    return Serial.open(new TextDecoder().decode(await server.getxattr!(node, SERIAL_XATTR, UNINTERRUPTED)));
  } catch {
    // Another 9P server publishes none. A lost connection is noticed by the first read.
    return undefined;
  }
}
