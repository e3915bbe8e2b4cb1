import { newSecretKey } from "../../../membership/mod.ts";
import { Net, type NetOptions, type PeerStream } from "../mod.ts";

/** A test node on the loopback that collects its incoming streams. */
export interface TestNet extends AsyncDisposable {
  readonly net: Net;
  readonly streams: PeerStream[];
  readonly reports: string[];
}

export function testNet(options: Partial<NetOptions> = {}): TestNet {
  const streams: PeerStream[] = [];
  const reports: string[] = [];
  const net = new Net({
    secret: newSecretKey(),
    mesh: "test",
    listen: ["tcp!127.0.0.1!0"],
    mdns: false,
    relay: false,
    onStream: (stream) => streams.push(stream),
    onReport: ({ message }) => reports.push(message),
    ...options,
  });
  return { net, streams, reports, [Symbol.asyncDispose]: () => net.close() };
}

/** Makes these nodes one mesh: each allows all others and knows their addresses. */
export function introduce(...nets: readonly Net[]): void {
  for (const net of nets) {
    net.allow(nets.map(({ key }) => key));
    for (const other of nets) net.learn(other.key, other.addresses());
  }
}

/** Sends back all that comes. */
export async function echo({ duplex }: PeerStream): Promise<void> {
  const bytes = new Uint8Array(64 * 1024);
  for (let count; (count = await duplex.read(bytes)) !== null;) {
    for (let at = 0; at < count;) at += await duplex.write(bytes.subarray(at, count));
  }
}
