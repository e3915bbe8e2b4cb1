import { Buffer } from "node:buffer";
import { once } from "node:events";
import { type AddressInfo, createServer, Socket } from "node:net";
import { type MaybePromise, NineError, type RequestContext } from "lux9";
import { descriptorOf, stopWatching } from "../../os/libc/mod.ts";
import { type Endpoint, formatEndpoint, plainAddress, socketError } from "./address.ts";
import { Backlog, type Channel, CLOSED } from "./channel.ts";
import { Line } from "./line.ts";

/** Writers wait while so many bytes are unsent, and so many may always wait for a reader. */
const BUFFERED_BYTES = 64 * 1024;
/** So many bytes may wait, to go with one read, unless all connections together hold `RECEIVED_BYTES_MAX`. */
const PIECE_BYTES = 256 * 1024;
const RECEIVED_BYTES_MAX = 8 * 1024 * 1024;
/** For each address of a name. The last one gets the kernel's time. */
const ATTEMPT_MS = 3000;
/** A peer that has gone without a word would keep its conversation for ever. */
const KEEPALIVE_MS = 60_000;
/** How long a closed connection may take to send the rest. */
const LINGER_MS = 30_000;
/** After this time without data, all sequenced reads but the last are answered with no bytes. */
const SURPLUS_MS = 500;
const NOTHING = new Uint8Array();

/** The bytes that wait for a reader, in all connections. */
let allReceivedBytes = 0;

/** Tries the addresses in turn. */
export async function dialTcp<T extends Endpoint>(
  to: readonly T[],
  signal: AbortSignal,
): Promise<[Channel, T]> {
  for (let i = 0;; i++) {
    const socket = new Socket({ allowHalfOpen: true }).pause();
    const isLast = i === to.length - 1;
    try {
      await once(socket.connect({ host: to[i].host, port: to[i].port }), "connect", {
        signal: isLast ? signal : AbortSignal.any([signal, AbortSignal.timeout(ATTEMPT_MS)]),
      });
      return [new TcpStream(socket), to[i]];
    } catch (thrown) {
      socket.on("error", () => {}).destroy();
      signal.throwIfAborted();
      if (isLast) throw socketError(thrown, `Cannot connect to ${formatEndpoint(to[i])}`);
    }
  }
}

export async function announceTcp({ host, port }: Endpoint): Promise<Channel> {
  const backlog = new Backlog();
  const server = createServer({ allowHalfOpen: true, pauseOnConnect: true }, (socket) => {
    // A caller that has gone already has no address.
    if (backlog.isFull || !socket.remoteAddress) socket.on("error", () => {}).resetAndDestroy();
    else backlog.add(new TcpStream(socket));
  });
  await once(server.listen({ host, port }), "listening").catch((thrown) => {
    throw socketError(thrown, `Cannot listen on ${formatEndpoint({ host, port })}`);
  });
  server.on("error", ({ message }) => console.log(`A call to ${host}!${port} was lost: ${message}`));
  return {
    state: "Listen",
    local: { host, port: (server.address() as AddressInfo).port },
    accept: (call) => backlog.take(call),
    close(failure) {
      server.close();
      backlog.close(failure ?? CLOSED);
    },
  };
}

