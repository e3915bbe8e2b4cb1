import { Buffer } from "node:buffer";
import { randomBytes } from "node:crypto";
import { createSocket } from "node:dgram";
import { on, once } from "node:events";
import { NineError } from "../../../os/mod.ts";
import type { LeasingRouter } from "./lease.ts";
import type { Endpoint } from "./messages.ts";

/** PCP and NAT-PMP cannot read a mapping, so each check renews it, and it can be short. */
export const LIFETIME_SEC = 180;
export const REPLY_MS = 1500;
const REPEAT_MS = 500;
const PORT = 5351;
const VERSION = 2;
const ANNOUNCE = 0;
const MAP = 1;
const REPLY = 0x80;
const TCP = 6;
const HEAD_BYTES = 24;
/** Offsets in the body of MAP. */
const AT = { protocol: 12, internalPort: 16, externalPort: 18, externalHost: 20, end: 36 };
/** Only requests with the nonce of a mapping may change it. */
const NONCE = randomBytes(12);

/** A router that speaks the Port Control Protocol (RFC 6887). */
export class PcpRouter implements LeasingRouter {
  #internal: Endpoint | undefined;
  #externalHost: string | undefined;

  private constructor(readonly host: string) {}

  /** `own` is this machine's address beside the router. */
  static async find(host: string, own: string): Promise<PcpRouter | undefined> {
    return await request(host, own, ANNOUNCE, 0, Buffer.of()).then(
      () => new PcpRouter(host),
      () => undefined,
    );
  }

  async map(endpoint: Endpoint, wanted: number, lifetimeSec = LIFETIME_SEC): Promise<number> {
    const body = Buffer.alloc(AT.end);
    body.set(NONCE);
    body[AT.protocol] = TCP;
    body.writeUInt16BE(endpoint.port, AT.internalPort);
    body.writeUInt16BE(wanted, AT.externalPort);
    body.set(asIPv6("0.0.0.0"), AT.externalHost);
    const reply = await request(this.host, endpoint.host, MAP, lifetimeSec, body);
    this.#internal = endpoint;
    this.#externalHost = reply.subarray(AT.end - 4, AT.end).join(".");
    return reply.readUInt16BE(AT.externalPort);
  }

  async leadsTo(externalPort: number, endpoint: Endpoint): Promise<boolean> {
    return await this.map(endpoint, externalPort) === externalPort;
  }

  async unmap(): Promise<void> {
    if (this.#internal) await this.map(this.#internal, 0, 0);
  }

  externalHost(): Promise<string | undefined> {
    return Promise.resolve(this.#externalHost);
  }
}

/** `version[1] opcode[1] reserved[1] result[1] lifetime[4] client[16] body`. Returns the body of the reply. */
async function request(
  router: string,
  own: string,
  opcode: number,
  lifetimeSec: number,
  body: Buffer,
): Promise<Buffer> {
  const packet = Buffer.concat([Buffer.of(VERSION, opcode), Buffer.alloc(6), asIPv6(own), body]);
  packet.writeUInt32BE(lifetimeSec, 4);
  const socket = createSocket("udp4");
  try {
    await once(socket.bind(0, own), "listening");
    const send = () => socket.send(packet, PORT, router);
    using _timer = setInterval(send, REPEAT_MS);
    send();
    for await (const message of on(socket, "message", { signal: AbortSignal.timeout(REPLY_MS) })) {
      const [reply, from] = message as [Buffer, { address: string }];
      const answer = from.address === router && replyBody(packet, reply);
      if (answer) return answer;
    }
    throw new Error("No reply by PCP");
  } finally {
    socket.close();
  }
}

/** Undefined for a packet that does not answer the request. Throws the router's refusal. */
export function replyBody(request: Buffer, reply: Buffer): Buffer | undefined {
  if (reply.length < HEAD_BYTES || reply[0] !== VERSION || reply[1] !== (REPLY | request[1])) {
    return undefined;
  }
  if (reply[3] !== 0) throw new NineError("EPROTO", `PCP result code ${reply[3]}`);
  const nonceOf = (packet: Buffer) => packet.subarray(HEAD_BYTES, HEAD_BYTES + NONCE.length);
  const isOurs = request[1] !== MAP || nonceOf(request).equals(nonceOf(reply));
  return isOurs && reply.length >= request.length ? reply.subarray(HEAD_BYTES) : undefined;
}

function asIPv6(host: string): Buffer {
  return Buffer.concat([Buffer.alloc(10), Buffer.of(255, 255, ...host.split(".").map(Number))]);
}
