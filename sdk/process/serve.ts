import {
  type Connection,
  type Duplex,
  Engine,
  type ErrorReport,
  type FileServer,
  NineError,
  Service,
} from "../../9p/mod.ts";
import { logFault } from "./fault.ts";
import type { Loaded } from "./load_server.ts";
import { Users } from "./users.ts";

export interface Served extends Loaded {
  readonly engine: Engine;
  readonly session: Connection["session"];
  stop(): Promise<void>;
}

/** Serves the node's 9P connection. */
export function serve(loaded: Loaded, server: FileServer, duplex: Duplex): Served {
  const { name, owner } = loaded.order;
  const users = new Users(owner);
  const engine = new Engine(server, { principals: users.principals, onError });
  const service = new Service(engine, { poll: false });
  service.serve(duplex, {
    address: `srv:${name}`,
    strict: false,
    identify: (uname, nUname) => users.identify(uname, nUname),
  });
  const [{ session }] = service.connections;
  return {
    ...loaded,
    engine,
    session,
    async stop() {
      await service.stop();
      await loaded.module.stop?.();
    },
  };
}

/** A NineError is an answer. Anything else is a fault of the server, and belongs in its log. */
function onError({ thrown, request, path }: ErrorReport): void {
  if (!(thrown instanceof NineError)) logFault(thrown, `${request}${path ? ` ${path}` : ""}: `);
}
