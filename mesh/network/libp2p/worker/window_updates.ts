import type { Stream } from "@libp2p/interface";

/** Members of Yamux's stream that its interface hides. */
interface YamuxStream {
  readonly recvWindow: number;
  readonly recvWindowCapacity: number;
  sendWindowUpdate(): void;
}

/**
 * Makes an established stream renew its window only when half of it is used, as Go's Yamux does. This one answers every frame with
 * an update, which doubles the packets of small messages.
 */
export function batchWindowUpdates(stream: Stream): void {
  const yamux = stream as unknown as YamuxStream;
  const send = yamux.sendWindowUpdate.bind(yamux);
  yamux.sendWindowUpdate = () => {
    if (yamux.recvWindowCapacity <= yamux.recvWindow / 2) send();
  };
}
