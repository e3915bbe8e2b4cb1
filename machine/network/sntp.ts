import { Buffer } from "node:buffer";
import { UdpSocket } from "./udp_socket.ts";

/** The message of RFC 4330, section 4. */
const AT = { mode: 0, stratum: 1, originate: 24, transmit: 40, end: 48 };
const VERSION_4_CLIENT = 4 << 3 | 3;
const MODE_SERVER = 4;
const NOT_SYNCHRONIZED = 3;
const SECONDS_1900_TO_1970 = 2_208_988_800;
const PORT = 123;
const ANSWER_MS = 3000;

/** How far this machine's clock is ahead of a time server's; undefined without a usable answer. */
export async function clockErrorMs(server: string, port = PORT): Promise<number | undefined> {
  using socket = new UdpSocket();
  const request = Buffer.alloc(AT.end);
  request[AT.mode] = VERSION_4_CLIENT;
  // The server returns this field, so an answer to another request is told apart.
  const nonce = crypto.getRandomValues(request.subarray(AT.transmit));
  const sentMs = Date.now();
  socket.send(request, server, port);
  const reply = await socket.receive(ANSWER_MS);
  const serverMs = reply && serverTimeMs(reply, nonce);
  return serverMs === undefined ? undefined : (sentMs + Date.now()) / 2 - serverMs;
}

/** Undefined for a reply that RFC 4330, section 5, says to discard. */
export function serverTimeMs(reply: Buffer, nonce: Uint8Array): number | undefined {
  if (reply.length < AT.end || !reply.subarray(AT.originate, AT.originate + 8).equals(nonce)) return;
  const isRefusal = reply[AT.stratum] === 0 || reply[AT.mode] >> 6 === NOT_SYNCHRONIZED;
  if ((reply[AT.mode] & 7) !== MODE_SERVER || isRefusal || reply.readBigUInt64BE(AT.transmit) === 0n) return;
  // The subtraction wraps as the field does in 2036.
  const seconds = reply.readUInt32BE(AT.transmit) - SECONDS_1900_TO_1970 >>> 0;
  return (seconds + reply.readUInt32BE(AT.transmit + 4) / 2 ** 32) * 1000;
}
