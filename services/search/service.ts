import { socketOf } from "../../node/home/mod.ts";
import type { Search } from "./mod.ts";
import { mountOnDemand } from "../../node/service/mount_on_demand.ts";
import { mounts } from "../mounts/service.ts";
import { declareService } from "../../node/service/declaration.ts";
import { volumes } from "../volumes/service.ts";
import { ignoreErrno } from "../../os/mod.ts";

const load = (): Promise<typeof import("./mod.ts")> => import(import.meta.resolve("./mod.ts"));

/** `/search`: finds files by words in their names and contents. */
export const search = declareService({
  name: "search",
  needs: { mounts, volumes },
  paths: { search: { kind: "control" } },
  home: ["search"],
  async start(node, { volumes: { volumes } }) {
    const { home, namespace, owned, launch, onRested } = node;
    const socket = launch?.onlySocket ?? socketOf(home);
    const options = { namespace, owned, folder: `${home}/search`, socket, onRested };
    let running: Search | undefined;
    await mountOnDemand(node, "search", 0o555, async () => {
      running = new (await load()).Search(options);
      return running.files();
    });
    // The index keeps traces of deleted texts, so only deleting all of it removes a secret.
    volumes.purged.subscribe(() =>
      running ? running.forget() : ignoreErrno(["ENOENT"], Deno.remove(options.folder, { recursive: true }))
    );
    namespace.openToScopes.add(node.paths.defaults.get("search")!);
    return {
      options,
      status: () => running?.lastError ? { searchTrouble: running.lastError } : {},
      stop: () => running?.stop(),
    };
  },
});
