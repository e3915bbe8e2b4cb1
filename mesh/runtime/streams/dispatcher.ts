import { reasonOf } from "../../../9p/mod.ts";
import type { Key, Member } from "../../membership/mod.ts";
import type { PeerStream } from "../../network/connections/mod.ts";
import { serveJoin } from "../join.ts";
import type { StoredMembership } from "../stored_membership.ts";
import type { MemberStreams } from "./member_streams.ts";
import type { VersionGate } from "../version_gate.ts";
import type { MeshPart } from "../mesh_part.ts";

export interface DispatcherOptions {
  readonly kept: StoredMembership;
  readonly versions: Pick<VersionGate, "admits" | "note">;
  readonly streams: Pick<MemberStreams, "talk">;
  /** The attached parts. More may be added later. */
  readonly parts: readonly Pick<MeshPart, "delay" | "take">[];
  /** Undefined for a key that is unknown or was removed. */
  memberOf(key: Key): Member | undefined;
  /** Waits to learn a member's version, and throws unless it is admitted. */
  checkVersion(key: Key): Promise<void>;
  isClosed(): boolean;
  onError(key: Key, reason: string): void;
}

/**
 * Hands each incoming stream to its handler: the join protocol, the member protocol, or the first part that
 * takes it. Parts only see streams from current members whose version is admitted.
 */
export class Dispatcher {
  readonly #options: DispatcherOptions;

  constructor(options: DispatcherOptions) {
    this.#options = options;
  }

  dispatch(stream: PeerStream): void {
    const { kept, versions, streams, parts, memberOf, checkVersion } = this.#options;
    const { key, kind, duplex } = stream;
    const failed = (thrown: unknown) => {
      if (!this.#options.isClosed()) this.#options.onError(key, reasonOf(thrown));
    };
    if (kind === "join") {
      const onAdmitted = (ruleSet: number) => versions.note([[key, ruleSet]]);
      serveJoin(stream, kept, onAdmitted).catch(failed);
      return;
    }
    if (memberOf(key) === undefined) return duplex.close();
    if (kind === "member") {
      streams.talk(key, duplex).catch(failed);
      return;
    }
    const delays = parts.flatMap((part) => part.delay?.(stream) ?? []);
    if (!versions.admits(key)) delays.push(checkVersion(key).catch(failed));
    if (delays.length > 0) Promise.all(delays).then(() => this.#offer(stream)).catch(failed);
    else this.#offer(stream);
  }

  /** Checks the member again, since it may have been removed during a delay. */
  #offer(stream: PeerStream): void {
    const { versions, parts, memberOf, isClosed } = this.#options;
    const member = isClosed() || !versions.admits(stream.key) ? undefined : memberOf(stream.key);
    if (!member || !parts.some((part) => part.take?.(stream, member))) stream.duplex.close();
  }
}
