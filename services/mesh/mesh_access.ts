import type { Duplex } from "../../9p/mod.ts";
import type { Member } from "../../mesh/membership/mod.ts";
import type { MeshPart, RunningMesh } from "../../mesh/runtime/mod.ts";
import { NineError, type Subscribers } from "../../os/mod.ts";

/** The mesh as other services use it. They need not know when the node joins or leaves one. */
export interface MeshAccess {
  /** Attaches a part to the node's mesh, and to each one that it enters later. */
  use(part: MeshPart): void;
  /**
   * Takes the streams of a declared kind. Every member can open one, so `serve` checks the member's role or rights. It
   * closes the stream when it is done. If it fails, the stream is closed and the reason logged.
   */
  accept(word: string, serve: (duplex: Duplex, member: Member, argument: string) => Promise<unknown>): void;
  /** Opens a stream to the named member. EOPNOTSUPP if its release lacks the kind. */
  dial(node: string, kind: string, signal?: AbortSignal): Promise<Duplex>;
}

export function meshAccess(
  running: () => RunningMesh | undefined,
  entered: Subscribers<[RunningMesh]>,
  onFailure: (word: string, member: Member, thrown: unknown) => void,
): MeshAccess {
  function use(part: MeshPart): void {
    entered.subscribe((mesh) => mesh.use(part));
    running()?.use(part);
  }
  return {
    use,
    accept: (word, serve) =>
      use({
        take({ kind, duplex }, member) {
          if (kind.split(" ")[0] !== word) return false;
          Promise.try(serve, duplex, member, kind.slice(word.length + 1)).catch((thrown) => {
            duplex.close();
            onFailure(word, member, thrown);
          });
          return true;
        },
      }),
    async dial(node, kind, signal) {
      const mesh = running();
      if (mesh === undefined) throw inNoMesh();
      return await mesh.connect(mesh.kept.named(node).key, kind, signal);
    },
  };
}

export function inNoMesh(): NineError {
  return new NineError(
    "ENOENT",
    "This node is in no mesh: lux9 mesh init NAME founds one, lux9 join INVITATION joins one",
  );
}
