import { apiUrl, hasStatus, requestNode } from "../base/api.ts";
import type { Network, UploadRequest } from "./sender.ts";

/** A connection can die without a sign, as when a phone leaves its Wi-Fi. */
const STALL_MS = 60_000;
const PROBE_MS = 10_000;
const PAUSE_MS = 1000;

export const network: Network = { send, awaitNode };

/** `fetch` reports no progress of an upload. */
function send(
  { method, route, headers = {}, body, signal, onSent }: UploadRequest,
): Promise<Response | undefined> {
  const url = new URL(apiUrl(route), location.origin).href;
  if (!body) {
    const either = AbortSignal.any([AbortSignal.timeout(STALL_MS), ...signal ? [signal] : []]);
    return fetch(url, { method, headers, cache: "no-store", keepalive: method === "DELETE", signal: either })
      .then((answer) => answer.clone().arrayBuffer().then(() => answer))
      .catch(() => undefined);
  }
  return new Promise((resolve) => {
    const xhr = new XMLHttpRequest();
    const abort = () => xhr.abort();
    let stall = setTimeout(abort, STALL_MS);
    xhr.open(method, url);
    for (const [name, value] of Object.entries(headers)) xhr.setRequestHeader(name, value);
    xhr.upload.onprogress = ({ loaded }) => {
      clearTimeout(stall);
      stall = setTimeout(abort, STALL_MS);
      onSent?.(loaded);
    };
    xhr.onloadend = () => {
      clearTimeout(stall);
      signal?.removeEventListener("abort", abort);
      // The sign-in page of a proxy or a hotel's network must not pass for the node's answer.
      if (xhr.status === 0 || xhr.responseURL !== url) return resolve(undefined);
      const offset = xhr.getResponseHeader("Upload-Offset") ?? "";
      resolve(
        new Response(xhr.responseText || null, { status: xhr.status, headers: { "Upload-Offset": offset } }),
      );
    };
    signal?.addEventListener("abort", abort);
    xhr.send(new Blob([body]));
  });
}

async function awaitNode(failures: number, signal: AbortSignal): Promise<boolean> {
  for (let wasAway = false;; wasAway = true) {
    const isThere = await requestNode(apiUrl("session"), {
      signal: AbortSignal.any([signal, AbortSignal.timeout(PROBE_MS)]),
    }).then(
      () => true,
      (thrown) => hasStatus(thrown, 0) || thrown.name === "TimeoutError" ? false : Promise.reject(thrown),
    );
    await new Promise((wake) => setTimeout(wake, isThere ? failures * PAUSE_MS / 2 : PAUSE_MS));
    if (isThere) return wasAway;
  }
}
