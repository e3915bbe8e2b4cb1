/** SeaweedFS on loopback, behind a proxy that makes faults. */
import { AwsClient } from "aws4fetch";
import { Buffer } from "node:buffer";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { createServer, type IncomingMessage, request, type ServerResponse } from "node:http";
import { buffer } from "node:stream/consumers";
import { fileURLToPath } from "node:url";
import { webFetch } from "../../lib/io/http_client.ts";
import { freePort } from "../../tools/test/free_port.ts";
import { which } from "../interop/command.ts";
import { Background } from "../net/background.ts";
import { until } from "../support/slowness.ts";

const INSTALLED = fileURLToPath(new URL("../../.lux9/seaweedfs/bin/weed", import.meta.url));
const WEED = existsSync(INSTALLED) ? INSTALLED : which("weed");
export const S3_SERVER = { isThere: () => WEED !== undefined, reason: "needs weed of SeaweedFS" };
export const KEYS = { id: "test-key-id", secret: "test/secret+key" };

/** Instead of the server's reply: an error, the loss of that reply, or silence after it. */
export type Fault = { status: number; code: string; headers?: Record<string, string> } | "lose" | "hang";

export class S3Server implements AsyncDisposable {
  readonly endpoint = `http://127.0.0.1:${freePort()}`;
  /** Sees each request, and may wait. */
  fault: (request: IncomingMessage) => Fault | void | Promise<Fault | void> = () => {};
  readonly #port = freePort();
  /** Past the proxy. */
  readonly directEndpoint = `http://127.0.0.1:${this.#port}`;
  readonly #stack = new AsyncDisposableStack();
  readonly #signer = new AwsClient({ accessKeyId: KEYS.id, secretAccessKey: KEYS.secret, service: "s3" });

  /** It has the bucket `tests`. */
  static async start(): Promise<S3Server> {
    const server = new S3Server();
    await server.#start().catch((thrown) => server[Symbol.asyncDispose]().then(() => Promise.reject(thrown)));
    return server;
  }

  /** A request past the proxy. Resolves to whether it succeeded. */
  async direct(method: string, path: string, body?: string): Promise<boolean> {
    const { url, headers } = await this.#signer.sign(this.directEndpoint + path, {
      method,
      body,
    });
    const response = await webFetch(url, { method, headers, body });
    await response.bytes();
    return response.ok;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.#stack.disposeAsync();
  }

  async #start(): Promise<void> {
    const folder = await Deno.makeTempDir({ prefix: "lux9-s3-" });
    this.#stack.defer(() => Deno.remove(folder, { recursive: true }));
    const ports = new Map(
      ["master", "volume", "filer", "s3"].flatMap((
        part,
      ) => [[`${part}.port`, part === "s3" ? this.#port : freePort()], [`${part}.port.grpc`, freePort()]]),
    );
    const weed = new Background([
      "env",
      "-C",
      folder,
      `AWS_ACCESS_KEY_ID=${KEYS.id}`,
      `AWS_SECRET_ACCESS_KEY=${KEYS.secret}`,
      WEED!,
      `-logdir=${folder}`,
      "server",
      "-s3",
      `-dir=${folder}`,
      "-ip=127.0.0.1",
      "-master.telemetry=false",
      "-s3.port.iceberg=0",
      "-volume.max=32",
      "-volume.minFreeSpace=0",
      ...Array.from(ports, ([name, port]) => `-${name}=${port}`),
    ]);
    this.#stack.defer(async () => {
      // An orderly stop takes over 10 s. Its sockets have fixed places.
      await Promise.try(() => Deno.kill(weed.pid, "SIGKILL")).catch(() => {});
      await weed.status;
      const own = new RegExp(`^seaweedfs-.*-(${[...ports.values()].join("|")})\\.sock$`);
      for (const { name } of Deno.readDirSync("/tmp")) if (own.test(name)) Deno.removeSync(`/tmp/${name}`);
    });
    await weed.says(/Start Seaweed S3 API Server/);
    await until("the bucket is made", () => this.direct("PUT", "/tests").catch(() => false), 30_000);
    // The first write waits for a volume. A client would give up and repeat it, and the first attempt could land much later.
    await until("the bucket takes objects", () => this.direct("PUT", "/tests/first", "x"), 60_000);
    await this.direct("DELETE", "/tests/first");
    const proxy = createServer((asked, answer) => this.#pass(asked, answer).catch(() => answer.destroy()));
    await once(proxy.listen(Number(new URL(this.endpoint).port), "127.0.0.1"), "listening");
    this.#stack.defer(() => proxy.close().closeAllConnections());
  }

  async #pass(asked: IncomingMessage, answer: ServerResponse): Promise<void> {
    const body = await buffer(asked);
    const before = JSON.stringify([asked.url, asked.headers]);
    const fault = await this.fault(asked);
    if (typeof fault === "object") {
      answer.writeHead(fault.status, fault.headers).end(
        `<Error><Code>${fault.code}</Code></Error>`,
      );
      return;
    }
    const { method, url: path } = asked;
    let { headers } = asked;
    // A fault may change the request, to play another provider.
    if (JSON.stringify([path, headers]) !== before) {
      const signed = await this.#signer.sign(this.endpoint + path, { method });
      headers = { host: headers.host, ...Object.fromEntries(signed.headers) };
    }
    const [reply] = await once(
      request({ host: "127.0.0.1", port: this.#port, method, path, headers, agent: false }).on(
        "error",
        () => {},
      ).end(body),
      "response",
    );
    const bytes = Buffer.from(await buffer(reply));
    if (fault === "lose") answer.destroy();
    else if (fault !== "hang") answer.writeHead(reply.statusCode, reply.headers).end(bytes);
  }
}
