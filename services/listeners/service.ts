import { type Address, directSession, Engine, formatAddress, Service } from "../../9p/mod.ts";
import type { BulkStreams } from "../../faces/bulk/mod.ts";
import { type Config, formatListen, KEYS, type Listen, parseListen, refusal } from "../../node/config/mod.ts";
import { fillDemo } from "./demo.ts";
import { prepareSocketFolder, socketOf } from "../../node/home/mod.ts";
import { delegatedUser } from "../../node/users/mod.ts";
import { listChanges, runAll, without } from "../../node/service/changes.ts";
import { scheduler } from "../scheduler/service.ts";
import { declareService } from "../../node/service/declaration.ts";

/** Serves the tree by 9P: on the home's own socket, and where `listen` in lux9.yaml and `--listen` say. */
export const listeners = declareService({
  name: "listeners",
  needs: { scheduler },
  keys: { listen: KEYS.listen },
  home: ["run"],
  async start({ home, config, launch, users, call, servers, services }, { scheduler: { accounts } }) {
    let bulk: Promise<BulkStreams> | undefined;
    const engine: Engine = new Engine(servers.ownMounts.listenTo(services.tree), {
      principals: users.principals,
      accounts,
      openBulk: async (dir, by) => (await (bulk ??= bulkStreams(engine))).open(dir, by),
      onError: (report) => services.onError(report),
    });
    let demoFiles = 0;
    if (launch?.demo) {
      await using session = directSession(engine, users.owner);
      demoFiles = await fillDemo(session.server, call);
    }
    const service = new Service(engine);
    /** Each with the address that it got, which differs for port 0. */
    let open: { readonly listen: Listen; readonly address: Address }[] = [];
    const own = launch ? [ownSocket(home, launch.onlySocket)] : [];
    const wanted = ({ listen }: Config): Listen[] =>
      launch && launch.onlySocket === undefined
        ? [...own, ...[...listen, ...launch.listen].map(parseListen)]
        : own;
    const running = () => open.map(({ listen }) => formatListen(listen));

    function start({ address, users: believes, strict }: Listen): Address {
      return service.listen(address, {
        strict,
        identify: (uname, nUname) =>
          believes === "owner" && delegatedUser(uname, users) || users.identify(believes, uname, nUname),
      });
    }

    async function apply(config: Config): Promise<void> {
      const listens = wanted(config);
      const leaving = open;
      const kept = listens.map((listen) => {
        const at = leaving.findIndex((one) => formatListen(one.listen) === formatListen(listen));
        return at === -1 ? undefined : leaving.splice(at, 1)[0];
      });
      // Closed first: the same address may come back with other options.
      for (const { address } of leaving) await service.unlisten(address);
      open = [];
      await runAll(
        listens.map((listen, i) => () => open.push(kept[i] ?? { listen, address: start(listen) })),
      );
    }

    await apply(config).catch(async (thrown) => {
      await service.stop();
      throw thrown;
    });
    let hasSuccessor = false;
    return {
      engine,
      /** Another version takes over after the stop that follows. */
      expectSuccessor: () => void (hasSuccessor = true),
      demoFiles,
      addresses: () => open.map(({ address }) => formatAddress(address)),
      serve: (duplex, who) => service.serve(duplex, who),
      status: () => ({
        listen: running(),
        connections: service.connections.size,
        fids: engine.fids,
        bytesInFlight: engine.budget.used,
      }),
      async verify(next) {
        const listens = wanted(next);
        const changes = listChanges("listen", running(), listens.map(formatListen), [
          "listen on",
          "stop listening on",
        ]);
        const leaving = without(running(), listens.map(formatListen)).map((text) =>
          endpointOf(parseListen(text))
        );
        const probes: Address[] = [];
        try {
          for (const text of without(listens.map(formatListen), running())) {
            const listen = parseListen(text);
            try {
              if (!leaving.includes(endpointOf(listen))) probes.push(start({ ...listen, users: "none" }));
            } catch (thrown) {
              throw refusal(
                next,
                ["listen", listens.map(formatListen).lastIndexOf(text) - own.length],
                thrown,
              );
            }
          }
        } finally {
          await Promise.all(probes.map((address) => service.unlisten(address)));
        }
        return changes;
      },
      apply,
      stop: () => service.stop({ hasSuccessor }),
    };
  },
});

async function bulkStreams(engine: Engine): Promise<BulkStreams> {
  const { BulkStreams }: typeof import("../../faces/bulk/mod.ts") = await import(
    import.meta.resolve("../../faces/bulk/mod.ts")
  );
  return new BulkStreams({
    sessionFor: ({ user, session }) => directSession(engine, user, session),
    onError: (thrown) => engine.reportQuiet(thrown),
  });
}

/** Two listeners with the same result may exclude each other. */
function endpointOf({ address }: Listen): string | number {
  return address.net === "tcp" ? address.port : formatAddress(address);
}

function ownSocket(home: string, path = socketOf(home)): Listen {
  prepareSocketFolder(home);
  // Not by a dial string: a path may have the characters that those are made of.
  return { address: { net: "unix", path }, users: "owner", strict: false };
}
