/**
 * Serves one connection by `Deno.serveHttp`, which is hyper. The HTTP/1.1 of `Deno.serve` reads a chunked body without
 * backpressure and in quadratic time: 50 MB stopped all requests for a minute (docs/design/http.md#denoservehttp-not-denoserve).
 */

interface Exchange {
  readonly request: Request;
  respondWith(response: Promise<Response>): Promise<void>;
}

/** Deno 2 has it, but no longer declares it. */
const { serveHttp } = Deno as unknown as {
  serveHttp(conn: Deno.Conn): { nextRequest(): Promise<Exchange | null> };
};

/** How long the rest of a refused body is read and dropped. */
const LINGER_MS = 5000;

/** Resolves when the connection has ended, which aborts the `signal` of its requests. `underWay` holds the open answers. */
export async function serveConnection(
  conn: Deno.Conn,
  answer: (request: Request) => Promise<Response>,
  underWay: Set<Promise<unknown>>,
): Promise<void> {
  const gone = new AbortController();
  try {
    const http = serveHttp(conn);
    for (let next; (next = await http.nextRequest());) {
      const request = Object.defineProperty(next.request, "signal", { value: gone.signal });
      const forget = (): boolean => underWay.delete(sent);
      const sent = next.respondWith(answer(request).then((response) => fitted(request, response))).then(
        forget,
        forget,
      );
      underWay.add(sent);
    }
  } catch {
    // The client broke the protocol, or left.
  }
  gone.abort();
}

function fitted(request: Request, response: Response): Response | Promise<Response> {
  if (response.status >= 400 && request.body && !request.body.locked) {
    return lingering(request.body, response);
  }
  if (!response.headers.get("content-type")?.startsWith("text/event-stream")) return response;
  // Deno would notice only at the next event that the client has gone.
  return new Response(
    response.body?.pipeThrough(new TransformStream(), { signal: request.signal }),
    response,
  );
}

/** A client that is still sending would see a reset instead of the refusal, if the connection were closed at once. */
async function lingering(body: ReadableStream<Uint8Array>, refusal: Response): Promise<Response> {
  const bytes = await refusal.bytes();
  refusal.headers.set("content-length", String(bytes.length));
  const stream = new ReadableStream(
    {
      start: (controller) => controller.enqueue(bytes),
      async pull(controller) {
        await body.pipeTo(new WritableStream(), { signal: AbortSignal.timeout(LINGER_MS) }).catch(() => {});
        controller.close();
      },
    },
    { highWaterMark: 0 },
  );
  return new Response(stream, refusal);
}
