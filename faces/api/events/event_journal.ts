import { NineError, type RemoteFile } from "../../../9p/mod.ts";
import { isPartName } from "../../client/files/mod.ts";
import { escapeJson } from "../../../lib/text/escape.ts";
import type { Caller } from "../../http/mod.ts";
import { within } from "../../../lib/async/pause.ts";
import { onAbort } from "../../../lib/async/or_aborted.ts";

export interface Numbered {
  readonly id: number;
  readonly json: string;
}

interface Line {
  readonly event: string;
  readonly path?: string;
  readonly from?: string;
}

const KEPT_LENGTH_MAX = 1024 * 1024;
const READ_BYTES = 256 * 1024;
const BATCH_MAX = 256;
const READERS_MAX = 64;
/** How long events are kept for a client that may come back. */
const LINGER_MS = 5 * 60_000;
/** Proxies close a connection that is silent for a minute. */
const HEARTBEAT_MS = 20_000;

const journals = new WeakMap<Caller, Promise<EventJournal>>();

/** The recent events of one token, numbered. It reads `/log/events` as that token, so the node decides what it sees. */
export class EventJournal {
  /** Numbers start at the time in microseconds: one from before a restart is then known to be too old. */
  #last = Date.now() * 1000;
  readonly #kept = new Map<number, string>();
  #keptLength = 0;
  readonly #waiting = new Set<() => void>();
  readonly #ended = new AbortController();
  #readers = 0;
  #linger: ReturnType<typeof setTimeout> | undefined;

  static of(caller: Caller): Promise<EventJournal> {
    if (!journals.has(caller)) {
      const journal = new EventJournal();
      const opening = caller.files.tree.open("/log/events");
      journals.set(caller, opening.then(() => journal));
      // However the reading ends, clients connect again and learn why.
      opening.then((file) => journal.#read(file, AbortSignal.any([caller.ended, journal.ended]))).catch(
        () => {},
      ).finally(() => {
        journals.delete(caller);
        clearTimeout(journal.#linger);
        journal.#ended.abort();
      });
    }
    return journals.get(caller)!;
  }

  /** Aborts when the token is revoked or expires. */
  get ended(): AbortSignal {
    return this.#ended.signal;
  }

  /** Batches of the events after a number, until `left` aborts. An empty batch is a heartbeat. EMFILE. */
  follow(after: number | undefined, left: AbortSignal): AsyncGenerator<Numbered[]> {
    if (this.#readers >= READERS_MAX) {
      throw new NineError("EMFILE", `This token has ${READERS_MAX} event streams open: close some`);
    }
    this.#readers++;
    clearTimeout(this.#linger);
    left.addEventListener("abort", () => {
      if (--this.#readers === 0) this.#linger = setTimeout(() => this.#ended.abort(), LINGER_MS);
    });
    return this.#batches(after ?? this.#last, AbortSignal.any([left, this.ended]));
  }

  async *#batches(at: number, signal: AbortSignal): AsyncGenerator<Numbered[]> {
    const mark = (event: string) => [{ id: at, json: JSON.stringify({ id: at, event }) }];
    yield mark("ready");
    while (!signal.aborted) {
      if (at === this.#last) await this.#next(signal);
      if (signal.aborted) return;
      if (at !== this.#last && !this.#kept.has(at + 1)) {
        at = this.#last;
        yield mark("dropped");
      } else {
        yield Array.from(
          { length: Math.min(BATCH_MAX, this.#last - at) },
          () => ({ id: ++at, json: this.#kept.get(at)! }),
        );
      }
    }
  }

  async #next(signal: AbortSignal): Promise<void> {
    const { promise, resolve } = Promise.withResolvers<void>();
    const wake = () => resolve();
    using _listener = onAbort(signal, wake);
    this.#waiting.add(wake);
    await within(HEARTBEAT_MS, promise);
    this.#waiting.delete(wake);
  }

  async #read(opened: RemoteFile, signal: AbortSignal): Promise<void> {
    await using file = opened;
    const decoder = new TextDecoder();
    for (let rest = "";;) {
      const bytes = await file.readBytes(0, READ_BYTES, signal);
      if (bytes.length === 0) return;
      const lines = (rest + decoder.decode(bytes, { stream: true })).split("\n");
      rest = lines.pop()!;
      for (const line of lines) this.#add(JSON.parse(line));
    }
  }

  /** An upload is one write, without the hidden file that it grew in. */
  #add(line: Line): void {
    const isPart = (path = "") => isPartName(path.slice(path.lastIndexOf("/") + 1));
    if (isPart(line.path) || line.path?.startsWith("/x/")) return;
    const written = isPart(line.from) &&
      { event: line.event === "rename" ? "write" : line.event, from: undefined };
    const json = escapeJson({ id: ++this.#last, ...line, ...written });
    this.#kept.set(this.#last, json);
    this.#keptLength += json.length;
    while (this.#keptLength > KEPT_LENGTH_MAX) {
      const oldest = this.#last - this.#kept.size + 1;
      this.#keptLength -= this.#kept.get(oldest)!.length;
      this.#kept.delete(oldest);
    }
    for (const wake of this.#waiting) wake();
  }
}
