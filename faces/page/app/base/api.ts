import { BASE, encodePath } from "./paths.ts";
import { forget, keep, recall } from "./seen.ts";

export interface FileInfo {
  readonly path: string;
  readonly name: string;
  readonly type: "file" | "directory" | "symlink" | "other";
  readonly size: number;
  readonly mode: number;
  readonly modified: string;
  readonly etag?: string;
}

export interface Contents {
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** There was more than was asked for. */
  readonly isCut: boolean;
  readonly headers: Headers;
}

export class ApiError extends Error {
  /** Of HTTP; 0 where the node cannot be reached. */
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export const hasStatus = (thrown: unknown, status: number): boolean =>
  thrown instanceof ApiError && thrown.status === status;

/** Sends `online`, `offline` and `signedout`. */
export const connection = new EventTarget();
export const TEXT_BYTES_MAX = 1024 * 1024;

export function apiUrl(route: string, query?: Record<string, string>): string {
  return `${BASE}/api/v1/${route}${query ? `?${new URLSearchParams(query)}` : ""}`;
}
export const fileUrl = (path: string): string => apiUrl(`files${encodePath(path)}`);
export const runUrl = (pipeline: string, path: string): string =>
  apiUrl(`run/${encodeURIComponent(pipeline)}`, { path });

export async function request(url: string, init: RequestInit = {}): Promise<Response> {
  // The browser's own cache would outlast a sign-out.
  const response = await fetch(url, { cache: "no-store", ...init }).catch(() => undefined);
  init.signal?.throwIfAborted();
  const said = response && !response.ok ? await response.json().catch(() => undefined) : undefined;
  // A proxy answers for a node that is down.
  if (!response || response.status >= 502 && !said?.code) {
    connection.dispatchEvent(new Event("offline"));
    throw new ApiError(0, "The node cannot be reached. Try again when it is back");
  }
  connection.dispatchEvent(new Event(response.status === 401 ? "signedout" : "online"));
  if (!response.ok) {
    throw new ApiError(response.status, said?.message ?? `The node answered ${response.status}`);
  }
  return response;
}

/** At most `bytesMax` of an answer; offline, the answer that was seen last. */
export async function read(url: string, bytesMax: number, signal?: AbortSignal): Promise<Contents> {
  const key = `${url}${url.includes("?") ? "&" : "?"}max=${bytesMax}`;
  let isFresh = true;
  const { body, headers } = await request(url, { signal }).catch(async (thrown) => {
    isFresh = false;
    if (hasStatus(thrown, 403) || hasStatus(thrown, 404)) await forget(key);
    return hasStatus(thrown, 0) && await recall(key) || Promise.reject(thrown);
  });
  const reader = body!.getReader();
  const parts = [];
  for (let size = 0; size <= bytesMax;) {
    const { value } = await reader.read();
    if (!value) break;
    parts.push(value);
    size += value.length;
  }
  reader.cancel().catch(() => {});
  const bytes = new Uint8Array(await new Blob(parts).arrayBuffer());
  if (isFresh) keep(key, bytes, headers);
  signal?.throwIfAborted();
  return { bytes: bytes.subarray(0, bytesMax), isCut: bytes.length > bytesMax, headers };
}

export async function get<T>(
  route: string,
  query?: Record<string, string>,
  signal?: AbortSignal,
): Promise<T> {
  return JSON.parse(new TextDecoder().decode((await read(apiUrl(route, query), Infinity, signal)).bytes));
}

export async function post<T>(route: string, body: object): Promise<T> {
  const response = await request(apiUrl(route), {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify(body),
  });
  return response.status === 204 ? undefined as T : await response.json();
}

/** Replaces the version `etag`, or without one makes a new file. 412 where something else is there. */
export async function write(path: string, text: string, etag?: string): Promise<FileInfo> {
  const headers: HeadersInit = etag ? { "If-Match": etag } : { "If-None-Match": "*" };
  return await (await request(fileUrl(path), { method: "PUT", headers, body: text })).json();
}
