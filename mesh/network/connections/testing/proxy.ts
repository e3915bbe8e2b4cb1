/** A TCP proxy on the loopback whose cable can be pulled: it then silently passes nothing. For tests. */
export class Proxy implements AsyncDisposable {
  readonly #listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  readonly #connections = new Set<Deno.Conn>();
  readonly #accepting: Promise<void>;
  #plugged: Promise<void> | undefined;
  #plugIn: (() => void) | undefined;
  /** How many connections came. */
  count = 0;

  constructor(readonly port: number) {
    this.#accepting = this.#accept();
  }

  get address(): string {
    return `tcp!127.0.0.1!${this.#listener.addr.port}`;
  }

  pull(): void {
    ({ promise: this.#plugged, resolve: this.#plugIn } = Promise.withResolvers<void>());
  }

  /** Connections from before the pull are lost, as after a laptop's sleep. */
  plug(): void {
    for (const connection of this.#connections) connection.close();
    this.#connections.clear();
    this.#plugIn?.();
    this.#plugged = undefined;
  }

  async #accept(): Promise<void> {
    for await (const near of this.#listener) {
      this.count++;
      this.#connections.add(near);
      Deno.connect({ hostname: "127.0.0.1", port: this.port }).then((far) => {
        this.#connections.add(far);
        this.#carry(near, far);
        this.#carry(far, near);
      }, () => near.close());
    }
  }

  async #carry(from: Deno.Conn, to: Deno.Conn): Promise<void> {
    const bytes = new Uint8Array(64 * 1024);
    try {
      for (let count; (count = await from.read(bytes)) !== null;) {
        await this.#plugged;
        for (let at = 0; at < count;) at += await to.write(bytes.subarray(at, count));
      }
    } catch { /* Closed below. */ }
    for (const connection of [from, to]) {
      if (this.#connections.delete(connection)) connection.close();
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#listener.close();
    this.plug();
    await this.#accepting;
  }
}
