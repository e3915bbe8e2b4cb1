/**
 * Sends files to the node, whatever happens to the connection. A file that fits one part takes one PUT, and a larger one
 * goes by tus (https://tus.io/protocols/resumable-upload). Either way the file appears whole or not at all.
 * This module uses nothing of the page, so that tests run it without a browser.
 */
import { lastModifiedMs } from "../base/last_modified.ts";
import { encodePath } from "../base/paths.ts";
import { sizeText } from "../base/words.ts";

export interface UploadRequest {
  readonly method: string;
  /** Below /api/v1/. */
  readonly route: string;
  readonly headers?: Record<string, string>;
  readonly body?: ArrayBuffer;
  readonly signal?: AbortSignal;
  onSent?(bytes: number): void;
}

export interface Network {
  /** The whole answer, or undefined if the connection was lost. */
  send(call: UploadRequest): Promise<Response | undefined>;
  /** Pauses, and waits until the node answers. Returns whether it was out of reach. */
  awaitNode(failures: number, signal: AbortSignal): Promise<boolean>;
}

export interface Upload {
  readonly path: string;
  /** The version to replace. Without one, the path must be free. So a request that is repeated overwrites nothing. */
  readonly etag?: string;
  readonly file: File;
  readonly signal: AbortSignal;
  onProgress(bytes: number): void;
}

/** It fits nginx's default limit of 1 MiB, and Caddy's "1MB". */
const FIRST_PART_BYTES = 1_000_000;
const PART_BYTES_MIN = 15_000;
const PART_BYTES_MAX = 16_000_000;
/** Parts grow while they take less than this. */
const QUICK_MS = 1000;
/** Failures in a row while the node answers other requests. An outage may last any time. */
const FAILURES_MAX = 10;
const TUS = { "Tus-Resumable": "1.0.0" };
const PROXY_ADVICE = "client_max_body_size (nginx) or request_body max_size (Caddy)";

/** A failure after which the upload goes on. `taken`: the path no longer has the expected version. */
class Setback extends Error {
  readonly kind: "passing" | "too large" | "taken";

  constructor(kind: Setback["kind"], message = "") {
    super(message);
    this.kind = kind;
  }
}

export class Sender {
  readonly #network: Network;
  /** The routes of the unfinished tus uploads. */
  readonly #routes = new Map<Upload, string>();
  #partBytes = FIRST_PART_BYTES;
  #partBytesMax = PART_BYTES_MAX;

  constructor(network: Network) {
    this.#network = network;
  }

