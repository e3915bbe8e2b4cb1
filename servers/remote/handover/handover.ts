import { setTimeout as sleep } from "node:timers/promises";
import {
  type Client,
  type MessageName,
  type MountedServer,
  NineError,
  O,
  Qt,
  reasonOf,
  type RemoteFile,
} from "../../../9p/mod.ts";
import { finishListing, type Handle } from "../handle.ts";
import type { LinkConnection } from "../link.ts";
import type { OpenFiles } from "../open_files.ts";
import type { Dentry } from "../dentry.ts";
import { openFilesOf, type Remote } from "../remote.ts";
import { Gate, gated } from "./gate.ts";
import { KeptQids } from "./kept_qids.ts";

/** Reads may wait for ever. They are taken back as soon as nothing else is under way. */
const WAITING: ReadonlySet<MessageName> = new Set(["Rread"]);
/** The opening of a fifo waits too. It first gets `GRACE_MS` to finish. */
const BLOCKED: ReadonlySet<MessageName> = new Set([...WAITING, "Ropen", "Rlopen"]);
const GRACE_MS = 100;
/** A cancelled write may be half done, so writes get most of the time that a swap may hold requests. */
const WRITES: ReadonlySet<MessageName> = new Set(["Rwrite"]);
const WRITE_MS = 4000;
const LOOK_MS = 2;
/** How long clients get to close a file that has lost its name, and how often that is checked. */
const NAMELESS_MS = 2000;
const NAMELESS_LOOK_MS = 20;
/** Files that are worked on at once. Servers bound the requests of a session. */
const BATCH = 256;

/** The fid of an open file on the old connection, and on the new. */
export type FidPair = readonly [before: number, after: number];

export interface SwitchOptions {
  readonly signal: AbortSignal;
  /** Called when the files are open on the new connection, before any request. If it throws, nothing changes. */
  adopt?(fids: FidPair[]): Promise<void>;
  /** A file that cannot be opened fails alone. Default: it makes the switch fail. */
  readonly isForced?: boolean;
}

/**
 * Moves the clients of a remote to another process without an error: `hold`, `switchTo`, `release`. Unlike a reconnection,
 * it knows the outcome of every request, so streams, appends and listings go on too.
 */
export class Handover {
  /** Mount this instead of the remote's own. */
  readonly server: MountedServer<Dentry, Handle>;
  readonly #gate = new Gate();
  readonly #qids = new KeptQids();
  readonly #files: OpenFiles;
  /** The files that were open when the hold began. */
  #carried: Handle[] = [];

  constructor(remote: Remote, readonly writeMs = WRITE_MS) {
    this.#files = openFilesOf.get(remote.server)!;
    this.server = this.#qids.showIn(gated(remote.server, this.#gate));
  }

  /** How many requests of clients have gone to a process so far. */
  get requests(): number {
    return this.#gate.passed;
  }

