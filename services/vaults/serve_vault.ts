import type { Duplex } from "../../9p/mod.ts";
import { accessTo, type Key } from "../../mesh/membership/mod.ts";
import type { RunningMesh } from "../../mesh/runtime/mod.ts";
import { folderName, FolderStore, serveStore } from "./store/mod.ts";

/** Each stream may hold one object in memory. */
const STREAMS_OF_MEMBER = 16;

/**
 * This node as a vault. A member may read and change a volume's folder as it may the volume; an admin may read all.
 * A guest only reads, since the encrypted objects do not show whether a change is an upload or a purge.
 */
export class VaultServer {
  readonly #streams = new Map<Duplex, Key>();

  constructor(readonly root: string) {}

  async serve(mesh: RunningMesh, key: Key, duplex: Duplex): Promise<void> {
    const count = [...this.#streams.values()].filter((each) => each === key).length;
    if (!mesh.kept.self?.isVault || count >= STREAMS_OF_MEMBER) return duplex.close();
    this.#streams.set(duplex, key);
    try {
      await Deno.mkdir(this.root, { recursive: true, mode: 0o700 });
      await serveStore(duplex, new FolderStore(this.root), (folder) => {
        const { members, volumes } = mesh.kept.membership;
        const member = members.get(key);
        if (member === undefined || member.removed || !mesh.kept.self?.isVault) return undefined;
        const share = [...volumes.values()].find(({ id }) => folderName(id) === folder);
        // An admin also clears up after a volume that is no longer shared.
        if (share === undefined) return member.role === "admin" ? "write" : undefined;
        const access = accessTo(share, member);
        if (member.only && access === "write") return "guest";
        return access ?? (member.role === "admin" ? "read" : undefined);
      }, () => mesh.bytesPerSecondTo(key));
    } finally {
      this.#streams.delete(duplex);
    }
  }
}
