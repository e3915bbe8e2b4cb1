import { exchangeServer } from "../../servers/sync/mod.ts";
import { declareService, type Server } from "../../node/service/declaration.ts";
import { volumes } from "../volumes/service.ts";

/** `/sync`: a file for each volume, by which its copies exchange changes. */
export const sync = declareService({
  name: "sync",
  needs: { volumes },
  paths: { sync: { kind: "blocking", isReserved: true } },
  async start({ namespace, owned, call }, { volumes: { volumes } }) {
    const exchanges = exchangeServer({
      names: () => volumes.served(),
      open: async (name) => await (await volumes.store(name)).exchange(),
    }, owned);
    await namespace.mount(exchanges as Server, "/sync", call, { label: "sync" });
    return {};
  },
});
