import { newSecretKey } from "../../../membership/mod.ts";
import { Identity, Listener, type ListenReport, Lobby, type MemberStream } from "../../tls/mod.ts";
import { P2p, type P2pOptions, type Verdict } from "../mod.ts";

/** A peer on the loopback that collects what happens to it. */
export interface TestPeer extends AsyncDisposable {
  readonly p2p: P2p;
  readonly identity: Identity;
  readonly key: string;
  readonly address: string;
  readonly lobby: Lobby;
  readonly streams: { key: string; kind: string; stream: MemberStream }[];
  readonly unlinks: { key: string; reason: string; isSilent: boolean }[];
  readonly twins: string[];
  /** Each begins with the key that it concerns, if any. */
  readonly reports: string[];
  /** Subscribes, and returns the texts as they come. The first word of a text may be its verdict. */
  listen(topic: string, admits?: (key: string) => boolean): string[];
  say(topic: string, text: string): void;
}

export function testPeer(options: Partial<P2pOptions> = {}): TestPeer {
  const identity = new Identity(options.secret ?? newSecretKey());
  const seen: Pick<TestPeer, "streams" | "unlinks" | "twins" | "reports"> = {
    streams: [],
    unlinks: [],
    twins: [],
    reports: [],
  };
  const incoming = {
    judge: (_: string, kind: string) => kind === "unknown" ? "no such kind" as const : undefined,
    take: (key: string, kind: string, stream: MemberStream) => seen.streams.push({ key, kind, stream }),
    report: ({ key, message }: ListenReport) => seen.reports.push(`${key}: ${message}`),
  };
  const p2p = new P2p({
    ...incoming,
    secret: identity.pem,
    run: crypto.randomUUID(),
    relay: true,
    mdns: false,
    // A busy machine must not end a link.
    beatMs: 60_000,
    onLink: () => {},
    onUnlink: (key, reason, isSilent) => seen.unlinks.push({ key, reason, isSilent }),
    onFound: () => {},
    onTwin: (key) => seen.twins.push(key),
    ...options,
  });
  const lobby = new Lobby({ total: 32, perHost: 32 });
  const onLibp2p = (fd: number, address: string) => p2p.accept(fd, address);
  const listener = new Listener("127.0.0.1", 0, { ...incoming, identity, proofMs: 60_000, lobby, onLibp2p });
  const address = `tcp!127.0.0.1!${listener.port}`;
  p2p.announce([address]);
  return {
    ...seen,
    p2p,
    identity,
    key: identity.key,
    address,
    lobby,
    listen(topic, admits) {
      const texts: string[] = [];
      const validate = (data: Uint8Array) => {
        texts.push(new TextDecoder().decode(data));
        return texts.at(-1)!.match(/^(?:ignore|reject)/)?.[0] as Verdict ?? "accept";
      };
      p2p.subscribe(topic, { validate, admits });
      return texts;
    },
    say: (topic, text) => p2p.publish(topic, new TextEncoder().encode(text)),
    async [Symbol.asyncDispose]() {
      lobby.closeAll();
      for (const { stream } of seen.streams) stream.close();
      await Promise.all([listener.close(), p2p.close()]);
    },
  };
}

export function allowAll(...peers: readonly TestPeer[]): void {
  for (const { p2p } of peers) p2p.allow(peers.map(({ key }) => key));
}
