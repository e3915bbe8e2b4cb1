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

/** An answer that broke off after its status. `explainBreak` finds the cause. */
export class BrokenAnswer extends TypeError {
  readonly url: string;
  readonly headers: Headers;

  constructor(url: string, headers: Headers) {
    super("The transfer broke off. Try again");
    this.url = url;
    this.headers = headers;
  }
}

export const hasStatus = (thrown: unknown, status: number): boolean =>
  thrown instanceof ApiError && thrown.status === status;

/** Sends `offline`, `online` when the node is back, and `signedout`. */
export const connection = new EventTarget();
export const TEXT_BYTES_MAX = 1024 * 1024;
export const SESSION_ENDED = "Your session has ended. Sign in again in another tab, then save here.";
const DOUBT_MS = 2000;
const PROBE_MS = 6000;

export function apiUrl(route: string, query?: Record<string, string>): string {
  return `${BASE}/api/v1/${route}${query ? `?${new URLSearchParams(query)}` : ""}`;
}
export const fileUrl = (path: string): string => apiUrl(`files${encodePath(path)}`);
export const runUrl = (pipeline: string, path: string): string =>
  apiUrl(`run/${encodeURIComponent(pipeline)}`, { path });

/** Answers in place of a node that is out of reach, or returns undefined. Its errors are ApiErrors. */
export type StandIn = (url: string, init: RequestInit) => Promise<Response | undefined>;

let standIn: StandIn | undefined;
/** `doubtful` follows a failed request. `away` follows a failed probe: requests then fail without waiting for the network. */
let reach: "there" | "doubtful" | "away" = "there";
let cutOff = new AbortController();
let isProbing = false;
let hasWatchdog = false;

export const isOffline = (): boolean => reach !== "there";

export function setStandIn(given: StandIn): void {
  standIn = given;
  startWatchdog();
}

/** Away from home, a request to the node's address gets no answer at all, for minutes. From now on a slow one causes a probe. */
export function startWatchdog(): void {
  hasWatchdog = true;
}

export function request(url: string, init: RequestInit = {}): Promise<Response> {
  return requestNode(url, init).catch(async (thrown) =>
    hasStatus(thrown, 0) && await standIn?.(url, init) || Promise.reject(thrown)
  );
}

/** As `request`, but only the node answers. */
export async function requestNode(url: string, init: RequestInit = {}): Promise<Response> {
  if (reach === "away" && url !== apiUrl("session")) throw unreachable();
  const watchdog = hasWatchdog ? setTimeout(probe, DOUBT_MS) : undefined;
  // A change that is cut off may still happen, so it is left to end by itself.
  const signal = AbortSignal.any([init.signal, !init.method && cutOff.signal].filter((one) => !!one));
  // The browser's own cache would outlast a sign-out.
  const response = await fetch(url, { cache: "no-store", ...init, signal }).catch(() => undefined);
  clearTimeout(watchdog);
  init.signal?.throwIfAborted();
  const said = response && !response.ok ? await response.json().catch(() => undefined) : undefined;
  // A proxy answers for a node that is down.
  if (!response || response.status >= 502 && !said?.code) {
    if (reach === "there") reach = "doubtful";
    connection.dispatchEvent(new Event("offline"));
    probe();
    throw unreachable();
  }
  const wasOffline = isOffline();
  reach = "there";
  if (wasOffline) connection.dispatchEvent(new Event("online"));
  if (response.ok) return response;
  // The status does not tell: behind a proxy with a password it is 403, and a 401 is the proxy's.
  if (
    response.headers.get("WWW-Authenticate") === 'Bearer realm="Lux9"' ||
    response.status === 401 && said?.code
  ) {
    connection.dispatchEvent(new Event("signedout"));
    // The node's own text is for those who send a token.
    throw new ApiError(401, url === apiUrl("session") && init.body ? said?.message : SESSION_ENDED);
  }
  if (response.status === 401) throw new ApiError(407, "The proxy asks for its password: reload this page");
  const reason = response.status === 413
    ? "This is too large for the proxy: raise client_max_body_size (nginx) or max_size (Caddy)"
    : `The node or its proxy answered ${response.status}`;
  throw new ApiError(response.status, said?.message ?? reason);
}

/** Asks until the node answers. The answer also tells whether the token was revoked. */
export async function probe(): Promise<void> {
  if (isProbing) return;
  isProbing = true;
  const answers = () =>
    requestNode(apiUrl("session"), { signal: AbortSignal.timeout(PROBE_MS) }).then(
      () => true,
      (thrown) => thrown instanceof ApiError && thrown.status !== 0,
    );
  while (!await answers()) {
    reach = "away";
    cutOff.abort(unreachable());
    cutOff = new AbortController();
    connection.dispatchEvent(new Event("offline"));
    await new Promise((wake) => setTimeout(wake, DOUBT_MS));
  }
  isProbing = false;
}

function unreachable(): ApiError {
  return new ApiError(0, "The node cannot be reached. Try again when it is back");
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
    const { value } = await reader.read().catch(() => {
      signal?.throwIfAborted();
      throw new BrokenAnswer(url, headers);
    });
    if (!value) break;
    parts.push(value);
    size += value.length;
  }
  reader.cancel().catch(() => {});
  const bytes = new Uint8Array(await new Blob(parts).arrayBuffer());
  if (isFresh && !isOffline()) keep(key, bytes, headers);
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

/** Undefined where nothing is. */
export function find(
  path: string,
  signal?: AbortSignal,
  { follow = true } = {},
): Promise<FileInfo | undefined> {
  return request(apiUrl("stat", follow ? { path } : { path, follow: "false" }), { signal }).then(
    (response) => response.json(),
    (thrown) => hasStatus(thrown, 404) ? undefined : Promise.reject(thrown),
  );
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
