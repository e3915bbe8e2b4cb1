/**
 * Several byte streams on the standard input and output of one ssh command. `deploy` sends this file to the host and runs it
 * there with the host's Deno, whatever release of Lux9 that has. So it may import nothing of Lux9.
 */
import { Buffer } from "node:buffer";

export interface Channel {
  readonly readable: ReadableStream<Uint8Array>;
  readonly writable: WritableStream<Uint8Array>;
}

const CHANNELS_MAX = 256;
/** A channel whose reader is this far behind is ended, since waiting for it would stop all the others. */
const UNREAD_BYTES_MAX = 8 * 1024 * 1024;
const PIECE_BYTES = 48 * 1024;
const LINE_LENGTH_MAX = 2 * PIECE_BYTES;
const CONNECT_MS = 3000;

/** One end of the pipe. Each frame is a line `open|data|end NUMBER BASE64`, and `open` carries a request. */
export class Channels {
  /** Resolves when the other end has gone, or has sent a line that is too long. */
  readonly ended: Promise<void>;
  readonly #writer: WritableStreamDefaultWriter<Uint8Array>;
  readonly #serve: (request: string, channel: Channel) => Promise<void>;
  readonly #readers = new Map<number, ReadableStreamDefaultController<Uint8Array>>();
  #nextNumber: number;

  /** One end numbers its channels from 1, and the other from 2. A channel is ended if `serve` throws. */
  constructor(
    input: AsyncIterable<string>,
    output: WritableStream<Uint8Array>,
    firstNumber: 1 | 2,
    serve: (request: string, channel: Channel) => Promise<void>,
  ) {
    this.#writer = output.getWriter();
    this.#nextNumber = firstNumber;
    this.#serve = serve;
    this.ended = this.#receive(input);
  }

  open(request: string): Channel {
    const number = this.#nextNumber;
    this.#nextNumber += 2;
    void this.#send("open", number, Buffer.from(request));
    return this.#channel(number);
  }

  async close(): Promise<void> {
    await this.#writer.close().catch(() => {});
  }

  #channel(number: number): Channel {
    const end = () => this.#send("end", number);
    return {
      readable: new ReadableStream<Uint8Array>(
        {
          start: (reader) => void this.#readers.set(number, reader),
          cancel: () => void this.#readers.delete(number),
        },
        { highWaterMark: UNREAD_BYTES_MAX, size: ({ length }) => length },
      ),
      writable: new WritableStream({
        write: async (bytes) => {
          for (let at = 0; at < bytes.length; at += PIECE_BYTES) {
            await this.#send("data", number, bytes.subarray(at, at + PIECE_BYTES));
          }
        },
        close: end,
        abort: end,
      }),
    };
  }

  /** A failure means that the other end has gone, which `#receive` notices too. */
  #send(kind: string, number: number, bytes: Uint8Array = new Uint8Array()): Promise<void> {
    const line = `${kind} ${number} ${Buffer.from(bytes).toString("base64")}\n`;
    return this.#writer.write(Buffer.from(line)).catch(() => {});
  }

  async #receive(input: AsyncIterable<string>): Promise<void> {
    let unfinished = "";
    for await (const text of input) {
      const lines = (unfinished + text).split("\n");
      unfinished = lines.pop()!;
      for (const line of lines) {
        const [kind, number, base64 = ""] = line.split(" ");
        this.#take(kind, Number(number), Buffer.from(base64, "base64"));
      }
      if (unfinished.length > LINE_LENGTH_MAX) break;
    }
    for (const number of this.#readers.keys()) this.#endReading(number);
  }

  #take(kind: string, number: number, bytes: Buffer): void {
    const reader = this.#readers.get(number);
    if (kind === "open" && !reader) {
      const refuse = () => {
        this.#endReading(number);
        return this.#send("end", number);
      };
      if (this.#readers.size >= CHANNELS_MAX) void refuse();
      else this.#serve(bytes.toString(), this.#channel(number)).catch(refuse);
    } else if (kind === "data" && reader && reader.desiredSize! > 0) reader.enqueue(bytes);
    else if (kind === "data" && reader) {
      // A plain end would make the bytes so far look complete.
      reader.error(
        new Error(`A channel through ssh has more than the ${UNREAD_BYTES_MAX} unread bytes allowed`),
      );
      this.#readers.delete(number);
    } else this.#endReading(number);
  }

  #endReading(number: number): void {
    this.#readers.get(number)?.close();
    this.#readers.delete(number);
  }
}

/** Carries bytes both ways, until both directions have ended. */
async function splice(one: Channel, other: Channel): Promise<void> {
  await Promise.allSettled([one.readable.pipeTo(other.writable), other.readable.pipeTo(one.writable)]);
}

/** Connects a channel to the first of these addresses that answers. */
export async function connectChannel(
  channel: Channel,
  addresses: readonly { host: string; port: number }[],
): Promise<void> {
  for (const { host, port } of addresses) {
    const signal = AbortSignal.timeout(CONNECT_MS);
    const connection = await Deno.connect({ hostname: host, port, signal }).catch(() => undefined);
    if (connection) return await splice(connection, channel);
  }
  throw new Error("No address answers");
}

/** A port on the loopback interface whose connections each get a new channel. Disposing of it ends them too. */
export function listenForChannels(channels: Channels, request: string): Disposable & { port: number } {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const connections = new Set<Deno.Conn>();
  async function accept(): Promise<void> {
    for await (const connection of listener) {
      connections.add(connection);
      void splice(connection, channels.open(request)).then(() => connections.delete(connection));
    }
  }
  // After a failed accept nothing connects, which the user of the port reports.
  accept().catch(() => {});
  return {
    port: listener.addr.port,
    [Symbol.dispose]() {
      for (const one of [listener, ...connections]) one[Symbol.dispose]();
    },
  };
}

/** The requests that the host's end serves. */
export type HostRequest =
  | { readonly shell: string }
  | { readonly connect: readonly { host: string; port: number }[] }
  /** The host answers with a port, and listens there until the channel ends. */
  | { readonly listen: true };

async function serveOnHost(channels: Channels, request: HostRequest, channel: Channel): Promise<void> {
  if ("connect" in request) return await connectChannel(channel, request.connect);
  if ("shell" in request) {
    const shell = new Deno.Command("sh", { args: ["-c", request.shell], stdin: "piped", stdout: "piped" })
      .spawn();
    return await splice({ readable: shell.stdout, writable: shell.stdin }, channel);
  }
  const listening = listenForChannels(channels, "");
  const writer = channel.writable.getWriter();
  await writer.write(Buffer.from(`${listening.port}`));
  await channel.readable.pipeTo(new WritableStream());
  listening[Symbol.dispose]();
  await writer.close();
}

if (import.meta.main) {
  const channels: Channels = new Channels(
    Deno.stdin.readable.pipeThrough(new TextDecoderStream()),
    Deno.stdout.writable,
    2,
    (request, channel) => serveOnHost(channels, JSON.parse(request), channel),
  );
  await channels.ended;
  Deno.exit();
}
