/** The two ways in which DNS messages travel: RFC 1035, section 4.2. */
import { Buffer } from "node:buffer";
import { c } from "../../../../os/libc/mod.ts";
import { within } from "../../../async/pause.ts";
import { readable } from "../../../io/readable.ts";
import { writeAll } from "../../../io/write_all.ts";

export interface DnsChannel {
  readonly isStream: boolean;
  /** The next message; undefined at the end. */
  read(): Promise<Buffer | undefined>;
  write(message: Uint8Array): Promise<void>;
  close(): void;
}

export interface DnsStream {
  read(into: Uint8Array): Promise<number | null>;
  write(bytes: Uint8Array): Promise<number>;
  close(): void;
}

/** A server that asks nothing for this long loses its connection. */
const IDLE_MS = 30_000;
/** A query with the options of EDNS is still far shorter. */
const QUERY_BYTES_MAX = 4096;
const MSG_DONTWAIT = 0x40;
const MSG_NOSIGNAL = 0x4000;

/** Each message comes after its length of two bytes. */
export function byStream(stream: DnsStream): DnsChannel {
  async function read(): Promise<Buffer | undefined> {
    const length = await readExactly(stream, 2);
    return length && await readExactly(stream, length.readUInt16BE());
  }
  return {
    isStream: true,
    read: () => within(IDLE_MS, read()),
    write: (message) =>
      writeAll(stream, Buffer.concat([Uint8Array.of(message.length >> 8, message.length), message])),
    close: () => stream.close(),
  };
}

/** Over a socket of the type SOCK_SEQPACKET, which it owns. As with UDP, a reply is dropped if there is no room for it. */
export function byDatagrams(fd: number): DnsChannel {
  return {
    isStream: false,
    async read() {
      await readable(fd);
      const bytes = Buffer.alloc(QUERY_BYTES_MAX);
      const count = c.recv(fd, bytes, bytes.length, MSG_DONTWAIT);
      return count > 0 ? bytes.subarray(0, count) : undefined;
    },
    write(message) {
      c.send(fd, message, message.length, MSG_DONTWAIT | MSG_NOSIGNAL);
      return Promise.resolve();
    },
    close: () => void c.close(fd),
  };
}

async function readExactly(stream: DnsStream, length: number): Promise<Buffer | undefined> {
  const bytes = Buffer.alloc(length);
  for (let at = 0; at < length;) {
    const count = await stream.read(bytes.subarray(at));
    if (count === null) return undefined;
    at += count;
  }
  return bytes;
}
