import { writeAll } from "../../../lib/io/write_all.ts";
import { type Duplex, Errno, errnoOf } from "../../../9p/mod.ts";
import { within } from "../../../lib/async/pause.ts";
import { stretched } from "../../../lib/time/slowdown.ts";
import type { Key, Kind, PeerStream } from "../connections/mod.ts";
import type { MemberStream } from "../tls/mod.ts";
import { FRAME_HEAD_BYTES, frameHead } from "./frames.ts";
import { FRAME, ResumableStream } from "./resumable_stream.ts";

export interface ResumableStreamsOptions {
  /** Opens a plain stream by the best route. */
  connect(key: Key, kind: Kind, signal?: AbortSignal): Promise<Duplex>;
  /** Whether the member is known to be reached through a relay. */
  isRelayed(key: Key): boolean;
  /** The time since a byte came from the member on any stream. */
  silentMs(key: Key): number;
}

export const BEAT_MS = 500;
/** After this silence and four round trips, another carrier is dialled, and the member counts as absent. */
const SILENT_MS = 2500;
/** The member's other streams vouch for a silent one for so many times as long. */
const VOUCHED_TIMES = 4;
/** A minute without a network, and time to find the member again. */
export const RESUME_TIMEOUT_MS = 100_000;
/** The kinds that are resumable, and the silence that ends each. A detached job waits for a laptop that is closed. */
const KINDS = new Map([
  ["9p", RESUME_TIMEOUT_MS],
  ["net", RESUME_TIMEOUT_MS],
  ["cpu", 7 * 24 * 3600_000],
  ["sync", 15_000],
]);
/** The timeout after the other machine has closed the carrier for a process that died. A proxy's restart looks the same. */
const ORPHANED_MS = 1500;
const REDIAL_MS_MAX = 30_000;
/** For each member. */
const STREAMS_MAX = 256;
/** How long the other ends have to confirm that this node closes its streams. */
const CLOSE_MS = 500;
/** An id begins with so many digits that name the dialler's process. */
const RUN_DIGITS = 16;

interface Entry {
  readonly key: Key;
  readonly id: string;
  readonly stream: ResumableStream;
  readonly timeoutMs: number;
  isOrphaned: boolean;
  closedBeats: number;
  /** Beats until the next dial. */
  restBeats: number;
  dialling?: AbortController;
}

/** This node's resumable streams: it finds them new carriers, and gives them up. `resume ID KIND` begins one, and `resume ID` continues it. */
export class ResumableStreams {
  readonly #entries = new Set<Entry>();
  readonly #run = randomDigits();
  #beating: ReturnType<typeof setInterval> | undefined;

  constructor(readonly options: ResumableStreamsOptions) {}

  /** Gives a plain stream if the kind is not resumable, or the member's release resumes none. */
  async open(key: Key, kind: Kind, signal?: AbortSignal): Promise<Duplex> {
    const { connect } = this.options;
    const [word] = kind.split(" ");
    // A sync resumes by itself. It needs this layer's pace where it shares one connection with votes and pings.
    if (!KINDS.has(word) || word === "sync" && !this.options.isRelayed(key)) {
      return await connect(key, kind, signal);
    }
    const id = this.#run + randomDigits();
    try {
      return this.#add(key, id, kind, true, await connect(key, `resume ${id} ${kind}`, signal));
    } catch (thrown) {
      if (errnoOf(thrown) !== Errno.EOPNOTSUPP) throw thrown;
      return await connect(key, kind, signal);
    }
  }

