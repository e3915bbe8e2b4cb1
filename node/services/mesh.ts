import { KEYS } from "../config/mod.ts";
import { isInMesh } from "../home/mod.ts";
import { loadMesh } from "../load_mesh.ts";
import type { NodeMesh } from "../mesh/mod.ts";
import { agreed } from "./agreed.ts";
import { exported } from "./exported.ts";
import { log } from "./log.ts";
import { mounts } from "./mounts.ts";
import { policyFiles } from "./policy_files.ts";
import { declareService } from "./service.ts";
import { volumes } from "./volumes.ts";

/** `/mesh` and `/n`: the other nodes of a mesh. A node that is in none loads nothing of it. */
export const mesh = declareService({
  name: "mesh",
  needs: { volumes, log, exported, agreed, mounts, policyFiles },
  paths: { mesh: { kind: "blocking" }, dag: { kind: "blocking" }, n: { kind: "blocking" } },
  keys: { mesh: KEYS.mesh },
  async start(node, { volumes, log, exported: { exports }, agreed }) {
    let loaded: Promise<NodeMesh> | undefined;
    const load = () =>
      loaded ??= loadMesh().then(({ NodeMesh }) => new NodeMesh(node, { volumes, log, exports, agreed }));

    if (isInMesh(node.home)) await (await load()).start();
    return {
      commands: {
        mesh: async (line, by) => await (await load()).command(line.replace(/^\s*mesh\s*/, ""), by),
      },
      usage: "mesh init MESH NODE RECOVERY-KEY or mesh join INVITATION NODE",
      async stop() {
        await (await loaded?.catch(() => undefined))?.close();
      },
    };
  },
});
