import type { Duplex } from "../../../../9p/mod.ts";
import { parseHello, PEER, PEER_PROTOCOL } from "../wire/peer_frames.ts";
import { PeerLink } from "../wire/peer_link.ts";

const CHANNEL = 1;

/** A member that has a replica of the volume. */
export interface CopyHolder {
  /** Opens a stream to its replica. */
  connect(): Promise<Duplex>;
  /** Called if it sent wrong contents. This attempt does not ask it again. */
  onRefused(reason: string): void;
}

/** Carries a first copy's requests for chunks to a holder, and the answers back. */
export class HolderLink {
  readonly #link: Promise<PeerLink>;
  readonly #volume: string;
  readonly #messages = this.#receive();
  #sent: Promise<void> = Promise.resolve();

  /** `volume`: the volume's id. */
  constructor(holder: CopyHolder, volume: string) {
    this.#volume = volume;
    this.#link = holder.connect().then((stream) => new PeerLink(stream));
    this.#write((link) => link.sendJson(PEER.hello, 0, { protocol: PEER_PROTOCOL, volume, isNew: true }));
    this.#write((link) => link.sendJson(PEER.open, CHANNEL, { do: "fetch" }));
  }

  send(payload: Uint8Array): void {
    this.#write((link) => link.send({ kind: PEER.message, channel: CHANNEL, payload }));
  }

  /** The holder's next message; undefined once it has gone, for whatever reason. */
  async read(): Promise<Uint8Array | undefined> {
    return (await this.#messages.next()).value;
  }

  async *#receive(): AsyncGenerator<Uint8Array, undefined> {
    let isGreeted = false;
    try {
      for await (const frame of (await this.#link).frames()) {
        if (!isGreeted) parseHello(frame, this.#volume);
        isGreeted = true;
        if (frame.kind === PEER.close) break;
        if (frame.kind === PEER.message) yield frame.payload;
        // Backpressure: requests must not pile up here for a holder that does not read.
        await this.#sent;
      }
    } catch {
      // The other holders take over.
    } finally {
      this.close();
    }
  }

  close(): void {
    this.#link.then((link) => link.close(), () => {});
  }

  #write(act: (link: PeerLink) => Promise<void>): void {
    this.#sent = this.#link.then(act).catch(() => this.close());
  }
}
