import {
  type Connection,
  type Duplex,
  Engine,
  Errno,
  type ErrorReport,
  type FileServer,
  reasonOf,
  Service,
} from "../../9p/mod.ts";
import { describeFault, logFault } from "./fault.ts";
import type { Loaded } from "./load_server.ts";
import { Users } from "./users.ts";
import { failedPathOf, isOwnError } from "./tree_errors.ts";
import { REASON_SEPARATOR } from "../../9p/outcomes/mod.ts";
import { withoutMiddle } from "../../lib/text/without_middle.ts";

/** Leaves room for the separator in a reply. */
const REASON_CHARS_MAX = 999;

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
    takesFlags: true,
    explain: (thrown) => explain(firstOf(thrown), loaded.order),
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

/** The server's own errors are for the user who asked. Any other exception may quote anything, and is for the owner. */
function explain(thrown: unknown, { name, secrets, keepsFfi }: Loaded["order"]): string {
  const hide = (text: string) =>
    Object.values(secrets).filter(Boolean).flatMap(spellingsOf)
      .reduce((text, secret) => text.replaceAll(secret, "[secret]"), text).replaceAll(REASON_SEPARATOR, " ");
  if (!isOwnError(thrown)) {
    const forAll = `The server ${name} failed: lux9 server logs ${name} tells its node's owner why`;
    return forAll + REASON_SEPARATOR + describeFault(thrown, hide);
  }
  const reason = withoutMiddle(hide(reasonOf(thrown)), REASON_CHARS_MAX);
  // Lux9's servers for the machine name its paths. Without the separator, a reason stays in this node's log.
  return keepsFfi ? reason : reason + REASON_SEPARATOR;
}

/** A secret as it is, and as it stands in a URL. */
function spellingsOf(secret: string): string[] {
  return [
    secret,
    encodeURIComponent(secret.toWellFormed()),
    `${new URLSearchParams({ "": secret })}`.slice(1),
  ];
}

/** Where closing a file failed after another error, that first error counts. */
function firstOf(thrown: unknown): unknown {
  return thrown instanceof SuppressedError ? firstOf(thrown.suppressed) : thrown;
}

/** The server's own error is an answer, and an abort is how a cancelled request ends. Anything else belongs in the log. */
function onError(report: ErrorReport): void {
  const { errno, request, path } = report;
  const thrown = firstOf(report.thrown);
  if (isOwnError(thrown) || errno === Errno.EINTR) return;
  // A server that mirrors a folder of the tree gets this for every missing name.
  if (request === "Twalk" && errno === Errno.ENOENT && failedPathOf(thrown)) return;
  logFault(thrown, `${request}${path ? ` ${path}` : ""}: `);
}
