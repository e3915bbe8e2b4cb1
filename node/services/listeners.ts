import { directSession, Engine, formatAddress, Service } from "../../9p/mod.ts";
import { formatListen, KEYS, type Listen, parseListen } from "../config/mod.ts";
import { fillDemo } from "../demo.ts";
import { prepareSocketFolder, socketOf } from "../home/mod.ts";
import { delegatedUser } from "../users/mod.ts";
import { declareService } from "./service.ts";

/** Serves the tree by 9P: on the home's own socket, and where `listen` in lux9.yaml and `--listen` say. */
export const listeners = declareService({
  name: "listeners",
  keys: { listen: KEYS.listen },
  async start({ home, config, launch, users, call, servers, services }) {
    const engine = new Engine(servers.ownMounts.listenTo(services.tree), {
      principals: users.principals,
      onError: (report) => services.onError(report),
    });
    let demoFiles = 0;
    if (launch?.demo) {
      await using session = directSession(engine, users.owner);
      demoFiles = await fillDemo(session.server, call);
    }
    const others = launch && launch.onlySocket === undefined ? [...config.listen, ...launch.listen] : [];
    const listens = launch ? [ownSocket(home, launch.onlySocket), ...others.map(parseListen)] : [];
    const service = new Service(engine);
    let addresses: string[];
    try {
      addresses = listens.map(({ address, users: believes, strict }) =>
        formatAddress(service.listen(address, {
          strict,
          identify: (uname, nUname) =>
            believes === "owner" && delegatedUser(uname, users) || users.identify(believes, uname, nUname),
        }))
      );
    } catch (thrown) {
      await service.stop();
      throw thrown;
    }
    return {
      engine,
      demoFiles,
      addresses: () => addresses,
      serve: (duplex, who) => service.serve(duplex, who),
      status: () => ({
        listen: listens.map(formatListen),
        connections: service.connections.size,
        fids: engine.fids,
        bytesInFlight: engine.budget.used,
      }),
      stop: () => service.stop(),
    };
  },
});

function ownSocket(home: string, path = socketOf(home)): Listen {
  prepareSocketFolder(home);
  // Not by a dial string: a path may have the characters that those are made of.
  return { address: { net: "unix", path }, users: "owner", strict: false };
}
