/** The server's side of SOCKS 5, for CONNECT without authentication: RFC 1928. */
import { Errno, errnoOf, NineError } from "../../9p/mod.ts";
import type { HostAndPort } from "./remote_net.ts";

const VERSION = 5;
const NO_AUTHENTICATION = 0;
const NO_METHOD = 0xff;
const CONNECT = 1;
const IPV4 = 1;
const NAME = 3;
const IPV6 = 4;
const Reply = { SUCCEEDED: 0, FAILURE: 1, BAD_COMMAND: 7, BAD_ADDRESS_TYPE: 8 };
const REPLIES: Readonly<Record<number, number>> = {
  [Errno.EACCES]: 2,
  [Errno.ENOENT]: 2,
  [Errno.EHOSTUNREACH]: 4,
  [Errno.ETIMEDOUT]: 4,
  [Errno.ECONNREFUSED]: 5,
};

type Socket = Pick<Deno.Conn, "read" | "write">;

/** Reads the client's greeting and request, and no byte more. It answers a wrong one, and throws EPROTO. */
export async function readSocksRequest(socket: Socket): Promise<HostAndPort> {
  const take = (count: number) => readExactly(socket, count);
  const [version, methods] = await take(2);
  if (version !== VERSION) throw wrong(`begins with the byte ${version}, and only SOCKS 5 is spoken`);
  const isOpen = (await take(methods)).includes(NO_AUTHENTICATION);
  await socket.write(Uint8Array.of(VERSION, isOpen ? NO_AUTHENTICATION : NO_METHOD));
  if (!isOpen) throw wrong("insists on authentication, and there is none");
  const [, command, , type] = await take(4);
  const length = type === NAME ? (await take(1))[0] : { [IPV4]: 4, [IPV6]: 16 }[type];
  const refuse = async (code: number, why: string) => (await reply(socket, code), wrong(why));
  if (length === undefined) throw await refuse(Reply.BAD_ADDRESS_TYPE, `has the address type ${type}`);
  const address = await take(length);
  const [high, low] = await take(2);
  if (command !== CONNECT) {
    throw await refuse(Reply.BAD_COMMAND, `has the command ${command}, and not CONNECT`);
  }
  const host = type === NAME
    ? new TextDecoder().decode(address)
    : type === IPV4
    ? address.join(".")
    : address.toHex().match(/.{4}/g)!.join(":");
  // The name becomes a part of a line for ctl.
  if (!/^[\w.:-]+$/.test(host)) throw await refuse(Reply.FAILURE, `names the host ${JSON.stringify(host)}`);
  return { host, port: high << 8 | low };
}

/** Tells the client that it is connected or, with `thrown`, why not. */
export function answerSocks(socket: Socket, thrown?: unknown): Promise<void> {
  return reply(socket, thrown === undefined ? Reply.SUCCEEDED : REPLIES[errnoOf(thrown)] ?? Reply.FAILURE);
}

/** With the bound address 0.0.0.0:0, as ssh answers. */
async function reply(socket: Socket, code: number): Promise<void> {
  await socket.write(Uint8Array.of(VERSION, code, 0, IPV4, 0, 0, 0, 0, 0, 0));
}

async function readExactly(socket: Socket, count: number): Promise<Uint8Array> {
  const bytes = new Uint8Array(count);
  for (let done = 0; done < count;) {
    const read = await socket.read(bytes.subarray(done));
    if (read === null) throw wrong("ends too early");
    done += read;
  }
  return bytes;
}

function wrong(why: string): NineError {
  return new NineError("EPROTO", `A request to the SOCKS port ${why}`);
}
