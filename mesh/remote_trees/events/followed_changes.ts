import { Errno, errnoOf, type FileServer, O, type RequestContext } from "../../../9p/mod.ts";
import type { ChangeEvent, Namespace } from "../../../namespace/mod.ts";
import { pause } from "../../../lib/async/pause.ts";
import { byNode, changesIn } from "./changes_in.ts";
import { OwnChanges } from "./own_changes.ts";

type Server = FileServer<object>;

/** The size of one read of events. */
const EVENTS_BYTES = 64 * 1024;
/** The pause before the events file is opened again after it has ended. */
const PAUSE_MS = 1000;
/** After these errors a peer is not asked again: it has no events for this node. */
const WITHOUT: readonly number[] = [Errno.ENOENT, Errno.EACCES, Errno.EPERM, Errno.ENOTDIR];

/** Reads the change events of other nodes, and repeats them here under the paths where their trees are mounted. */
export class FollowedChanges {
  readonly #following = new Map<Server, AbortController>();
  readonly #own: OwnChanges;

  constructor(readonly namespace: Namespace, readonly call: RequestContext) {
    this.#own = new OwnChanges(namespace.events);
  }

  /** Follows exactly these servers, each under its name. */
  renew(remotes: ReadonlyMap<Server, string>): void {
    for (const [server, aborter] of this.#following) {
      if (remotes.has(server)) continue;
      aborter.abort();
      this.#following.delete(server);
    }
    for (const [server, name] of remotes) {
      if (this.#following.has(server)) continue;
      const aborter = new AbortController();
      this.#following.set(server, aborter);
      this.#follow(server, name, { user: this.call.user, signal: aborter.signal });
    }
  }

  close(): void {
    this.#own.close();
    for (const aborter of this.#following.values()) aborter.abort();
    this.#following.clear();
  }

  async #follow(server: Server, via: string, call: RequestContext): Promise<void> {
    for (let isFirst = true; !call.signal.aborted; isFirst = false) {
      try {
        await this.#read(server, via, call, isFirst);
      } catch (thrown) {
        if (WITHOUT.includes(errnoOf(thrown))) return;
      }
      await pause(PAUSE_MS, call.signal);
    }
  }

  async #read(server: Server, via: string, call: RequestContext, isFirst: boolean): Promise<void> {
    const log = await server.walk(await server.attach("", call), "log", call);
    const events = await server.walk(log, "events", call);
    server.hold?.(events);
    try {
      const handle = await server.open!(events, O.RDONLY, call);
      try {
        // Any file may have changed while the peer was away.
        if (!isFirst) await this.#tell(server, [{ event: "restore", path: "/", ...byNode(via) }]);
        while (true) {
          const bytes = await server.read!(events, handle, 0, new Uint8Array(EVENTS_BYTES), call);
          if (typeof bytes === "number" || bytes.byteLength === 0) return;
          await this.#tell(server, changesIn(bytes, via));
        }
      } finally {
        await server.close?.(events, handle, call);
      }
    } finally {
      server.drop?.(events);
    }
  }

  async #tell(server: Server, changes: readonly ChangeEvent[]): Promise<void> {
    const here = this.namespace.placesOf(server).flatMap((place) =>
      changes.map((change) => at(place, change))
    );
    const others = await this.#own.without(here);
    if (others.length > 0) await this.namespace.changed(others, this.call);
  }
}

function at(place: string, { path, from, ...rest }: ChangeEvent): ChangeEvent {
  const above = place === "/" ? "" : place;
  const below = (name: string) => name === "/" ? place : above + name;
  return { ...rest, path: below(path), ...(from === undefined ? {} : { from: below(from) }) };
}
