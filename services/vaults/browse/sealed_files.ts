import { NineError, reasonOf } from "../../../os/mod.ts";
import { HEADS, type VaultStore } from "../store/mod.ts";

/** An interrupted change leaves two heads, each with its spare. */
const HEAD_FILES_MAX = 4;

type Connection = Pick<VaultStore, "list" | "get" | "close">;

/** The encrypted files of one volume in a vault. */
export interface SealedFiles {
  /** The newest head files by name. Undefined if these are still the `known` ones. */
  heads(known: readonly string[] | undefined): Promise<Map<string, Uint8Array | undefined> | undefined>;
  /** Undefined if the object is missing. */
  get(name: string): Promise<Uint8Array | undefined>;
}

/**
 * Connects for each call. Nothing stays open in between, so no writer has to wait, the disk can be unmounted, and a vault that
 * was away works again as soon as it is back.
 */
export function sealedFiles(connect: (use: "heads" | "object") => Promise<Connection>): SealedFiles {
  async function connected<T>(use: "heads" | "object", act: (store: Connection) => Promise<T>): Promise<T> {
    let store: Connection | undefined;
    try {
      store = await connect(use);
      return await act(store);
    } catch (thrown) {
      // With the ENOENT of an unplugged disk, programs would conclude that the backup has no such file.
      throw new NineError("EIO", `The vault cannot be read: ${reasonOf(thrown)}`);
    } finally {
      store?.close();
    }
  }

  return {
    get: (name) => connected("object", (store) => store.get(name)),
    heads: (known) =>
      connected("heads", async (store) => {
        const names = (await store.list(HEADS)).sort().slice(-HEAD_FILES_MAX);
        if (names.join() === known?.join()) return undefined;
        const files = new Map<string, Uint8Array | undefined>();
        for (const name of names) files.set(name, await store.get(name));
        return files;
      }),
  };
}
