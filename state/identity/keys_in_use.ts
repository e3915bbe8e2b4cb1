import { Buffer } from "node:buffer";
import { existsSync } from "node:fs";
import { basename, dirname, join } from "node:path";
import { openSqlite } from "../../lib/sqlite.ts";
import { DATABASE } from "../guard/mod.ts";
import { metaOf } from "../store/mod.ts";
import { listDirectory } from "../../os/libc/mod.ts";

/** A replica's folder, its volume's id, and the 32 secret bytes of its key. */
export interface Signing {
  readonly folder: string;
  readonly volume: string;
  readonly secret: Uint8Array;
}

/**
 * Whether another replica of the volume in the same home uses this key. Each needs its own: once a key has
 * made a statement, replicas do not wait for a silent second replica with that key. An unreadable database
 * counts as not using the key, which at worst forces a rejoin.
 */
export function isKeyInUse({ folder, volume, secret }: Signing): boolean {
  const home = dirname(folder);
  return listDirectory(home).some((name) => {
    const path = join(home, name, DATABASE);
    // Skip unfinished clones, whose key is not decided yet.
    if (name.startsWith(".") || name === basename(folder) || !existsSync(path)) return false;
    try {
      using db = openSqlite(path, { readOnly: true });
      const other = metaOf(db, "secret");
      return metaOf(db, "volume") === volume && other instanceof Uint8Array &&
        Buffer.compare(other, secret) === 0;
    } catch {
      return false;
    }
  });
}

/** Locks the home, so that its other volumes cannot take a key until the result is disposed. */
export function holdKeys(folder: string): Disposable {
  const home = Deno.openSync(dirname(folder));
  home.lockSync(true);
  return home;
}
