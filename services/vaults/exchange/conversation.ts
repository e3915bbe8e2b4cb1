import { NineError, SpecificError } from "../../../os/mod.ts";
import { FRAME, type Frame, type VolumeStore } from "../../../state/volume/mod.ts";
import type { ExchangeEvent, ExchangeRequest } from "../../../state/worker/mod.ts";

/** An exchange with a replica's state Worker. */
export interface Port {
  /** Takes over the payload's buffer. */
  write(frame: Frame): void | Promise<void>;
  /** Undefined at the end. */
  next(): Promise<Frame | undefined>;
  close(): void;
}

/** A replica, as a source of exchanges. */
export type Replica = () => Promise<Port>;

export function replicaOf(store: VolumeStore, signal: AbortSignal = new AbortController().signal): Replica {
  return async () => {
    const port = await store.exchange();
    return {
      write: (frame) => port.give([frame]),
      // A signal of its own for each call, as the port never removes its listener.
      next: () => port.next(AbortSignal.any([signal])),
      close: () => port.close(),
    };
  };
}

/** The messages of one exchange. */
export class Conversation implements Disposable {
  /** The replica's latest report of progress or result. */
  told: ExchangeEvent | undefined;

  private constructor(readonly port: Port) {}

  static async begin(replica: Replica, request: Partial<ExchangeRequest>): Promise<Conversation> {
    const conversation = new Conversation(await replica());
    await conversation.#write({
      kind: FRAME.word,
      payload: new TextEncoder().encode(JSON.stringify(request)),
    });
    return conversation;
  }

  /** Undefined once the exchange has ended. Throws EIO if the replica reports a failure. */
  async receive(): Promise<Uint8Array | undefined> {
    for (let frame = await this.port.next(); frame !== undefined; frame = await this.port.next()) {
      if (frame.kind === FRAME.message) return frame.payload;
      const event = this.told = JSON.parse(new TextDecoder().decode(frame.payload)) as ExchangeEvent;
      if ("failed" in event) {
        const { failed, errorKind } = event;
        throw errorKind ? new SpecificError("EIO", failed, errorKind) : new NineError("EIO", failed);
      }
    }
  }

  /** The next message of an exchange that must go on. */
  async expect(): Promise<Uint8Array> {
    const message = await this.receive();
    if (message === undefined) throw new NineError("EIO", "The volume ended the exchange early");
    return message;
  }

  send(payload: Uint8Array): Promise<void> {
    return this.#write({ kind: FRAME.message, payload });
  }

  [Symbol.dispose](): void {
    this.port.close();
  }

  async #write(frame: Frame): Promise<void> {
    // After the end of the exchange, `receive` tells why it ended.
    await Promise.try(() => this.port.write(frame)).catch(() => {});
  }
}

/** Admits a replica's key to the volume. A request for a clone does that before it sends anything. */
export async function admit(replica: Replica, key: string): Promise<void> {
  using clone = await Conversation.begin(replica, { do: "clone", key, contents: "on-demand" });
  await clone.expect();
}
