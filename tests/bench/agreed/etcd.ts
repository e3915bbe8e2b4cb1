import { Buffer } from "node:buffer";
import { type ClientHttp2Session, connect } from "node:http2";
import { createConnection } from "node:net";
import type { Network } from "../../mesh/network.ts";
import { until } from "../../support/slowness.ts";

/** Starts etcd with its defaults and TLS between members. Returns each member's socket. It ends with the network. */
export async function startEtcd(network: Network, hosts: readonly string[]): Promise<string[]> {
  const urlOf = (host: string) => `https://${network.address(host)}:2380`;
  for (const host of hosts) {
    const [program, ...before] = network.on(host);
    const args = [
      ...[...before, "etcd", "--name", host, "--peer-auto-tls"],
      ...["--listen-peer-urls", urlOf(host), "--initial-advertise-peer-urls", urlOf(host)],
      ...["--listen-client-urls", `unix://${host}:0`, "--advertise-client-urls", `unix://${host}:0`],
      ...["--initial-cluster", hosts.map((one) => `${one}=${urlOf(one)}`).join()],
    ];
    new Deno.Command(program, { args, cwd: network.folder, stdout: "null", stderr: "null" }).spawn().unref();
  }
  const sockets = hosts.map((host) => `${network.folder}/${host}:0`);
  for (const socket of sockets) {
    await until("etcd serves", async () => {
      using client = new EtcdClient(socket);
      return await client.put("ready", new Uint8Array(1)).then(() => true, () => false);
    }, 30_000);
  }
  return sockets;
}

/** Speaks gRPC, as etcd's own clients do: its JSON gateway would slow it down. */
export class EtcdClient implements Disposable {
  readonly #session: ClientHttp2Session;

  constructor(path: string) {
    this.#session = connect("http://localhost", { createConnection: () => createConnection(path) }).on(
      "error",
      () => {},
    );
  }

  /** Key and value have less than 128 bytes each, so that their lengths take one byte. */
  put(key: string, value: Uint8Array): Promise<void> {
    const body = Buffer.from([
      0,
      0,
      0,
      0,
      0,
      0x0a,
      key.length,
      ...Buffer.from(key),
      0x12,
      value.length,
      ...value,
    ]);
    body.writeUInt32BE(body.length - 5, 1);
    const headers = {
      ":method": "POST",
      ":path": "/etcdserverpb.KV/Put",
      "content-type": "application/grpc",
      te: "trailers",
    };
    return new Promise((resolve, reject) => {
      let isDone = false;
      this.#session.request(headers).on("error", reject)
        .on("trailers", (trailers) => isDone = trailers["grpc-status"] === "0")
        .on("close", () => isDone ? resolve() : reject(new Error("etcd refused a put"))).resume().end(body);
    });
  }

  [Symbol.dispose](): void {
    this.#session.destroy();
  }
}
