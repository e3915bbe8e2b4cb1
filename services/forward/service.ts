import { AtFirstUse } from "../../node/service/at_first_use.ts";
import { declareService } from "../../node/service/declaration.ts";
import { requireDirectOwner } from "../../node/users/mod.ts";
import { exported } from "../exported/service.ts";
import { servers } from "../hosting/service.ts";
import { mesh } from "../mesh/service.ts";
import { scheduler } from "../base/scheduler/service.ts";

const load = (): Promise<typeof import("./mod.ts")> => import(import.meta.resolve("./mod.ts"));

/** Carries the sockets of `lux9 forward` between two nodes, once `/net` has granted and made the connection. */
export const forward = declareService({
  name: "forward",
  needs: { mesh, servers, scheduler, exported },
  paths: { "forward.ctl": { kind: "control" } },
  streams: { net: /^$/ },
  start(node, { mesh, servers, scheduler, exported: { exports } }) {
    const loaded = new AtFirstUse(async () => {
      const { CommandSockets, NetSockets, Terms } = await load();
      const terms = new Terms(node, await scheduler.dispatcher());
      return {
        commands: new CommandSockets(node.home, mesh, terms),
        net: new NetSockets(servers.netChannel, terms),
      };
    });
    mesh.accept(
      "net",
      async (duplex, { name }) => (await loaded.get()).net.serve(duplex, exports.user(name)),
    );
    return {
      files: {
        "forward.ctl": {
          mode: 0o600,
          isListed: false,
          async answer(line, call) {
            requireDirectOwner(call, "hand sockets to the node");
            (await loaded.get()).commands.connect(line, call.user);
            return "";
          },
        },
      },
      stop: async () => (await loaded.settled())?.commands.stop(),
    };
  },
});
