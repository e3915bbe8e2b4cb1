import type { Duplex } from "../../../9p/mod.ts";
import { Subscribers } from "../../../os/mod.ts";
import { NineError, reasonOf } from "../../../os/mod.ts";
import { PathWatch } from "./path_watch.ts";
import { hangUp } from "./sockets.ts";
import type { MemberStream } from "./stream.ts";

/** A direct stream. `read` returns null however the connection ended: the protocol on top detects truncation. */
export class TlsStream implements MemberStream {
  readonly isRelayed = false;
  heardAt = performance.now();
  isOrphaned = false;
  #isClosed = false;
  #isEstablished = false;
  readonly #ends: readonly [Deno.Addr, Deno.Addr];
  readonly #path: PathWatch;
  readonly closed = new Subscribers();

  /** `address` is the other end's, `tcp!host!port`. */
  constructor(readonly conn: Deno.TlsConn, readonly address: string) {
    this.#ends = [conn.localAddr, conn.remoteAddr];
    this.#path = new PathWatch(this.#ends, () => this.close());
  }

  /** Must be called first. */
  async handshake(): Promise<void> {
    await this.conn.handshake();
    this.#isEstablished = true;
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  async read(into: Uint8Array): Promise<number | null> {
    if (this.#isClosed) return null;
    try {
      const count = await this.conn.read(into);
      if (count === null) this.close();
      else this.heardAt = performance.now();
      this.#path.heard();
      return count;
    } catch (thrown) {
      this.isOrphaned = thrown instanceof Deno.errors.UnexpectedEof;
      this.close();
      return null;
    }
  }

  async write(bytes: Uint8Array): Promise<number> {
    this.#path.writeBegan();
    try {
      return await this.conn.write(bytes);
    } catch (thrown) {
      this.close();
      throw new NineError("ECONNRESET", `The connection to ${this.address} has ended: ${reasonOf(thrown)}`);
    } finally {
      this.#path.writeEnded();
    }
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#path.stop();
    try {
      this.conn.close();
    } catch { /* Deno has closed it already. */ }
    if (!this.#isEstablished) hangUp(...this.#ends);
    this.closed.emit();
  }
}

/** Reads exactly `count` bytes. Throws ECONNRESET if the stream ends before. */
export async function readExactly(from: Duplex, count: number): Promise<Uint8Array> {
  const bytes = new Uint8Array(count);
  for (let at = 0; at < count;) {
    const more = await from.read(bytes.subarray(at));
    if (more === null) throw new NineError("ECONNRESET", `It hung up after ${at} of ${count} bytes`);
    at += more;
  }
  return bytes;
}
