import { writeAll } from "../../../lib/io/write_all.ts";
import { stretched } from "../../../lib/time/slowdown.ts";
import { type Address, type Duplex, formatAddress, NineError, reasonOf } from "../../../9p/mod.ts";
import { onAbort } from "../../../lib/async/or_aborted.ts";
import { certificate, SERVER_NAME } from "./certificate.ts";
import type { Identity } from "./identity.ts";
import { readAnswer } from "./kind_request.ts";
import { GREETING_BYTES, proof, readGreeting, VERSION } from "./proof.ts";
import { serverKey } from "./server_key.ts";
import { tuneSocket } from "./sockets.ts";
import { readExactly, TlsStream } from "./tls_stream.ts";
import type { Key } from "../../membership/mod.ts";
import { trustNoAuthority } from "../../../lib/io/http_client.ts";
import { runningTimeout } from "../../../lib/time/running_timeout.ts";

export type TcpAddress = Address & { net: "tcp" };

/**
 * The timeout of the TCP connect. TCP retransmits after 1, 3 and 7 s, so beyond 3 s a new attempt finds a returning host
 * sooner.
 */
const CONNECT_MS = 3500;
const OTHER_KEY = "what answers there does not hold the member's key";

/**
 * Opens a direct stream to the holder of `key` at this address.
 *
 * Throws EACCES if another key answers or this node is refused, EPROTO for another version of the protocol, EHOSTUNREACH if
 * nothing answers, and the reason of `signal`.
 */
export async function dialDirect(
  identity: Identity,
  address: TcpAddress,
  key: Key,
  kind: string,
  signal: AbortSignal,
): Promise<TlsStream> {
  const text = formatAddress(address);
  let stream: TlsStream | undefined;
  using _listener = onAbort(signal, () => stream?.close());
  try {
    stream = await startTls(address, text, key, signal);
    signal.throwIfAborted();
    await stream.handshake();
    if (serverKey(stream.conn) !== key) throw new NineError("EACCES", OTHER_KEY);
    await proveTo(stream, identity, key, kind);
    signal.throwIfAborted();
    return stream;
  } catch (thrown) {
    stream?.close();
    signal.throwIfAborted();
    throw dialError(text, thrown);
  }
}

/** Connects, and fixes the key that the other end must prove. The handshake follows later. */
async function startTls(
  { host, port }: TcpAddress,
  text: string,
  key: Key,
  signal: AbortSignal,
): Promise<TlsStream> {
  using timeout = runningTimeout(stretched(CONNECT_MS));
  const late = timeout.signal;
  const tcp = await Deno.connect({ hostname: host, port, signal: AbortSignal.any([signal, late]) }).catch(
    (thrown) => {
      throw thrown === late.reason
        ? new NineError("EHOSTUNREACH", `It did not answer within ${CONNECT_MS} ms`)
        : thrown;
    },
  );
  tcp.setNoDelay(true);
  tuneSocket(tcp.localAddr, tcp.remoteAddr);
  trustNoAuthority();
  return new TlsStream(
    await Deno.startTls(tcp, { hostname: SERVER_NAME, caCerts: [certificate(key)] }),
    text,
  );
}

/** The client's part of the proof. Throws a refusal. */
export async function proveTo(stream: Duplex, identity: Identity, key: Key, kind: string): Promise<void> {
  const hello = readGreeting(await readExactly(stream, GREETING_BYTES));
  if (!hello) throw new NineError("EPROTO", "What answers there is no node of a mesh");
  if (hello.version !== VERSION) {
    throw new NineError(
      "EPROTO",
      `It speaks version ${hello.version} of the mesh's protocol, this node ${VERSION}: update the older one`,
    );
  }
  await writeAll(stream, proof(identity, key, hello.nonce, kind));
  await readAnswer(stream, kind);
}

function dialError(address: string, thrown: unknown): NineError {
  if (thrown instanceof NineError) return new NineError(thrown.errno, `${address}: ${thrown.message}`);
  if (thrown instanceof Deno.errors.InvalidData) {
    return new NineError("EACCES", `${address}: ${OTHER_KEY}`);
  }
  return new NineError("EHOSTUNREACH", `${address}: ${reasonOf(thrown)}`);
}