  /** Resolves when the node has the whole file. */
  async send(upload: Upload): Promise<void> {
    let failures = 0;
    let reached = 0;
    let isTaken = false;
    function onOffset(offset: number): void {
      if (offset > reached) failures = 0;
      reached = Math.max(reached, offset);
    }
    try {
      for (;;) {
        try {
          if (isTaken) return await this.#checkArrived(upload);
          if (!this.#routes.has(upload) && upload.file.size <= this.#partBytes) {
            return await this.#put(upload);
          }
          return await this.#sendParts(upload, onOffset);
        } catch (thrown) {
          if (!(thrown instanceof Setback) || failures === FAILURES_MAX) throw thrown;
          if (thrown.kind === "too large") continue;
          if (thrown.kind === "taken" && !isTaken) isTaken = true;
          else if (!await this.#network.awaitNode(failures, upload.signal)) failures++;
        }
      }
    } finally {
      this.#discard(upload);
    }
  }

  /** For a page that closes. The node would keep the hidden parts for a week. */
  discardAll(): void {
    for (const upload of this.#routes.keys()) this.#discard(upload);
  }

  #discard(upload: Upload): void {
    const route = this.#routes.get(upload);
    this.#routes.delete(upload);
    if (route) this.#network.send({ method: "DELETE", route, headers: TUS });
  }

  async #put(upload: Upload): Promise<void> {
    await this.#call(upload, {
      method: "PUT",
      route: putRoute(upload),
      headers: conditionOf(upload),
      body: await bytesOf(upload.file),
      onSent: upload.onProgress,
    });
  }

  async #sendParts(upload: Upload, onOffset: (offset: number) => void): Promise<void> {
    const { file } = upload;
    const known = this.#routes.get(upload);
    const route = known ?? await this.#create(upload);
    let offset = known ? offsetOf(await this.#call(upload, { method: "HEAD", route, headers: TUS })) : 0;
    while (offset < file.size) {
      onOffset(offset);
      upload.onProgress(offset);
      const answer = await this.#call(upload, {
        method: "PATCH",
        route,
        headers: {
          ...TUS,
          "Upload-Offset": String(offset),
          "Content-Type": "application/offset+octet-stream",
        },
        body: await bytesOf(file.slice(offset, offset + this.#partBytes)),
        onSent: (bytes) => upload.onProgress(offset + bytes),
      });
      offset = offsetOf(answer);
    }
    this.#routes.delete(upload);
  }

  async #create(upload: Upload): Promise<string> {
    const { path, file } = upload;
    const base64 = (text: string) => btoa(String.fromCharCode(...new TextEncoder().encode(text)));
    const { headers } = await this.#call(upload, {
      method: "POST",
      route: "uploads?follow=false",
      headers: {
        ...TUS,
        ...conditionOf(upload),
        "Upload-Length": String(file.size),
        "Upload-Metadata": `path ${base64(path)},modified ${base64(modifiedOf(file))}`,
      },
    });
    // A proxy may have rewritten the rest of the address.
    const route = `uploads/${headers.get("Location")?.split("/").at(-1)}`;
    this.#routes.set(upload, route);
    return route;
  }

  /** After a lost answer, the file that is in the way is this upload's own. Only its contents can prove that. */
  async #checkArrived(upload: Upload): Promise<void> {
    const { path, file } = upload;
    const changed = new Error(
      "Somebody else wrote this file during the upload. Retry asks which one to keep",
    );
    const stat = await this.#call(upload, {
      method: "GET",
      route: `stat?${new URLSearchParams({ path, follow: "false" })}`,
    });
    if ((await stat.json()).size !== file.size) throw changed;
    for (let at = 0; at < file.size; at += FIRST_PART_BYTES) {
      const own = new Uint8Array(await bytesOf(file.slice(at, at + FIRST_PART_BYTES)));
      const headers = { Range: `bytes=${at}-${at + own.length - 1}` };
      const answer = await this.#call(upload, { method: "GET", route: `files${encodePath(path)}`, headers });
      const stored = new Uint8Array(await answer.arrayBuffer());
      if (own.some((byte, i) => byte !== stored[i])) throw changed;
    }
  }

  /** Makes one request, and adapts the size of parts to its outcome. */
  async #call(upload: Upload, call: UploadRequest): Promise<Response> {
    const { signal } = upload;
    const bytes = call.body?.byteLength ?? 0;
    const startedMs = performance.now();
    signal.throwIfAborted();
    const answer = await this.#network.send({ ...call, signal });
    if (answer?.ok) {
      const mayGrow = bytes >= this.#partBytes && performance.now() - startedMs < QUICK_MS;
      if (mayGrow) this.#partBytes = Math.min(2 * this.#partBytes, this.#partBytesMax);
      return answer;
    }
    signal.throwIfAborted();
    const status = answer?.status ?? 0;
    // A proxy's answer is not JSON.
    const said = await answer?.json().catch(() => undefined);
    const half = Math.max(PART_BYTES_MIN, Math.floor(bytes / 2));
    if (status === 413 && !said?.code) {
      if (bytes <= PART_BYTES_MIN) {
        throw new Error(
          `A proxy refuses even ${sizeText(bytes)} as too large (413). Raise its ${PROXY_ADVICE}`,
        );
      }
      this.#partBytes = this.#partBytesMax = Math.min(this.#partBytesMax, half);
      throw new Setback("too large", `A proxy refuses the upload as too large. Raise its ${PROXY_ADVICE}`);
    }
    const message = said?.message ?? `The node or its proxy answered ${status}: see their logs`;
    if (status === 412) throw new Setback("taken", message);
    // The node forgets a finished upload when it restarts, and an unfinished one after a week.
    if (status === 404 && this.#routes.delete(upload)) throw new Setback("passing", message);
    if (status === 409 && call.method === "PATCH" || status === 429) throw new Setback("passing", message);
    const isBroken = [0, 408, 502, 503, 504].includes(status) || status >= 520 || said?.code === "ECONNRESET";
    if (!isBroken) throw new Error(message);
    // Some proxies close the connection in place of a 413, or limit the time of a request.
    if (bytes > 0) this.#partBytes = Math.min(this.#partBytes, half);
    throw new Setback(
      "passing",
      answer ? message : `The connection breaks at each try. Behind a proxy, raise its ${PROXY_ADVICE}`,
    );
  }
}

export function putRoute({ path, file }: Upload): string {
  return `files${encodePath(path)}?${new URLSearchParams({ modified: modifiedOf(file), follow: "false" })}`;
}

export function conditionOf({ etag }: Upload): Record<string, string> {
  return etag ? { "If-Match": etag } : { "If-None-Match": "*" };
}

const modifiedOf = (file: File): string => new Date(lastModifiedMs(file)).toISOString();

function offsetOf({ headers }: Response): number {
  const text = headers.get("Upload-Offset") ?? "";
  if (!/^\d+$/.test(text)) {
    throw new Error("The answer lacks the header Upload-Offset: a proxy must pass it on");
  }
  return Number(text);
}

/** If the browser read the file while it sends, a file that has changed would look like a lost connection. */
function bytesOf(blob: Blob): Promise<ArrayBuffer> {
  return blob.arrayBuffer().catch(() => {
    throw new Error("The file has changed on this device, or cannot be read. Choose it again");
  });
}
