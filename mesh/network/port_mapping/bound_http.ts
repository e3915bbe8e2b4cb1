import http from "node:http";
import https from "node:https";
import { httpClient } from "../../../lib/io/http_client.ts";

const REPLY_BYTES_MAX = 256 * 1024;
const REPLY_MS = 5000;

/**
 * Any device in the local network may answer the search for a router, and the library then reads the URL that it names, of
 * any length. This limits the calling Worker's HTTP to short replies from hosts for which `isAllowed` holds.
 */
export function boundHttp(isAllowed: (host: string) => boolean): void {
  const check = (url: URL) => {
    if (url.protocol === "http:" && isAllowed(url.hostname)) return;
    throw new Error(`${url.origin} is no HTTP server of another machine in the local network`);
  };
  const tooLong = () => new Error(`The reply has more than ${REPLY_BYTES_MAX} bytes`);

  // Device descriptions come by node:http.
  const { request } = http;
  const boundRequest = (url: URL, options: http.RequestOptions) => {
    check(url);
    const sent = request(url, { ...options, signal: AbortSignal.timeout(REPLY_MS) });
    return sent.on("response", (reply) => {
      let bytes = 0;
      reply.on("data", (chunk: Uint8Array) => {
        if ((bytes += chunk.byteLength) > REPLY_BYTES_MAX) reply.destroy(tooLong());
      });
    });
  };
  http.request = https.request = boundRequest as typeof request;

  // Actions go by fetch.
  const { fetch } = globalThis;
  globalThis.fetch = async (url, init) => {
    check(new URL(String(url)));
    // A proxy cannot reach the router, or would map a port for itself.
    using client = httpClient({}, new URL(String(url)).hostname);
    const reply = await fetch(url, {
      ...init,
      client,
      redirect: "error",
      signal: AbortSignal.timeout(REPLY_MS),
    });
    let bytes = 0;
    const bounded = new TransformStream<Uint8Array, Uint8Array>({
      transform(chunk, controller) {
        if ((bytes += chunk.byteLength) > REPLY_BYTES_MAX) throw tooLong();
        controller.enqueue(chunk);
      },
    });
    return new Response(reply.body?.pipeThrough(bounded), reply);
  };
}
