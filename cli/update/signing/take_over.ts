/** Passes the volume of a repository to this node, so that it can publish in the place of another one. */
import type { Tree } from "../../../9p/mod.ts";
import { ignoreErrno } from "../../../os/mod.ts";
import { Exit } from "../../base/exit.ts";
import { meshStatusOf, orderMesh } from "../../../services/jobs/mesh/order_mesh.ts";
import type { RepositoryKind } from "./publishing.ts";

export interface Takeover {
  /** The node that owns the volume so far. */
  readonly owner: string;
  run(): Promise<void>;
}

/** Undefined if this node may write the volume already. Throws with the missing step if it cannot take the volume over. */
export async function planTakeover(tree: Tree, { volume }: RepositoryKind): Promise<Takeover | undefined> {
  if (!await ignoreErrno(["ENOENT"], tree.stat("/mesh/status.json"))) return undefined;
  const { volumes, node, role } = await meshStatusOf(tree);
  const shared = volumes.find(({ here }) => here?.name === volume) ??
    volumes.find(({ name }) => name === volume);
  if (shared?.access === undefined) return undefined;
  const { name, here, access, sharer } = shared;
  if (here === undefined) {
    throw new Exit(
      "failed",
      `This node has no replica of the volume ${name}: run lux9 subscribe ${name} first`,
    );
  }
  if (here.state === "arriving") {
    throw new Exit("failed", `The volume ${name} is still arriving: run lux9 status --wait first`);
  }
  if (access === "write") return undefined;
  if (role !== "admin") {
    throw new Exit(
      "failed",
      `Only ${sharer} may write the volume ${name}: first run lux9 share ${name} --owner ${node} on an admin`,
    );
  }
  return { owner: sharer, run: () => orderMesh(tree, ["share", name, `owner=${node}`]) };
}
