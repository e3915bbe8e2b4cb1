import { declareService } from "../../node/service/declaration.ts";
import { jsonText } from "../../node/service/status_text.ts";
import { folders } from "../folders/service.ts";
import { mesh } from "../mesh/service.ts";
import { volumes } from "../volumes/service.ts";

const load = (): Promise<typeof import("./visible_places.ts")> =>
  import(import.meta.resolve("./visible_places.ts"));

/** `/places.json`: the folders in which users keep files. Every reader, also a token with scopes, gets those that it may list. */
export const places = declareService({
  name: "places",
  needs: { volumes, mesh, folders },
  paths: { "places.json": { kind: "control", givesWay: true } },
  start: (node, { volumes: { volumes }, mesh, folders }) => ({
    files: {
      "places.json": {
        mode: 0o444,
        isListed: false,
        async text(call) {
          const { visiblePlaces } = await load();
          const facts = {
            volumes: volumes.served(),
            synced: folders.declared(),
            isShared: (volume: string) => mesh.copyOf(volume) !== undefined,
          };
          return jsonText(await visiblePlaces(node, facts, call));
        },
      },
    },
  }),
});
