import {
  type Address,
  directSession,
  Engine,
  formatAddress,
  type LockRecord,
  Service,
} from "../../../9p/mod.ts";
import type { BulkStreams } from "../../../faces/client/bulk/mod.ts";
import {
  type Config,
  formatListen,
  KEYS,
  type Listen,
  parseListen,
  refusal,
} from "../../../node/config/mod.ts";
import { releaseAbandoned } from "./abandoned_lock.ts";
import { restoreDiskLocks } from "./restore_disk_locks.ts";
import { within } from "../../../lib/async/pause.ts";
import { fillDemo } from "./demo.ts";
import { LockJournalFile } from "./lock_journal.ts";
import { prepareSocketFolder, socketOf } from "../../../node/home/mod.ts";
import { delegatedUser } from "../../../node/users/mod.ts";
import { addRemark, listChanges, runAll, withFlags, without } from "../../../node/service/changes.ts";
import { scheduler } from "../scheduler/service.ts";
import { declareService } from "../../../node/service/declaration.ts";
import {
  hasAddress,
  missingAddressText,
  openWhenPresent,
  type WaitingListener,
  waitingText,
} from "../../../lib/io/own_address.ts";
import { reasonOf } from "../../../os/mod.ts";

/** A served disk that hangs must not stop the start. */
const RESTORE_MS = 1000;

interface Entry {
  readonly listen: Listen;
  /** The address that it got, which differs for port 0. Undefined while it waits. */
  address?: Address;
  /** Set while the machine lacks its address. */
  waiting?: { reason: string; readonly retries: AbortController };
}

/** Serves the tree by 9P: on the home's own socket, and where `listen` in lux9.yaml and `--listen` say. */
export const listeners = declareService({
  name: "listeners",
  needs: { scheduler },
  keys: { listen: KEYS.listen },
  home: ["run"],
  async start({ home, config, launch, users, call, servers, services }, { scheduler: { accounts } }) {
    let bulk: Promise<BulkStreams> | undefined;
    const stopped = new AbortController();
    const journal = launch && launch.onlySocket === undefined
      ? new LockJournalFile(`${home}/run/locks`, (thrown) => queueMicrotask(() => engine.reportQuiet(thrown)))
      : undefined;
    const asOwner = { user: users.owner, signal: stopped.signal };
    // The first calls come while the engine is made.
    const onAbandoned = (lock: LockRecord) => queueMicrotask(() => releaseAbandoned(engine, lock, asOwner));
    const engine: Engine = new Engine(servers.ownMounts.listenTo(services.tree), {
      principals: users.principals,
      accounts,
      grace: journal && { journal, onAbandoned },
      openBulk: async (dir, by) => (await (bulk ??= bulkStreams(engine))).open(dir, by),
      onError: (report) => services.onError(report),
    });
    await within(RESTORE_MS, restoreDiskLocks(engine, asOwner));
    let demoFiles = 0;
    if (launch?.demo) {
      await using session = directSession(engine, users.owner);
      demoFiles = await fillDemo(session.server, call);
    }
    const service = new Service(engine);
    let entries: Entry[] = [];
    const own = launch ? [ownSocket(home, launch.onlySocket)] : [];
    const wanted = ({ listen }: Config): Listen[] =>
      launch && launch.onlySocket === undefined
        ? [...own, ...withFlags(listen, launch.listen).map(parseListen)]
        : own;
    const running = () => entries.map(({ listen }) => formatListen(listen));
    const waiting = (): WaitingListener[] =>
      entries.flatMap(({ listen, waiting }) =>
        waiting ? [{ address: formatAddress(listen.address), reason: waiting.reason }] : []
      );

    function start({ address, users: authMode, strict }: Listen): Address {
      return service.listen(address, {
        strict,
        identify: (uname, nUname) =>
          authMode === "owner" && delegatedUser(uname, users) || users.identify(authMode, uname, nUname),
      });
    }

    async function startOrWait(listen: Listen): Promise<Entry> {
      const host = await missingHost(listen);
      if (host === undefined) return { listen, address: start(listen) };
      const waiting = { reason: missingAddressText(host), retries: new AbortController() };
      const entry: Entry = { listen, waiting };
      const open = () => {
        entry.address = start(listen);
        entry.waiting = undefined;
      };
      void openWhenPresent(host, waiting.retries.signal, open, (thrown) => waiting.reason = reasonOf(thrown));
      return entry;
    }

    async function stop(hasSuccessor: boolean): Promise<void> {
      for (const { waiting } of entries) waiting?.retries.abort();
      stopped.abort();
      await service.stop({ hasSuccessor });
      await journal?.[Symbol.asyncDispose]();
    }

    async function apply(config: Config): Promise<void> {
      const listens = wanted(config);
      const leaving = entries;
      const kept = listens.map((listen) => {
        const at = leaving.findIndex((one) => formatListen(one.listen) === formatListen(listen));
        return at === -1 ? undefined : leaving.splice(at, 1)[0];
      });
      // Closed first: the same address may come back with other options.
      for (const { address, waiting } of leaving) {
        waiting?.retries.abort();
        if (address) await service.unlisten(address);
      }
      entries = [];
      await runAll(
        listens.map((listen, i) => async () => entries.push(kept[i] ?? await startOrWait(listen))),
      );
    }

    launch?.onServing?.();
    await apply(config).catch(async (thrown) => {
      await stop(false);
      throw thrown;
    });
    let hasSuccessor = false;
    return {
      engine,
      /** Another version takes over after the stop that follows. */
      expectSuccessor: () => void (hasSuccessor = true),
      demoFiles,
      addresses: () => entries.flatMap(({ address }) => address ? [formatAddress(address)] : []),
      waiting,
      serve: (duplex, who) => service.serve(duplex, who),
      status: () => ({
        listen: entries.filter(({ address }) => address).map(({ listen }) => formatListen(listen)),
        ...waiting().length > 0 && { listenWaiting: waitingText(waiting()) },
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
            const host = await missingHost(listen);
            if (host !== undefined) {
              addRemark(changes, `listen on ${text}`, missingAddressText(host));
              continue;
            }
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
      stop: () => stop(hasSuccessor),
    };
  },
});

async function bulkStreams(engine: Engine): Promise<BulkStreams> {
  const { BulkStreams }: typeof import("../../../faces/client/bulk/mod.ts") = await import(
    import.meta.resolve("../../../faces/client/bulk/mod.ts")
  );
  return new BulkStreams({
    sessionFor: ({ user, session }) => directSession(engine, user, session),
    onError: (thrown) => engine.reportQuiet(thrown),
  });
}

/** The listener's host, if this machine does not have its address now. */
async function missingHost({ address }: Listen): Promise<string | undefined> {
  return address.net === "tcp" && !await hasAddress(address.host) ? address.host : undefined;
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