  /** Returns the stream to serve, unless the incoming one only continues another. */
  take(incoming: PeerStream): PeerStream | undefined {
    const { key, duplex } = incoming;
    const [word, id, ...words] = incoming.kind.split(" ");
    if (word !== "resume") return incoming;
    const accepted = this.#of(key).filter(({ stream }) => !stream.isDialler);
    // An earlier process of the member resumes nothing, and its locks and ports must not stay taken.
    for (const one of accepted) one.isOrphaned ||= !one.id.startsWith(id.slice(0, RUN_DIGITS));
    const known = accepted.find((one) => one.id === id);
    // Routes race, so even the first carrier may come twice. The dialler speaks only on the winner.
    if (known) {
      known.stream.attach(duplex);
      return undefined;
    }
    if (!KINDS.has(words[0]) || accepted.length >= STREAMS_MAX) {
      refuse(duplex);
      return undefined;
    }
    const kind = words.join(" ");
    return { key, kind, duplex: this.#add(key, id, kind, false, duplex) };
  }

  /** The member is back: its silent streams are dialled at once. */
  retry(key: Key): void {
    for (const entry of this.#of(key)) if (isSilent(entry.stream)) void this.#dial(entry);
  }

  /** There is a better route to the member than the relay. */
  move(key: Key): void {
    for (const entry of this.#of(key)) if (isRelayed(entry.stream.carrier)) void this.#dial(entry);
  }

  /** Ends the streams of all other keys at once. */
  allow(keys: ReadonlySet<Key>): void {
    for (const { key, stream } of this.#entries) {
      if (keys.has(key)) continue;
      stream.destroy();
      // Drops the bytes that have arrived.
      stream.close();
    }
  }

  /** Ends all streams, and tells their other ends. */
  async close(): Promise<void> {
    const streams = [...this.#entries].map(({ stream }) => stream);
    const told = streams.filter((stream) => !isSilent(stream))
      .map(({ ended }) => new Promise<void>((resolve) => ended.subscribe(resolve)));
    for (const stream of streams) stream.close();
    await within(CLOSE_MS, Promise.all(told));
    this.allow(new Set());
  }

  /** Silence is counted in beats, so that a pause of this process ends nothing. */
  beat(): void {
    for (const entry of this.#entries) {
      const { stream, key } = entry;
      if (stream.carrier && stream.silentBeats === 0) entry.isOrphaned = false;
      stream.beat();
      const silentMs = stream.silentBeats * BEAT_MS;
      const isOver = silentMs > (entry.isOrphaned ? ORPHANED_MS : entry.timeoutMs) ||
        stream.isClosed && ++entry.closedBeats * BEAT_MS > RESUME_TIMEOUT_MS;
      if (isOver) stream.destroy();
      entry.restBeats--;
      if (isOver || !isSilent(stream)) continue;
      const limitMs = silentMsMax(stream);
      const isVouchedFor = this.options.silentMs(key) < limitMs / 2;
      if (silentMs >= limitMs * (isVouchedFor ? VOUCHED_TIMES : 1)) stream.setAbsent(true);
      if (!entry.dialling && entry.restBeats <= 0) void this.#dial(entry);
    }
  }

  #of(key: Key): Entry[] {
    return [...this.#entries].filter((entry) => entry.key === key);
  }

  #add(key: Key, id: string, kind: Kind, isDialler: boolean, carrier: Duplex): ResumableStream {
    const stream = new ResumableStream(isDialler);
    const timeoutMs = KINDS.get(kind.split(" ")[0])!;
    const entry: Entry = { key, id, stream, timeoutMs, isOrphaned: false, closedBeats: 0, restBeats: 0 };
    this.#entries.add(entry);
    this.#beating ??= setInterval(() => this.beat(), BEAT_MS);
    stream.lost.subscribe((carrier: Partial<MemberStream>) => {
      // After a silence, it may be the late end of a connection that the other node has given up.
      entry.isOrphaned = carrier.isOrphaned === true && stream.silentBeats * BEAT_MS < ORPHANED_MS;
      if (!entry.dialling && entry.restBeats <= 0) void this.#dial(entry);
    });
    stream.ended.subscribe(() => {
      entry.dialling?.abort();
      this.#entries.delete(entry);
      if (this.#entries.size > 0) return;
      clearInterval(this.#beating);
      this.#beating = undefined;
    });
    stream.attach(carrier);
    return stream;
  }

  /** The old carrier stays until there is a new one, since it may only be slow. */
  async #dial(entry: Entry): Promise<void> {
    const { key, id, stream } = entry;
    if (!stream.isDialler) return;
    entry.dialling?.abort();
    const dialling = entry.dialling = new AbortController();
    const startedMs = performance.now();
    try {
      const carrier = await this.options.connect(key, `resume ${id}`, dialling.signal);
      const isBetter = isSilent(stream) || isRelayed(stream.carrier) && !isRelayed(carrier);
      if (!isBetter || dialling.signal.aborted) return carrier.close();
      stream.attach(carrier);
      // The answer to the hello may take as long as the dial.
      entry.restBeats = 2 + (performance.now() - startedMs) / BEAT_MS;
    } catch (thrown) {
      // The other end has restarted, and no longer serves this kind of stream.
      if (errnoOf(thrown) === Errno.EOPNOTSUPP) stream.destroy();
      entry.restBeats = Math.min(stream.silentBeats / 32, REDIAL_MS_MAX / BEAT_MS);
    } finally {
      if (entry.dialling === dialling) entry.dialling = undefined;
    }
  }
}

function silentMsMax({ roundTripMs }: ResumableStream): number {
  // A ping that has waited through a cut says nothing about the path.
  return stretched(SILENT_MS) + Math.floor(4 * Math.min(roundTripMs, SILENT_MS) / BEAT_MS) * BEAT_MS;
}

function isSilent(stream: ResumableStream): boolean {
  return !stream.carrier || stream.silentBeats * BEAT_MS >= silentMsMax(stream);
}

function isRelayed(carrier: Partial<MemberStream> | undefined): boolean {
  return carrier?.isRelayed === true;
}

function randomDigits(): string {
  return crypto.getRandomValues(new Uint8Array(RUN_DIGITS / 2)).toHex();
}

/** Reads on until the dialler closes: closing with unread bytes would reset the connection, and lose the answer. */
async function refuse(duplex: Duplex): Promise<void> {
  const bytes = new Uint8Array(FRAME_HEAD_BYTES);
  frameHead(bytes, 0, FRAME.end);
  using _timer = setTimeout(() => duplex.close(), SILENT_MS);
  try {
    await writeAll(duplex, bytes);
    while (await duplex.read(bytes) !== null);
  } catch { /* The dialler asks again. */ }
  duplex.close();
}
