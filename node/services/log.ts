import { Errno, errnoName, NineError } from "../../9p/mod.ts";
import type { ChangeEvent, View } from "../../namespace/mod.ts";
import { eventInScopes } from "../../policies/mod.ts";
import { type Log, log as logServer } from "../../servers/log/mod.ts";
import { KEYS } from "../config/mod.ts";
import { Reasons } from "../error_reasons.ts";
import { declareService, type Server, type Service } from "./service.ts";

export interface LogService extends Service, Pick<Log, "event" | "error"> {
  /** From now on `listener` is called after each change, as long as somebody reads events. */
  follow(listener: (event: ChangeEvent, view: View) => void): void;
  /** `listener` is told when somebody here begins to read events, and when nobody does any more. */
  onWatched(listener: (isWatched: boolean) => void): void;
}

/** `/log`: changes as they are made, and why requests failed. */
export const log = declareService({
  name: "log",
  paths: { log: { kind: "blocking" } },
  keys: { audit: KEYS.audit },
  async start({ namespace, owned, call, audit }): Promise<LogService> {
    const followers: ((event: ChangeEvent, view: View) => void)[] = [];
    const watching: ((isWatched: boolean) => void)[] = [];
    let unlisten: (() => void) | undefined;

    function tell(event: ChangeEvent, view: View): void {
      // Exchanges change no file by what is written to them.
      if (event.path.startsWith("/sync/")) return;
      logs.event(event, view);
      for (const follow of followers) follow(event, view);
    }

    const logs = logServer({
      ...owned,
      audit: () => audit.open(),
      inScopes: eventInScopes,
      invalidations: (listener) => namespace.events.listenForCache(listener),
      onWatched(isWatched) {
        unlisten?.();
        unlisten = isWatched ? namespace.events.listen(tell) : undefined;
      },
      onWatchedHere(isWatched) {
        for (const listener of watching) listener(isWatched);
      },
    });

    const reasons = new Reasons();
    const files = logs.server as Server;
    const server: Server = {
      ...files,
      getxattr(node, name, call) {
        const value = reasons.attribute(name, call) ?? files.getxattr?.(node, name, call);
        if (value) return value;
        throw new NineError("EOPNOTSUPP", "The files of /log have no extended attributes");
      },
    };

    audit.onTrouble = (code, reason) =>
      logs.error({ user: owned.uid, request: "audit", path: "/log/audit", code, reason });

    await namespace.mount(server, "/log", call, { label: "log", isExportable: true });
    return {
      event: logs.event,
      error: logs.error,
      follow: (listener) => void followers.push(listener),
      onWatched: (listener) => void watching.push(listener),
      onError(report) {
        const { user, request, path, errno, reason } = report;
        // That a file lacks an attribute is an answer: Linux asks before each write, and would push out all else.
        if (request === "Txattrwalk" && errno === Errno.ENODATA) return;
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
