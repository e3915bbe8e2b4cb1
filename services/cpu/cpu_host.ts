import type { Duplex, Export, User } from "../../9p/mod.ts";
import type { RunningMesh } from "../../mesh/runtime/mod.ts";
import type { Limits } from "../../lib/supervisor/confine/mod.ts";
import type { MeshAccess } from "../mesh/mesh_access.ts";
import type { ServiceContext } from "../../node/service/declaration.ts";

/** The key `cpu` of lux9.yaml. */
export interface CpuSettings {
  readonly jobs?: number;
  readonly limits?: Limits;
}

/** The parts of a node that jobs need. */
export interface CpuHost extends Pick<MeshAccess, "dial"> {
  readonly node: ServiceContext & { readonly config: { readonly cpu?: CpuSettings } };
  /** Where the offers to detached jobs are kept. */
  readonly offersFile: string;
  mesh(): RunningMesh | undefined;
  /** The paths that lux9.yaml opens to a node. */
  exportsTo(node: string): readonly Export[];
  /** Whether a member meets the level of attestation that a share requires. */
  isAttested(share: string, member: string): boolean;
  placesOf(volume: string): readonly string[];
  hasLocalFiles(volume: string): Promise<boolean>;
}

/** A folder that can be served to a job. */
export interface Served {
  /** Its path in the tree that `serve` serves. */
  readonly root: string;
  /** It is a folder of the tree, and the job may not run translators there. */
  readonly hidesOutputs?: boolean;
  serve(duplex: Duplex): void;
  close?(): void;
}

/** A path of the node's tree, for another node that has these exports and no others. Throws if they do not reach it. */
export async function servedFromTree(
  { node }: CpuHost,
  name: string,
  root: string,
  exports: () => readonly Export[],
): Promise<Served> {
  const user: User = {
    name: `node:${name}`,
    groups: new Set(),
    standing: "claimed",
    get exports() {
      return exports();
    },
  };
  const folder = await node.namespace.walkPath(root, node.call);
  const check = (action: "read" | "compute") => node.namespace.check(folder, action, { ...node.call, user });
  check("read");
  return {
    root,
    hidesOutputs: await Promise.try(check, "compute").then(() => false, () => true),
    serve: (duplex) => node.serve(duplex, { address: `cpu!${name}`, strict: false, identify: () => user }),
  };
}
