/** nginx ends a request after 60 s without a byte. */
const BEAT_MS = 15_000;

/**
 * Answers with the result of long work. After the first beat it sends the status 200, and then spaces, which JSON allows
 * before a value. An error can have no status from then on, so `lateFailure` turns it into a result.
 */
export function slowJson<T>(
  work: Promise<T>,
  lateFailure: (thrown: unknown) => Promise<T>,
  beatMs: number = BEAT_MS,
): Promise<Response> {
  const { promise, resolve, reject } = Promise.withResolvers<Response>();
  const timer = setTimeout(() => resolve(padded(work.catch(lateFailure), beatMs)), beatMs);
  work.finally(() => clearTimeout(timer)).then((result) => resolve(Response.json(result)), reject);
  return promise;
}

function padded(result: Promise<unknown>, beatMs: number): Response {
  const utf8 = new TextEncoder();
  let timer: ReturnType<typeof setInterval> | undefined;
  let isCancelled = false;
  const body = new ReadableStream<Uint8Array>({
    async start(controller) {
      const beat = () => controller.enqueue(utf8.encode(" "));
      beat();
      timer = setInterval(beat, beatMs);
      const text = JSON.stringify(await result.finally(() => clearInterval(timer)));
      if (isCancelled) return;
      controller.enqueue(utf8.encode(text));
      controller.close();
    },
    cancel() {
      isCancelled = true;
      clearInterval(timer);
    },
  });
  return new Response(body, {
    headers: {
      "content-type": "application/json",
      "cache-control": "no-store, no-transform",
      "x-accel-buffering": "no",
    },
  });
}
