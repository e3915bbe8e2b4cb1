import type { Condition } from "../wire/leases.ts";
import type { Body, RName } from "../wire/messages.ts";
import type { FileServer, User } from "./file_server.ts";
import type { Account, Job } from "./accounts.ts";
import type { Forwarding, ForwardingContext } from "./forwarding.ts";
import type { LateRead } from "./late_read.ts";

const NOBODY: User = { name: "none", groups: new Set(), standing: "none" };

/** The part of a `Session` that a request and the engine need. */
export interface RequestSession {
  readonly server: FileServer;
  attributeBytes: number;
  readonly silentMs: number;
  send<K extends RName>(name: K, tag: number, body: Body<K>): void;
}

/** The part of a `Fid` that a request needs. */
interface RequestFid {
  readonly user: User;
  readonly account: Account;
  readonly named: unknown;
  lateRead: LateRead | undefined;
}

/**
 * One request of a client, from its arrival to its reply. It is also the `RequestContext` that servers see. Most are answered
 * before the next one is looked at and are never registered anywhere.
 */
export class Request<S extends RequestSession = RequestSession> implements ForwardingContext {
  user: User = NOBODY;
  /** Set when no reply may go out any more: it has had one, it was flushed, or its session has ended. */
  dropped = false;
  /** Set when its client has sent a Tflush for it. */
  flushed = false;
  needsLength = false;
  needsSameFile = false;
  needsCurrentLength = false;
  appends = false;
  isUnasked = false;
  forwarding: Forwarding | undefined;
  /** Set for a read of a stream or generated file that the server did not answer at once. */
  consuming: LateRead & { readonly fid: RequestFid } | undefined;
  /** Called once, before its reply is written or when it ends without one. */
  beforeEnd: (() => void) | undefined;
  /** Set if a Tif came before it. It fails without effect unless there are conditions, and all of them hold. */
  conditions: readonly Condition[] | undefined;
  /** Set while a gate holds it. */
  heldAs: Job | undefined;
  /** The contents of a file that it has read or written. */
  bytesMoved = 0;
  #aborter: AbortController | undefined;
  #aborted = false;
  #onDone: (() => void)[] | undefined;

  constructor(readonly session: S, readonly tag: number, readonly name: string) {}

  #fid: RequestFid | undefined;

  /** Says on which fid it works: it acts as that fid's user. */
  on(fid: RequestFid): void {
    this.user = fid.user;
    if (this.#fid !== undefined) return;
    this.#fid = fid;
    fid.account.requests++;
  }

  /** Counts bytes that were read or written. */
  moved(bytes: number): void {
    this.bytesMoved += bytes;
    this.#fid!.account.bytes += bytes;
  }

  /** Names that the request adds to its fid's path: what it looks for or makes. */
  names: readonly string[] = [];

  /** The file that the request fails on, if that is not its fid's. */
  subject: unknown;

  /** The path that the request is about, as far as it is known. For a followed link it is the link's, which the client has named. */
  get path(): string | undefined {
    if (this.subject !== undefined) return pathOf(this.session.server, this.subject, []);
    return this.#fid && pathOf(this.session.server, this.#fid.named, this.names);
  }

  /** Made when somebody looks at it: most requests end before that. */
  get signal(): AbortSignal {
    this.#aborter ??= new AbortController();
    if (this.#aborted) this.#aborter.abort();
    return this.#aborter.signal;
  }

  abort(): void {
    this.#aborted = true;
    this.#aborter?.abort();
  }

  reply<K extends RName>(name: K, body: Body<K>): void {
    if (this.beforeEnd) this.#end();
    if (this.dropped) return;
    this.session.send(name, this.tag, body);
    this.dropped = true;
  }

  /** Calls back, in order, when the request has had its reply or has been dropped. */
  onDone(callback: () => void): void {
    (this.#onDone ??= []).push(callback);
  }

  #end(): void {
    const callback = this.beforeEnd!;
    this.beforeEnd = undefined;
    callback();
  }

  done(): void {
    if (this.beforeEnd) this.#end();
    const callbacks = this.#onDone;
    this.#onDone = undefined;
    if (callbacks) { for (const callback of callbacks) callback(); }
  }
}

/** The path of a node in its tree, with these names behind it. */
export function pathOf(server: FileServer, node: unknown, more: readonly string[]): string {
  const names = [...more];
  for (let at = node;;) {
    const above = server.parent(at);
    if (above === at) break;
    names.unshift(server.name(at));
    at = above;
  }
  return "/" + names.join("/");
}
