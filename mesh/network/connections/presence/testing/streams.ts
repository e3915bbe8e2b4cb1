import { Subscribers } from "../../../../../os/mod.ts";
import type { MemberStream } from "../../../tls/mod.ts";

/** A stream that says nothing after these bytes. */
export function silent(isRelayed = false, ...frames: Uint8Array[]): MemberStream {
  const left = frames.flatMap((frame) => [...frame]);
  const ended = Promise.withResolvers<null>();
  const stream: MemberStream & { isClosed: boolean } = {
    address: isRelayed ? "relayed" : "tcp!127.0.0.1!1",
    isRelayed,
    isClosed: false,
    heardAt: performance.now(),
    closed: new Subscribers(),
    read(into: Uint8Array) {
      const count = Math.min(into.length, left.length);
      into.set(left.splice(0, count));
      return count > 0 ? Promise.resolve(count) : ended.promise;
    },
    write: (bytes: Uint8Array) => Promise.resolve(bytes.length),
    close() {
      if (this.isClosed) return;
      this.isClosed = true;
      ended.resolve(null);
      this.closed.emit();
    },
  };
  return stream;
}

/** Makes performance.now() stand still at `ms`. */
export function ownClock(): { ms: number } & Disposable {
  const { now } = performance;
  const clock = { ms: performance.now(), [Symbol.dispose]: () => void (performance.now = now) };
  performance.now = () => clock.ms;
  return clock;
}

export const hear = (stream: MemberStream): MemberStream =>
  Object.assign(stream, { heardAt: performance.now() });