  /**
   * Holds new requests, and resolves when none is under way. Requests that wait are flushed. Those without an effect are sent
   * again after `release`, which must follow in any case. Throws EBUSY if a file stays open that no path leads to.
   */
  async hold(signal: AbortSignal): Promise<void> {
    const { link, handles } = this.#files;
    for (
      const endMs = performance.now() + NAMELESS_MS;;
      await sleep(NAMELESS_LOOK_MS, undefined, { signal })
    ) {
      this.#gate.shut();
      await this.#drain(signal);
      const connection = link.current;
      if (!connection) throw link.absent();
      this.#carried = [...handles].filter((handle) => handle.life === connection);
      const nameless: Handle[] = [];
      await inBatches(this.#carried, async (handle) => {
        const [isNamed] = await Promise.all([this.#isNamed(handle, signal), finishListing(handle, signal)]);
        if (!isNamed) nameless.push(handle);
      });
      signal.throwIfAborted();
      if (nameless.length === 0) return;
      if (performance.now() >= endMs) {
        throw new NineError(
          "EBUSY",
          `${
            JSON.stringify(nameless[0].place.name)
          } was removed but is still open, so another process cannot serve it: ` +
            "close it, or stop the server first",
        );
      }
      this.#gate.open();
    }
  }

  /** Opens the clients' files on another connection, and makes that the remote's. If it throws, nothing has changed. */
  async switchTo(client: Client, { signal, adopt, isForced }: SwitchOptions): Promise<void> {
    const { requester } = this.#files;
    const connection = await requester.link.attach(client, signal);
    const opened = new Map<Handle, RemoteFile>();
    const failures = new Map<Handle, NineError>();
    await inBatches(this.#carried, async (handle) => {
      try {
        opened.set(handle, await this.#open(handle, connection, signal));
      } catch (thrown) {
        const path = JSON.stringify(handle.place.path()?.join("/"));
        const failure = new NineError(
          "EIO",
          `${path} is open, and the new process cannot open it (${
            reasonOf(thrown)
          }): close it, or stop the server first`,
        );
        if (!isForced) throw failure;
        failures.set(handle, failure);
      }
    });
    await adopt?.([...opened].map(([handle, file]) => [handle.file.fid, file.fid]));
    signal.throwIfAborted();
    if (client.end) throw client.end;
    const kept = [...opened].map(([{ place }, { qid }]) =>
      [qid.path, this.#qids.shown(place.qid).path] as const
    );
    this.renumber();
    this.#qids.keep(kept);
    for (const [handle, failure] of failures) handle.failure = failure;
    for (const [handle, file] of opened) {
      Object.assign(handle, { life: connection, file });
      requester.dentries().identify(handle.place, file.qid);
    }
    requester.link.switchTo(connection);
  }

  release(): void {
    this.#carried = [];
    this.#gate.open();
  }

  /** Another version serves the next connection. Its files are found by name, whatever qids it gives them. */
  renumber(): void {
    const dentries = this.#files.requester.dentries();
    if (dentries) dentries.numbering++;
    this.#qids.keep([]);
  }

  async #drain(signal: AbortSignal): Promise<void> {
    const gate = this.#gate;
    const beganMs = performance.now();
    while (!gate.isIdle) {
      const client = this.#files.link.current?.client;
      const waitedMs = performance.now() - beganMs;
      if (waitedMs >= this.writeMs) client?.recall(WRITES);
      if (waitedMs >= GRACE_MS) client?.recall(BLOCKED);
      // A write that is still under way may be handing its data to a waiting read, whose reply a flush would drop.
      else if (client?.awaited.every((reply) => WAITING.has(reply))) client.recall(WAITING);
      const { promise, resolve } = Promise.withResolvers<void>();
      const timer = setTimeout(gate.onLeft = resolve, LOOK_MS);
      await promise;
      clearTimeout(timer);
      signal.throwIfAborted();
    }
  }

  /** Whether the path of an open file still leads to it. The server or another program may have moved it. */
  async #isNamed(handle: Handle, signal: AbortSignal): Promise<boolean> {
    const found = await this.#walk(handle, handle.life, signal).catch(() => undefined);
    found?.letGo();
    return [handle.place.qid.path, handle.file.qid.path].some((path) => path === found?.qid.path);
  }

  async #open(handle: Handle, connection: LinkConnection, signal: AbortSignal): Promise<RemoteFile> {
    const file = await this.#walk(handle, connection, signal);
    try {
      if ((file.qid.type ^ handle.file.qid.type) & Qt.DIR) {
        throw new NineError("EINVAL", file.isDirectory ? "it is a directory now" : "it is no directory now");
      }
      await file.open(handle.flags & ~(O.CREAT | O.EXCL | O.TRUNC), signal);
      return file;
    } catch (thrown) {
      file.letGo();
      throw thrown;
    }
  }

  async #walk({ place, user }: Handle, connection: LinkConnection, signal: AbortSignal): Promise<RemoteFile> {
    const { link } = this.#files;
    const names = place.path();
    const claim = link.claimOf(user);
    if (!names) throw new NineError("ENOENT", "its name was removed");
    const root = claim ? await link.rootOf(connection, claim, signal) : connection.root;
    return await root.walk(names, signal);
  }
}

async function inBatches<T>(items: readonly T[], action: (item: T) => Promise<void>): Promise<void> {
  for (let at = 0; at < items.length; at += BATCH) await Promise.all(items.slice(at, at + BATCH).map(action));
}
