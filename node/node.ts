import {
  type DirectSession,
  directSession,
  Engine,
  formatAddress,
  type Principals,
  Service,
} from "../9p/mod.ts";
import { formatListen, type Listen, parseHttpListen, parseListen, readConfig } from "./config/mod.ts";
import { fillDemo } from "./demo.ts";
import { httpFolder, prepareHome, prepareSocketFolder, socketOf, takeHome } from "./home/mod.ts";
import { type RunningHttp, startHttp } from "./http/mod.ts";
import { type DataPlace, dataPlace } from "./services/data.ts";
import { buildTree } from "./tree.ts";
import { delegatedUser, loadUsers } from "./users/mod.ts";

export interface NodeOptions {
  readonly home: string;
  /** Beside the home's own unix socket and what `lux9.yaml` lists. */
  readonly listen: readonly string[];
  /** Listeners for HTTP, beside those in `lux9.yaml`. */
  readonly http?: readonly string[];
  /** The path of a socket that replaces all of these, for a node that runs only as long as one command. */
  readonly onlySocket?: string;
  /** Adds example files to `/data` before the first client is served. */
  readonly demo?: boolean;
  readonly version: string;
  /** Called when an idle volume's Worker has exited, and when HTTP requests have ceased. */
  readonly onRested?: () => void;
  /** After so long with nothing to do it does; 30 s if not given. */
  readonly restMs?: number;
}

export interface RunningNode {
  /** Dial strings, the home's own socket first. */
  readonly addresses: readonly string[];
  /** Where it serves HTTP. */
  readonly urls: readonly string[];
  /** What `/data` is, unless lux9.yaml says so. */
  readonly data: DataPlace | undefined;
  /** How many example files `demo` added. */
  readonly demoFiles: number;
  /** The numbers that users and groups have for its clients. */
  readonly principals: Principals;
  /** A session of the owner, for a client in this process. End it before `stop`. */
  directSession(): DirectSession;
  /** Finishes what is in flight, syncs, and leaves no socket behind. */
  stop(): Promise<void>;
}

/** How long a node waits for a command that holds its home: a script may ask for the status while the node starts. */
const COMMAND_MS = 8000;
const LOOK_MS = 50;

/** Starts a node: its home is locked, its tree built, and clients are served until `stop`. */
export async function startNode(options: NodeOptions): Promise<RunningNode> {
  const { home, onlySocket } = options;
  prepareHome(home);
  let taken = await takeHome(home);
  for (let waitedMs = 0; taken.by === "command" && waitedMs < COMMAND_MS; waitedMs += LOOK_MS) {
    await new Promise((done) => setTimeout(done, LOOK_MS));
    taken = await takeHome(home);
  }
  if (taken.by !== "nobody") throw taken.busy;
  const { lock } = taken;
  const started: Service[] = [];
  try {
    const config = readConfig(home);
    const users = loadUsers(config);
    const startedAt = new Date().toISOString();
    const others = onlySocket === undefined ? [...config.listen, ...options.listen] : [];
    const listens = [ownSocket(home, onlySocket), ...others.map(parseListen)];
    const http = onlySocket === undefined
      ? [...config.http ?? [], ...options.http ?? []].map(parseHttpListen)
      : [];
    // Services ask, and members of a mesh come, before there is a tree to serve.
    const serving: { engine?: Engine; service?: Service; http?: RunningHttp } = {};
    const tree = await buildTree({
      home,
      config,
      users,
      onRested: options.onRested,
      restMs: options.restMs,
      serve: (duplex, who) => serving.service ? serving.service.serve(duplex, who) : duplex.close(),
      status: () => ({
        version: options.version,
        pid: Deno.pid,
        startedAt,
        home,
        listen: listens.map(formatListen),
        ...serving.http && { http: serving.http.urls },
        ...serving.http?.troubles().length && { httpTrouble: serving.http.troubles().join("; ") },
        connections: serving.service?.connections.size ?? 0,
        fids: serving.engine?.fids ?? 0,
        bytesInFlight: serving.engine?.budget.used ?? 0,
        rssBytes: Deno.memoryUsage().rss,
      }),
    });
    const engine = serving.engine = new Engine(tree.server, {
      principals: users.principals,
      onError: (report) => tree.onError(report),
    });
    let demoFiles = 0;
    if (options.demo) {
      try {
        await using session = directSession(engine, users.owner);
        demoFiles = await fillDemo(session.server, {
          user: users.owner,
          signal: new AbortController().signal,
        });
      } catch (thrown) {
        await tree.close();
        throw thrown;
      }
    }
    const service = serving.service = new Service(engine);
    started.push(service);
    const addresses = listens.map(({ address, users: believes, strict }) =>
      formatAddress(service.listen(address, {
        strict,
        identify: (uname, nUname) =>
          believes === "owner" && delegatedUser(uname, users) || users.identify(believes, uname, nUname),
      }))
    );
    if (http.some(({ tls }) => tls.by === "acme")) {
      // The first use of TLS settles whom the whole process trusts, and a mesh must trust no authority. ACME brings its own roots.
      const { trustNoAuthority }: typeof import("../mesh/tls/mod.ts") = await import(
        import.meta.resolve("../mesh/tls/mod.ts")
      );
      trustNoAuthority();
    }
    if (http.length > 0) {
      const start = {
        listens: http,
        home,
        socket: socketOf(home),
        folder: httpFolder(home),
        version: options.version,
        users: { users: config.users, groups: config.groups },
      };
      serving.http = await startHttp(start, options.onRested).catch(async (thrown) => {
        // Clients may have written while the Worker started.
        await service.stop();
        await tree.close();
        throw thrown;
      });
    }
    return {
      addresses,
      urls: serving.http?.urls ?? [],
      data: dataPlace(home, config),
      demoFiles,
      principals: users.principals,
      directSession: () => directSession(engine, users.owner),
      async stop() {
        await serving.http?.stop();
        await service.stop();
        await tree.close();
        lock.release();
      },
    };
  } catch (thrown) {
    await Promise.all(started.map((service) => service.stop()));
    lock.release();
    throw thrown;
  }
}

function ownSocket(home: string, path = socketOf(home)): Listen {
  prepareSocketFolder(home);
  // Not by a dial string: a path may have the characters that those are made of.
  return { address: { net: "unix", path }, users: "owner", strict: false };
}
