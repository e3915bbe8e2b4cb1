import { randomBytes } from "node:crypto";
import { writeAll } from "../../../lib/io/write_all.ts";
import { stretched } from "../../../lib/time/slowdown.ts";
import { type ErrnoName, formatAddress, NineError, reasonOf } from "../../../9p/mod.ts";
import { onAbort } from "../../../lib/async/or_aborted.ts";
import { pause } from "../../../lib/async/pause.ts";
import { c, SHUT_RDWR } from "../../../os/libc/mod.ts";
import { SharedListener, sortSocket } from "./first_byte.ts";
import type { Identity } from "./identity.ts";
import { escapeText } from "../../../lib/text/escape.ts";
import type { Lobby } from "./lobby.ts";
import {
  answer,
  greeting,
  isProven,
  NONCE_BYTES,
  PROOF_HEAD_BYTES,
  readProofHead,
  type Refusal,
  VERSION,
} from "./proof.ts";
import { tuneSocket } from "./sockets.ts";
import { readExactly, TlsStream } from "./tls_stream.ts";
import type { Key } from "../../membership/mod.ts";
import type { MemberStream } from "./stream.ts";

/** A refused connection, or a failure in the background. */
export interface ListenReport {
  /** One sentence, with any peer's text escaped. */
  readonly message: string;
  /** The key that it concerns, if that is proven. */
  readonly key?: Key;
  /** Where it came from: `tcp!host!port`. */
  readonly address?: string;
}

/** Judges and takes the streams that others open. */
export interface Incoming {
  /** Accepts or refuses a stream. Called only after the client has proven `key`. */
  judge(key: Key, kind: string): Refusal | undefined;
  take(key: Key, kind: string, stream: MemberStream): void;
  report(report: ListenReport): void;
}

export interface ListenOptions extends Incoming {
  readonly identity: Identity;
  /** How long a connection has to prove its key. */
  readonly proofMs: number;
  readonly lobby: Lobby;
  /** Whether a refused stream need not be reported. */
  isHarmless?(key: Key, kind: string): boolean;
  /**
   * Gets the sockets that speak libp2p instead of TLS. `fd` stays open, and keeps its place in the lobby, until the promise
   * resolves. Without this the port speaks TLS alone.
   */
  onLibp2p?(fd: number, address: string): Promise<void>;
}

/** The pause after a failed accept, as when descriptors have run out. */
const REST_MS = 100;

/** A port at which members connect, by TLS or by libp2p. */
export class Listener {
  readonly #listener: Deno.TlsListener | SharedListener;
  readonly #accepting: Promise<void>;
  readonly port: number;
  #isClosed = false;

  /** Throws EBUSY for a port that is taken, EACCES for one that this user may not take, else EINVAL with the reason. */
  constructor(readonly host: string, port: number, readonly options: ListenOptions) {
    const { identity } = options;
    let listener: Deno.TlsListener;
    try {
      listener = Deno.listenTls({
        hostname: host,
        port,
        cert: identity.certificate,
        key: identity.pem,
      });
    } catch (thrown) {
      const [errno, reason] = whyNotBound(thrown);
      throw new NineError(errno, `Cannot listen for members at tcp!${host}!${port}: ${reason}`);
    }
    this.port = listener.addr.port;
    tuneSocket(listener.addr);
    this.#listener = (options.onLibp2p && SharedListener.of(listener)) ?? listener;
    this.#accepting = this.#accept();
  }

  async close(): Promise<void> {
    if (!this.#isClosed) this.#listener.close();
    this.#isClosed = true;
    await this.#accepting;
  }

  async #accept(): Promise<void> {
    while (!this.#isClosed) {
      try {
        this.#receive(await this.#listener.accept());
      } catch (thrown) {
        if (this.#isClosed) return;
        this.options.report({ message: `Cannot take a connection: ${reasonOf(thrown)}` });
        await pause(REST_MS);
      }
    }
  }

  #receive(conn: Deno.TlsConn): void {
    const { port } = conn.remoteAddr;
    // A listener for both families shows an IPv4 address as one of IPv6 (RFC 4291, 2.5.5.2).
    const hostname = conn.remoteAddr.hostname.replace(/^::ffff:(?=\d+\.)/, "");
    const stream = new TlsStream(conn, formatAddress({ net: "tcp", host: hostname, port }));
    const evicted = new AbortController();
    const leave = this.options.lobby.enter(hostname, () => evicted.abort());
    if (!leave) return stream.close();
    const late = setTimeout(() => evicted.abort(), stretched(this.options.proofMs));
    // Connections that prove no key are not reported, or a flood of them would flood the log.
    this.#admit(stream, evicted.signal).catch(() => stream.close()).finally(() => {
      clearTimeout(late);
      leave();
    });
  }

  async #admit(stream: TlsStream, evicted: AbortSignal): Promise<void> {
    const fd = this.#listener instanceof SharedListener ? await sortSocket(stream.conn, evicted) : undefined;
    using _listener = onAbort(evicted, () => fd === undefined ? stream.close() : c.shutdown(fd, SHUT_RDWR));
    if (fd === undefined) return await this.#prove(stream);
    try {
      await this.options.onLibp2p!(fd, stream.address);
    } finally {
      c.close(fd);
    }
  }

  async #prove(stream: TlsStream): Promise<void> {
    const { identity, judge, take, report } = this.options;
    await stream.handshake();
    const nonce = randomBytes(NONCE_BYTES);
    await writeAll(stream, greeting(nonce));
    const head = readProofHead(await readExactly(stream, PROOF_HEAD_BYTES));
    if (!head) return stream.close();
    const kindBytes = await readExactly(stream, head.kindBytes);
    if (head.version !== VERSION) {
      return await refuse(stream, "another version", `version ${VERSION} is spoken here`);
    }
    if (!isProven(identity.key, nonce, head, kindBytes)) return await refuse(stream, "no member");
    const kind = new TextDecoder().decode(kindBytes);
    const refusal = judge(head.key, kind);
    if (refusal) {
      if (this.options.isHarmless?.(head.key, kind)) return await refuse(stream, refusal);
      report({
        message: `Refused a stream for ${escapeText(kind)}: ${refusal}`,
        key: head.key,
        address: stream.address,
      });
      return await refuse(stream, refusal);
    }
    await writeAll(stream, answer());
    // The member may have been removed while the answer was sent.
    if (judge(head.key, kind)) stream.close();
    else take(head.key, kind, stream);
  }
}

async function refuse(stream: TlsStream, refusal: Refusal, reason?: string): Promise<void> {
  await writeAll(stream, answer(refusal, reason));
  stream.close();
}

function whyNotBound(thrown: unknown): [ErrnoName, string] {
  if (thrown instanceof Deno.errors.AddrInUse) return ["EBUSY", "another program uses that port"];
  if (thrown instanceof Deno.errors.PermissionDenied) return ["EACCES", "this user may not use that port"];
  if (thrown instanceof Deno.errors.AddrNotAvailable) return ["EINVAL", "this machine has no such address"];
  return ["EINVAL", reasonOf(thrown)];
}
