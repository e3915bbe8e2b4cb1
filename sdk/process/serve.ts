import {
  type Connection,
  type Duplex,
  Engine,
  Errno,
  type ErrorReport,
  type FileServer,
  NineError,
  reasonOf,
  Service,
} from "../../9p/mod.ts";
import { describeFault, logFault } from "./fault.ts";
import type { Loaded } from "./load_server.ts";
import { Users } from "./users.ts";

export interface Served extends Loaded {
  readonly engine: Engine;
  readonly session: Connection["session"];
  stop(): Promise<void>;
}

/** Serves the node's 9P connection. */
export function serve(loaded: Loaded, server: FileServer, duplex: Duplex): Served {
  const { name, owner, secrets } = loaded.order;
  const users = new Users(owner);
  const engine = new Engine(server, { principals: users.principals, onError });
  const service = new Service(engine, { poll: false });
  service.serve(duplex, {
    address: `srv:${name}`,
    strict: false,
    takesFlags: true,
    explain: (thrown) => explain(thrown, Object.values(secrets)),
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

/** The user who asked can read the reason in /log/errors, so it must not quote a secret. */
function explain(thrown: unknown, secrets: readonly string[]): string {
  const hide = (text: string) =>
    secrets.reduce((text, secret) => secret ? text.replaceAll(secret, "[secret]") : text, text);
  return thrown instanceof NineError ? hide(reasonOf(thrown)) : describeFault(thrown, hide);
}

/** A NineError is an answer, and an abort is how a cancelled request ends. Anything else is a fault, and belongs in the log. */
function onError({ thrown, errno, request, path }: ErrorReport): void {
  if (thrown instanceof NineError || errno === Errno.EINTR) return;
  logFault(thrown, `${request}${path ? ` ${path}` : ""}: `);
}
