/** Requests that must reach the node itself, and never the copies. */
import { apiUrl, fileUrl, hasStatus, requestNode } from "../base/api.ts";
import { FILE_BYTES_MAX } from "./store.ts";

export async function getFromNode<T>(route: string, query?: Record<string, string>): Promise<T> {
  return await (await requestNode(apiUrl(route, query))).json();
}

export function postToNode(route: string, body: object): Promise<Response> {
  const headers = { "Content-Type": "application/json" };
  return requestNode(apiUrl(route), { method: "POST", headers, body: JSON.stringify(body) });
}

/** A stored file's contents with their version. Undefined for a file that is too large to keep, or has no version. */
export async function download(path: string): Promise<{ blob: Blob; etag: string } | undefined> {
  const response = await requestNode(fileUrl(path));
  // A proxy that compresses makes the tag weak.
  const etag = response.headers.get("ETag")?.replace(/^W\//, "");
  if (etag && Number(response.headers.get("Content-Length")) <= FILE_BYTES_MAX) {
    return { blob: await response.blob(), etag };
  }
  await response.body?.cancel();
}

/** The promise's value, or undefined if the node answers with one of these statuses. */
export function ignoreStatus<T>(statuses: readonly number[], promise: Promise<T>): Promise<T | undefined> {
  return promise.catch((thrown) =>
    statuses.some((status) => hasStatus(thrown, status)) ? undefined : Promise.reject(thrown)
  );
}
