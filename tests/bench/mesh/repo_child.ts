/**
 * One side of automerge-repo over libp2p: `repo_child.ts listen|dial ADDRESS`. It takes orders, a line each, and answers each
 * with a line. `automerge_repo.ts` copies this file to where the packages are installed.
 */
// Names that are found only where they are installed.
const names = {
  repo: "@automerge/automerge-repo",
  libp2p: "libp2p",
  tcp: "@libp2p/tcp",
  noise: "@libp2p/noise",
  yamux: "@libp2p/yamux",
  address: "@multiformats/multiaddr",
  cbor: "cborg",
};
const { Repo, NetworkAdapter } = await import(names.repo);
const { createLibp2p } = await import(names.libp2p);
const { tcp } = await import(names.tcp);
const { noise } = await import(names.noise);
const { yamux } = await import(names.yamux);
const { multiaddr } = await import(names.address);
const { encode, decode } = await import(names.cbor);

const PROTOCOL = "/automerge-repo/1";
const ENTRY_BYTES = 300;

interface Message {
  readonly type: string;
  readonly senderId: string;
}

interface Stream {
  send(bytes: Uint8Array): boolean;
  addEventListener(type: "message", listener: (event: { data: { subarray(): Uint8Array } }) => void): void;
}

/** Messages of the repo on a stream of libp2p, each after its length. */
class Libp2pAdapter extends NetworkAdapter {
  #stream: Stream | undefined;
  #left = new Uint8Array();

  isReady(): boolean {
    return true;
  }

  whenReady(): Promise<void> {
    return Promise.resolve();
  }

  connect(peerId: string): void {
    this.peerId = peerId;
  }

  disconnect(): void {}

  take(stream: Stream): void {
    this.#stream = stream;
    stream.addEventListener("message", ({ data }) => this.#came(data.subarray()));
    this.send({ type: "hello", senderId: this.peerId });
  }

  send(message: Message): void {
    const body: Uint8Array = encode(
      Object.fromEntries(Object.entries(message).filter(([, value]) => value !== undefined)),
    );
    const frame = new Uint8Array(4 + body.byteLength);
    new DataView(frame.buffer).setUint32(0, body.byteLength);
    frame.set(body, 4);
    this.#stream?.send(frame);
  }

  #came(bytes: Uint8Array): void {
    const all = new Uint8Array(this.#left.byteLength + bytes.byteLength);
    all.set(this.#left);
    all.set(bytes, this.#left.byteLength);
    let at = 0;
    while (at + 4 <= all.byteLength) {
      const end = at + 4 + new DataView(all.buffer).getUint32(at);
      if (end > all.byteLength) break;
      const message: Message = decode(all.slice(at + 4, end));
      at = end;
      if (message.type === "hello") {
        this.emit("peer-candidate", { peerId: message.senderId, peerMetadata: {} });
      } else this.emit("message", message);
    }
    this.#left = all.slice(at);
  }
}

const [role, address] = Deno.args;
const adapter = new Libp2pAdapter();
// Else every document is on its way before anybody asks for it.
const shareConfig = { announce: () => Promise.resolve(role === "dial"), access: () => Promise.resolve(true) };
const repo = new Repo({ network: [adapter], peerId: role, shareConfig });
const libp2p = await createLibp2p({
  addresses: { listen: role === "listen" ? [address] : [] },
  transports: [tcp()],
  connectionEncrypters: [noise()],
  streamMuxers: [yamux()],
});
if (role === "listen") await libp2p.handle(PROTOCOL, (stream: Stream) => adapter.take(stream));
else adapter.take(await libp2p.dialProtocol(multiaddr(address), PROTOCOL));
console.log("ready");

// deno-lint-ignore no-explicit-any
let handle: any;
const orders: Record<string, (value: string) => Promise<string> | string> = {
  /** A document with so many entries. */
  create(count) {
    handle = repo.create({});
    handle.change((map: Record<string, Uint8Array>) => {
      for (let i = 0; i < Number(count); i++) {
        map[`d${Math.floor(i / 100)}/f${i}`] = crypto.getRandomValues(new Uint8Array(ENTRY_BYTES));
      }
    });
    return handle.url;
  },
  change(value) {
    handle.change((map: Record<string, string>) => void (map.changed = value));
    return "changed";
  },
  async find(url) {
    handle = await repo.find(url);
    return `${Object.keys(handle.doc()).length}`;
  },
  /** Answers when the change is here. */
  async wait(value) {
    while (handle.doc().changed !== value) await new Promise((next) => handle.once("change", next));
    return value;
  },
};
let text = "";
for await (const part of Deno.stdin.readable.pipeThrough(new TextDecoderStream())) {
  const lines = (text + part).split("\n");
  text = lines.pop()!;
  for (const line of lines) {
    const [name, value] = line.split(" ");
    console.log(await orders[name](value));
  }
}
Deno.exit();
