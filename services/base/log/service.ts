import { WATCH_PATH } from "../../../9p/watches/mod.ts";
import type { ChangeEvent, View } from "../../../namespace/mod.ts";
import { Errno, errnoName, errnoOf, NineError, reasonOf, Subscribers } from "../../../os/mod.ts";
import { eventInScopes } from "../../../policies/mod.ts";
import { type Log, log as logServer } from "../../../servers/log/mod.ts";
import { AUDIT_FILES } from "../../../node/audit/mod.ts";
import { KEYS } from "../../../node/config/mod.ts";
import { ErrorReasons } from "./error_reasons.ts";
import { Serials } from "./serials.ts";
import { valueChanges } from "../../../node/service/changes.ts";
import { declareService, type Server, type Service } from "../../../node/service/declaration.ts";

export interface LogService extends Service, Pick<Log, "event" | "error"> {
  /** Logs a failure of the node's own work in `/log/errors`. */
  failure(request: string, path: string, thrown: unknown): void;
  /** Each change of a file, as long as somebody reads events. */
  readonly changed: Subscribers<[event: ChangeEvent, view: View]>;
  /** A client of this node has begun to read events, or the last one has stopped. */
  readonly watched: Subscribers<[isWatched: boolean]>;
  /** The first mount has begun to read invalidations, or the last one has stopped. */
  readonly mounted: Subscribers<[isMounted: boolean]>;
}

/** `/log`: changes as they are made, and why requests failed. */
export const log = declareService({
  name: "log",
  paths: { log: { kind: "blocking", isReserved: true } },
  keys: { audit: KEYS.audit },
  home: ["audit.d"],
  async start({ namespace, owned, call, audit, paths, servers }): Promise<LogService> {
    const changed: LogService["changed"] = new Subscribers();
    const watched: LogService["watched"] = new Subscribers();
    const mounted: LogService["mounted"] = new Subscribers();
    const serials = new Serials(namespace.events);
    let mounts = 0;
    let unlisten: (() => void) | undefined;

    function tell(event: ChangeEvent, view: View): void {
      // Exchanges change no file by what is written to them.
      if (event.path.startsWith("/sync/")) return;
      if (event.path === WATCH_PATH) return;
      // Nor does a search, and others need not hear of it.
      if (event.path === "/search/query" && paths.isControl("search")) return;
      logs.event(event, view);
      changed.emit(event, view);
    }

    const logs = logServer({
      ...owned,
      audit: () => audit.open(),
      inScopes: eventInScopes,
      invalidations(listener, session) {
        const stop = serials.listen(listener, session);
        if (++mounts === 1) mounted.emit(true);
        return () => {
          stop();
          if (--mounts === 0) mounted.emit(false);
        };
      },
      async watches(call, send) {
        const { DirectoryWatches } = await import("../../../mesh/remote_trees/events/mod.ts");
        return new DirectoryWatches(namespace, servers, call, send);
      },
      onWatched(isWatched) {
        unlisten?.();
        unlisten = isWatched ? namespace.events.listen(tell) : undefined;
      },
      onWatchedHere: (isWatched) => watched.emit(isWatched),
    });

    const reasons = new ErrorReasons();
    const files = logs.server as Server;
    const server: Server = {
      ...files,
      getxattr(node, name, call) {
        const value = reasons.attribute(name, call) ?? serials.attribute(name, call) ??
          files.getxattr?.(node, name, call);
        if (value) return value;
        throw new NineError("EOPNOTSUPP", "The files of /log have no extended attributes");
      },
    };

    audit.troubled.subscribe((code, reason) =>
      logs.error({ user: owned.uid, request: "audit", path: "/log/audit", code, reason })
    );

    await namespace.mount(server, "/log", call, { label: "log", isExportable: true });
    return {
      event: logs.event,
      error: logs.error,
      failure: (request, path, thrown) =>
        logs.error({
          user: owned.uid,
          request,
          path,
          code: errnoName(errnoOf(thrown)),
          reason: reasonOf(thrown),
        }),
      changed,
      watched,
      mounted,
      verify({ audit: next = {} }) {
        const isFewer = (next.files ?? AUDIT_FILES) < (audit.options.files ?? AUDIT_FILES);
        const loss = isFewer
          ? { irreversible: "the oldest files of the audit log go at its next rotation" }
          : {};
        return valueChanges("audit", audit.options, next, loss);
      },
      apply: (config) => void (audit.options = config.audit ?? {}),
      onError(report) {
        const { user, request, path, errno, reason } = report;
        // It is normal that a file lacks an extended attribute, or cannot have any. Linux asks before each write,
        // which would push all other errors out of the log.
        if (request === "Txattrwalk" && (errno === Errno.ENODATA || errno === Errno.EOPNOTSUPP)) return;
        if (errno !== Errno.ENOENT) reasons.add(report);
        logs.error(
          { user: user.name, request, ...(path ? { path } : {}), code: errnoName(errno), reason },
          user.scopes,
        );
      },
      stop: () => unlisten?.(),
    };
  },
});
