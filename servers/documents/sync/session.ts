import { encode } from "cborg";
import { NineError, reasonOf } from "lux9";
import { Serial } from "../../../lib/async/serial.ts";
import { type Presence, type Right, SyncFrames } from "../../../lib/io/sync_frames.ts";
import { type Heads, outlineOf } from "../merge/mod.ts";
import { type Client, idInName } from "../store/mod.ts";
import { type Ephemeral, parseMessage, type Sync } from "./messages.ts";
import { Pipe } from "./pipe.ts";
import type { SyncServer } from "./sync_server.ts";

/** A document that a client has named. */
interface Followed {
  /** The last answer about the link's right, and the question that it was for. */
  known?: { readonly question: string; readonly right: Right; readonly untilMs: number };
  isPushQueued?: boolean;
  /** The client's version, as of its last message. */
  heads?: Heads;
  /** The client's changes were dropped, for want of the right or after a failure. */
  dropped?: "denied" | "failed";
}

const FOLLOWED_MAX = 10_000;
/** A right is checked again at its first use after this time. A large document, whose check is slow, waits longer. */
const RIGHT_MS = { least: 3000, most: 30_000 };
const RETRY_MS = 15_000;
/** Proxies close a silent connection, often after a minute. */
const KEEP_ALIVE_MS = 25_000;
const HEADS_KEPT_MAX = 10;
/** The memory that a waiting message takes besides its bytes. */
const MESSAGE_OVERHEAD = 1024;

/** One automerge-repo client. Its messages are handled in order, and a failure for one document leaves the others working. */
export class Session implements Client {
  readonly pipe = new Pipe();
  readonly #frames = new SyncFrames();
  readonly #turns = new Serial();
  readonly #followed = new Map<string, Followed>();
  #link: { readonly id?: string; readonly canWrite?: boolean } | undefined;
  /** New for each connection, or a client would count on what it had sent over an earlier one. */
  readonly #ownId = `lux9-${crypto.randomUUID()}`;
  #peerId = "";
  #waitingBytes = 0;
  #retryTimer: ReturnType<typeof setTimeout> | undefined;
  #keepAliveTimer: ReturnType<typeof setInterval> | undefined;

  constructor(readonly server: SyncServer) {}

  get bufferedBytes(): number {
    return this.#frames.size + this.#waitingBytes + this.pipe.size;
  }

  get idle(): Promise<unknown> {
    return this.#turns.idle;
  }

  /** It never waits, since the answer to a question may come behind many messages. */
  write(data: Uint8Array): void {
    if (this.pipe.hasEnded) throw new NineError("EPIPE", "The connection has ended");
    for (const frame of this.#frames.take(data.slice())) {
      if (frame instanceof Uint8Array) this.#queue(frame.length, () => this.#take(frame));
      else if (frame.kind === "link") this.#link = frame;
      else if (frame.kind === "answer") this.pipe.answer(frame.right);
    }
    this.server.checkMemory();
  }

