/** The node's side of `SERIAL_XATTR`. */
import { SERIAL_FILE_NAME, SERIAL_XATTR } from "../../../9p/client_only.ts";
import type { RequestContext } from "../../../9p/mod.ts";
import type { Events } from "../../../namespace/mod.ts";
import { c, hasLibc, MFD } from "../../../os/libc/mod.ts";

const utf8 = new TextEncoder();

/** Counts the invalidations of one reader, and publishes that number once the reader has asked for it. */
class Serial {
  readonly #id = Math.floor(Math.random() * Number.MAX_SAFE_INTEGER);
  #count = 0;
  /** A file in memory, so that no write waits for a disk, fails on a full one, or raises an inotify event. */
  #fd = -1;

  constructor(readonly events: Pick<Events, "isLate">) {}

  next(): void {
    this.#count++;
    this.publish();
  }

  /** The value of the attribute; undefined if this machine cannot publish it. */
  open(): string | undefined {
    if (this.#fd < 0 && hasLibc()) {
      this.#fd = c.memfd_create(utf8.encode(`${SERIAL_FILE_NAME}\0`), MFD.CLOEXEC);
    }
    this.publish();
    return this.#fd < 0 ? undefined : `${Deno.pid} ${this.#fd} ${this.#id}`;
  }

  publish(): void {
    if (this.#fd < 0) return;
    const words = Float64Array.of(this.#id, this.events.isLate ? NaN : this.#count);
    // A mount takes a file that the node has closed for an outdated one.
    if (c.pwrite(this.#fd, words, words.byteLength, 0) !== words.byteLength) this.close();
  }

  close(): void {
    if (this.#fd < 0) return;
    c.ftruncate(this.#fd, 0);
    c.close(this.#fd);
    this.#fd = -1;
  }
}

/** The serials of the sessions that read invalidations. */
export class Serials {
  readonly #bySession = new Map<object, Serial>();

  constructor(readonly events: Events) {
    events.lateChanged.subscribe(() => this.#bySession.forEach((serial) => serial.publish()));
  }

  /** Subscribes to the invalidations for a session, and counts those that it gets. Returns the unsubscribe function. */
  listen(listener: Parameters<Events["listenForCache"]>[0], session: object | undefined): () => void {
    const serial = new Serial(this.events);
    if (session) {
      this.#bySession.get(session)?.close();
      this.#bySession.set(session, serial);
    }
    const unlisten = this.events.listenForCache((invalidation, origin) => {
      if (origin === undefined || origin !== session) serial.next();
      listener(invalidation, origin);
    }, session);
    return () => {
      unlisten();
      serial.close();
      if (session && this.#bySession.get(session) === serial) this.#bySession.delete(session);
    };
  }

  attribute(name: string, { session }: RequestContext): Uint8Array | undefined {
    const value = name === SERIAL_XATTR && session ? this.#bySession.get(session)?.open() : undefined;
    return value === undefined ? undefined : utf8.encode(value);
  }
}
