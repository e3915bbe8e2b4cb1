import { join } from "node:path";
import { AtFirstUse } from "../../node/service/at_first_use.ts";
import { declareService } from "../../node/service/declaration.ts";
import { exists } from "../../os/mod.ts";
import { agreed } from "../agreed/service.ts";
import { log } from "../base/log/service.ts";
import { folders } from "../folders/service.ts";
import { mesh } from "../mesh/service.ts";
import { volumes } from "../volumes/service.ts";

const load = (): Promise<typeof import("./turns.ts")> => import(import.meta.resolve("./turns.ts"));

/** Lets the next holder of `lux9 lock` see what the last one changed in shared volumes (docs/design/finality.md#passing-files-on). */
export const handover = declareService({
  name: "handover",
  needs: { agreed, log, volumes, mesh, folders },
  start(node, { agreed, log, volumes, mesh, folders }) {
    const folder = join(node.home, "agreed.d", "turns");
    const turns = new AtFirstUse(async () =>
      new (await load()).Turns({
        agreed: await agreed.load(),
        mesh,
        volumes,
        folders,
        onError: (path, thrown) => log.failure("lock", path, thrown),
      }, folder)
    );
    agreed.setHandover({
      isNeeded: () => (mesh.running?.kept.membership.volumes.size ?? 0) > 0,
      begin: async (held, skips) => (await turns.get()).begin(held, skips),
      finish: async (held) => (await turns.get()).finish(held),
      writeNote: (held) => turns.value?.writeNote(held),
    });
    folders.setLockedFiles((store, side, paths) => turns.value?.lockedFiles(store, side, paths) ?? 0);
    // A lost holder's late changes must be reported even if no command uses a lock here again.
    if (
      mesh.running && exists(folder) && Deno.readDirSync(folder).some(({ name }) => name.endsWith(".json"))
    ) {
      turns.get().catch((thrown) => log.failure("lock", folder, thrown));
    }
    return { stop: async () => (await turns.settled())?.close() };
  },
});