  /** Sends a document's new changes, if the client follows it. */
  push(id: string): void {
    const followed = this.#followed.get(id);
    if (!followed || followed.isPushQueued) return;
    followed.isPushQueued = true;
    this.#queue(0, async () => {
      followed.isPushQueued = false;
      try {
        if (await this.server.documents.isPresent(id)) await this.#answer(id, await this.#rightOn(id));
      } catch (thrown) {
        this.#fail(id, thrown);
      }
    });
  }

  relay(message: Ephemeral): void {
    if (!this.#followed.has(message.documentId) || message.senderId === this.#peerId || this.pipe.isBehind) {
      return;
    }
    this.#queue(message.data.length, async () => {
      if (await this.#rightOn(message.documentId) !== "none") this.#send(message);
    });
  }

  reconnect(): void {
    this.end();
  }

  end(reason?: string): void {
    if (reason) this.#send({ type: "error", message: reason });
    this.pipe.end();
    clearTimeout(this.#retryTimer);
    clearInterval(this.#keepAliveTimer);
    this.#turns.run(() => {
      for (const document of this.server.documents.loaded.values()) document.forget(this);
      this.server.sessions.delete(this);
    });
  }

  #queue(bytes: number, work: () => Promise<void>): void {
    this.#waitingBytes += bytes + MESSAGE_OVERHEAD;
    this.#turns.run(() => this.pipe.hasEnded ? undefined : work())
      .catch((thrown) => this.end(reasonOf(thrown)))
      .finally(() => this.#waitingBytes -= bytes + MESSAGE_OVERHEAD);
  }

  async #take(bytes: Uint8Array): Promise<void> {
    // The route sends an empty message when the client has left, so that its last changes are still taken.
    if (!this.#link || bytes.length === 0) return this.end();
    const message = parseMessage(bytes);
    if (!message) return;
    if (message.type === "join") return this.#join(message.senderId);
    const id = message.documentId;
    if (message.type === "faulty") return this.#refuse(id, message.fault);
    // A client offers all its documents to every server.
    if ((this.#link.id ?? id) !== id) return this.#send({ type: "doc-unavailable", documentId: id });
    if (!this.#followed.has(id) && this.#followed.size >= FOLLOWED_MAX) {
      return this.#refuse(id, `A connection follows at most ${FOLLOWED_MAX} documents`);
    }
    this.#followed.getOrInsert(id, {});
    if (message.type !== "ephemeral") {
      return await this.#sync(message).catch((thrown) => this.#fail(id, thrown));
    }
    if (await this.#rightOn(id) !== "write") return;
    for (const other of this.server.sessions) if (other !== this) other.relay(message);
  }

  #join(peerId: string): void {
    const { storageId } = this.server.documents.catalog;
    this.#peerId = peerId;
    this.#send({
      type: "peer",
      selectedProtocolVersion: "1",
      peerMetadata: { storageId, isEphemeral: false },
    });
    // The protocol has no ping, and this message changes nothing.
    this.#keepAliveTimer ??= setInterval(() => {
      if (this.pipe.size === 0) this.#send({ type: "remote-subscription-change", add: [], remove: [] });
    }, KEEP_ALIVE_MS);
  }

  /** Refuses one message. A client that is waiting for the document stops waiting. */
  #refuse(id: string, reason: string): void {
    if (this.pipe.isBehind) return;
    this.#send({ type: "error", message: `The document ${id} is not synced. ${reason}` });
    if (id && !this.#followed.has(id)) this.#send({ type: "doc-unavailable", documentId: id });
  }

  /** Undefined if there is no such document, and the client has nothing that would create it or bring it back. */
  async #presenceOf(id: string, offered: Heads): Promise<Presence | undefined> {
    const { documents } = this.server;
    if (await documents.isPresent(id)) return "present";
    if (offered.length === 0) return undefined;
    if ((await documents.summary(id)).digest) {
      return await documents.hasChanges(id, offered) ? undefined : "removed";
    }
    return idInName(await documents.names.of(id)) ? "new" : undefined;
  }

  async #sync({ type, documentId: id, data }: Sync): Promise<void> {
    const { documents } = this.server;
    const { engine, limits } = documents;
    const followed = this.#followed.get(id)!;
    if (followed.dropped === "failed") return;
    const { changes, heads } = engine.run(() => engine.library.decodeSyncMessage(data), true);
    followed.heads = heads.slice(0, HEADS_KEPT_MAX);
    const presence = await this.#presenceOf(id, type === "sync" ? heads : []);
    const right = presence ? await this.#rightOn(id, presence) : "none";
    if (presence === "removed" && right !== "write" && this.#link!.canWrite) {
      this.#report(id, "The document was removed, and the application's link may not bring it back");
    }
    const changeBytes = changes.reduce((sum, { length }) => sum + length, 0);
    if (changeBytes > 0 && right !== "write" && !followed.dropped) {
      followed.dropped = "denied";
      this.#send({ type: "error", message: `This link cannot change the document ${id}` });
    }
    // A client that knows that it may only read sends no changes, but it names their heads.
    if (right === "read" && !await documents.hasChanges(id, followed.heads)) {
      documents.noteUnsynced(id, followed.heads, "The application's link may only read it");
    }
    if (right === "none") return this.#send({ type: "doc-unavailable", documentId: id });
    const operations = right === "write"
      ? changes.reduce((sum, bytes) => sum + outlineOf(bytes).operations, 0)
      : 0;
    if (operations > limits.operations) {
      throw new NineError(
        "EFBIG",
        `Its changes have ${operations} operations; the limit is ${limits.operations}. ` +
          "Deleted text still counts, so raise the option operations",
      );
    }
    const work = operations > 0 ? "receive" : "send";
    await documents.use(
      id,
      work,
      (document) => document.receive(this, { message: data, heads, changeBytes }, right !== "write"),
    );
    await this.#answer(id, right);
    if (!documents.catalog.unsynced(id)) return;
    await documents.settleUnsynced(id);
    this.server.onNotice();
  }

  async #answer(id: string, right: Right): Promise<void> {
    const { dropped } = this.#followed.get(id)!;
    if (right === "write" && dropped === "denied") return this.reconnect();
    if (right === "none" || dropped === "failed") return;
    await this.pipe.drained();
    const data = await this.server.documents.use(
      id,
      "send",
      (document) => document.messageFor(this, right !== "write"),
    );
    if (data) this.#send({ type: "sync", documentId: id, data });
    this.server.checkMemory();
  }

  /** The stock client only logs an error, so the status reports it too. */
  #fail(id: string, thrown: unknown): void {
    this.#followed.get(id)!.dropped = "failed";
    this.#send({ type: "error", message: `The document ${id} is not synced. ${reasonOf(thrown)}` });
    if (!this.pipe.hasEnded) this.#retryTimer ??= setTimeout(() => this.reconnect(), RETRY_MS);
    this.#report(id, reasonOf(thrown));
  }

  #report(id: string, reason: string): void {
    // The version of a client that cannot write may never arrive.
    const { heads = [], known } = this.#followed.get(id)!;
    this.server.documents.noteUnsynced(
      id,
      this.#link?.canWrite && known?.right !== "read" ? heads : [],
      reason,
    );
    this.server.onNotice();
  }

  async #rightOn(id: string, presence: Presence = "present"): Promise<Right> {
    const { names } = this.server.documents;
    const followed = this.#followed.get(id)!;
    const name = await names.of(id);
    // A document whose name may not have been read is closed to clients, since a policy may cover that name.
    if (presence !== "new" && names.hasFailed && idInName(name)) return "none";
    const question = `${name} ${presence}`;
    const startMs = performance.now();
    if (followed.known?.question === question && startMs < followed.known.untilMs) {
      return followed.known.right;
    }
    const right = await this.pipe.ask(name, presence);
    if (!right) throw new NineError("EIO", "Its file could not be opened to check the link's rights");
    const keptMs = Math.min(Math.max(20 * (performance.now() - startMs), RIGHT_MS.least), RIGHT_MS.most);
    followed.known = right === "none" ? undefined : { question, right, untilMs: performance.now() + keptMs };
    return right;
  }

  #send(message: object): void {
    this.pipe.send(encode({ senderId: this.#ownId, ...message, targetId: this.#peerId }));
  }
}