/** A TCP connection. It holds few bytes in each direction, so a slow reader slows the writer at the other end. */
class TcpStream implements Channel {
  readonly local: Endpoint;
  readonly remote: Endpoint;
  failure: NineError | undefined;
  readonly #socket: Socket;
  readonly #closed: Promise<void>;
  readonly #readers = new Line<Uint8Array>();
  readonly #writers = new Line<number>();
  #received: Uint8Array[] = [];
  #receivedBytes = 0;
  #isAtEnd = false;
  #isClosed = false;
  #isUsed = false;
  #isLent = false;
  #isShedding = false;
  #surplusTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(socket: Socket) {
    this.#socket = socket.setNoDelay(true).setKeepAlive(true, KEEPALIVE_MS);
    this.local = { host: plainAddress(socket.localAddress ?? "::"), port: socket.localPort ?? 0 };
    this.remote = { host: plainAddress(socket.remoteAddress ?? "::"), port: socket.remotePort ?? 0 };
    this.#closed = new Promise((resolve) => socket.on("close", () => resolve()));
    socket.on("data", (bytes: Uint8Array) => {
      if (this.#isClosed) return;
      this.#received.push(bytes);
      this.#countReceived(bytes.length);
      this.#readers.advance();
      if (this.#isFull) socket.pause();
    }).on("end", () => {
      this.#isAtEnd = true;
      this.#readers.advance();
    }).on("error", (thrown) => {
      this.failure ??= socketError(thrown, `The connection to ${formatEndpoint(this.remote)} broke`);
      this.#readers.advance();
      this.#writers.fail(this.failure);
    });
  }

  /** The names of Plan 9. */
  get state(): string {
    const isShut = this.#socket.writableEnded;
    if (this.failure || isShut && this.#isAtEnd) return "Closed";
    return isShut ? "Finwait2" : this.#isAtEnd ? "Close_wait" : "Established";
  }

  read(max: number, call: RequestContext, position?: number): MaybePromise<Uint8Array> {
    this.#isUsed = true;
    const read = this.#readers.join(() => this.#take(max), call, position);
    if (position !== undefined && this.#readers.length > 1) this.#watchSurplus();
    return read;
  }

  write(data: Uint8Array, call: RequestContext, position?: number): MaybePromise<number> {
    this.#isUsed = true;
    return this.#writers.join(() => this.#send(data), call, position, data.length);
  }

  readAhead(): void {
    this.#isUsed = true;
    this.#socket.resume();
  }

  lend(): number | undefined {
    if (this.#isUsed) return undefined;
    const [local, remote] = [this.local, this.remote].map(({ host, port }) => ({
      transport: "tcp" as const,
      hostname: host,
      port,
    }));
    const fd = descriptorOf(local, remote);
    this.#isLent = fd !== undefined;
    if (fd !== undefined) stopWatching(fd);
    return fd;
  }

  shutdown(): void {
    this.#socket.end();
    this.#writers.advance();
  }

  keepAlive(ms: number): void {
    this.#socket.setKeepAlive(true, ms);
  }

  async close(failure?: NineError): Promise<void> {
    clearTimeout(this.#surplusTimer);
    this.#readers.fail(failure ?? CLOSED);
    this.#writers.fail(failure ?? CLOSED);
    this.#isClosed = true;
    this.#received = [];
    this.#countReceived(-this.#receivedBytes);
    if (failure) this.#reset();
    else if (this.#isLent) this.#socket.destroy();
    else if (!this.#socket.destroyed) this.#socket.destroySoon();
    const timer = setTimeout(() => this.#reset(), LINGER_MS);
    await this.#closed;
    clearTimeout(timer);
  }

  #take(max: number): Uint8Array | undefined {
    if (this.#received.length === 0) {
      if (this.#isAtEnd) return NOTHING;
      if (this.failure) throw this.failure;
      if (this.#socket.isPaused()) this.#socket.resume();
      return this.#isShedding && this.#readers.length > 1 ? NOTHING : undefined;
    }
    const pieces: Uint8Array[] = [];
    for (let left = max; left > 0 && this.#received.length > 0; left -= pieces.at(-1)!.length) {
      pieces.push(this.#shift(left));
    }
    if (this.#socket.isPaused() && !this.#isFull) this.#socket.resume();
    return pieces.length === 1 ? pieces[0] : Buffer.concat(pieces);
  }

  /** Up to `max` bytes of the oldest piece. */
  #shift(max: number): Uint8Array {
    const [first] = this.#received;
    if (first.length <= max) this.#received.shift();
    else this.#received[0] = first.subarray(max);
    this.#countReceived(-Math.min(first.length, max));
    return first.subarray(0, max);
  }

  #countReceived(bytes: number): void {
    this.#receivedBytes += bytes;
    allReceivedBytes += bytes;
  }

  get #isFull(): boolean {
    return this.#receivedBytes >= (allReceivedBytes < RECEIVED_BYTES_MAX ? PIECE_BYTES : BUFFERED_BYTES);
  }

  #send(data: Uint8Array): number | undefined {
    const socket = this.#socket;
    if (socket.writableEnded) throw new NineError("EPIPE", "The connection was shut down for writing");
    if (socket.writableLength >= BUFFERED_BYTES) return undefined;
    socket.write(data, this.#onSent);
    return data.length;
  }

  readonly #onSent = (failure?: Error | null) => failure ? undefined : this.#writers.advance();

  /** A session may have only so many requests under way, so an idle connection must not keep many. */
  #watchSurplus(): void {
    if (this.#surplusTimer !== undefined) return;
    const before = this.#socket.bytesRead;
    this.#surplusTimer = setTimeout(() => {
      this.#surplusTimer = undefined;
      if (this.#readers.length <= 1) return;
      if (this.#socket.bytesRead > before) return this.#watchSurplus();
      this.#isShedding = true;
      this.#readers.advance();
      this.#isShedding = false;
    }, SURPLUS_MS);
  }

  #reset(): void {
    const socket = this.#socket;
    // A reset is refused while a shutdown is under way.
    if (socket.writableEnded) socket.destroy();
    else if (!socket.destroyed) socket.resetAndDestroy();
  }
}
