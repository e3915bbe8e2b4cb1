import { createHash } from "node:crypto";
import { AwsV4Signer } from "aws4fetch";
import { pause } from "../../../lib/async/pause.ts";
import { throughProxy, trustNoAuthority, webFetch } from "../../../lib/io/http_client.ts";
import { certificateAdvice } from "../../../lib/io/certificate_advice.ts";
import { backOffMs, NineError, reasonOf } from "../../../os/mod.ts";
import { type BucketSettings, OBJECT_BYTES_MAX, type ObjectSizes, Outage } from "../store/mod.ts";
import { readBody } from "./read_body.ts";
import {
  failureOf,
  isTransient,
  quoted,
  refusesCondition,
  type Reply,
  replyOf,
  textsOf,
  wantsChecksum,
  withLateError,
  XML_BYTES_MAX,
} from "./replies.ts";
import { PIECE_BYTES, piecesOf, sha256Of, streamedBody } from "./streamed_body.ts";
import type { UploadLimit } from "./upload_limit.ts";

const TRIES = 6;
const RETRY = { firstMs: 200, lastMs: 5000 };
const SILENT_MS = 10_000;
const SILENT_TRIES = 3;

/** A client may be waiting for the object. */
const SILENT_READS = 2;
/**
 * Buffers on the way may hold a whole upload, so it gets time by its size. Four uploads share the link, so the first rate suits
 * an uplink of 0.5 Mbit/s. Each time-out halves it.
 */
const UPLOAD_BYTES_PER_MS = { first: 15, least: 2 };
/** S3 refuses a signature that is 15 minutes off. */
const SKEW_MS = 60_000;
/** Of 1,000 keys each: 16 TiB in packs. */
const PAGES_MAX = 4096;

interface Request {
  readonly method: "GET" | "PUT" | "DELETE";
  /** Absent for the bucket itself. */
  readonly key?: string;
  readonly query?: Record<string, string>;
  readonly headers?: Record<string, string>;
  readonly body?: Uint8Array;
}

export type Condition = { "if-match": string } | { "if-none-match": "*" };

/** A version of an object, or a marker that hides the object. */
export interface Version {
  readonly key: string;
  readonly id: string;
  readonly isMarker: boolean;
  readonly isLatest: boolean;
  readonly timeMs: number;
}

/** The objects below one prefix. Calls retry, and throw EHOSTUNREACH if the provider cannot be reached. */
export class S3 {
  /** The requests so far, retries included. */
  requests = 0;
  /** A reply has named a version, so the bucket may keep what is deleted or overwritten. */
  mayKeepVersions = false;
  /** When an object's bytes last moved, or a listing or a deletion went on. The renewal of a lease does not count. */
  movedMs = 0;
  readonly silentMs: number;
  readonly #limit: UploadLimit | undefined;
  readonly #base: string;
  readonly #prefix: string;
  readonly #signingKeys = new Map<string, ArrayBuffer>();
  #region: string;
  #skewMs = 0;
  /** Amazon wants Content-MD5 for a bucket with Object Lock. It costs time, so it is sent only once the provider has asked for it. */
  #sendsMd5 = false;
  #uploadBytesPerMs = UPLOAD_BYTES_PER_MS.first;

  constructor(readonly settings: BucketSettings, silentMs?: number, limit?: UploadLimit) {
    this.silentMs = silentMs ?? SILENT_MS;
    this.#limit = limit;
    const { endpoint, region, isVirtualHost } = settings;
    const [bucket, ...names] = settings.bucket.slice("s3://".length).split("/");
    this.#base = isVirtualHost ? endpoint.replace("://", `://${bucket}.`) : `${endpoint}/${bucket}`;
    this.#prefix = names.map((name) => `${name}/`).join("");
    this.#region = region ?? /\/\/s3[.-](?:dualstack\.)?([a-z]+-[a-z\d-]+)\./.exec(endpoint)?.[1] ??
      "us-east-1";
  }

  /** The provider's time, on which all writers agree. */
  get nowMs(): number {
    return Date.now() + this.#skewMs;
  }

  /** Undefined if the bucket lacks the object. */
  async get(key: string, signal: AbortSignal): Promise<{ bytes: Uint8Array; etag: string } | undefined> {
    const reply = await this.#send({ method: "GET", key }, signal);
    // Ceph answers 403 for a missing key if the right to list is limited to a prefix. The listing tells the two apart.
    if (reply.field("Code") === "AccessDenied" && !(await this.list(key, signal)).includes("")) {
      return undefined;
    }
    return isMissing(reply) ? undefined : { bytes: this.#checked(reply).bytes, etag: etagOf(reply) };
  }

  /** Returns the ETag, or undefined if the condition does not hold. That may be due to an attempt whose reply was lost. */
  async put(
    key: string,
    body: Uint8Array,
    signal: AbortSignal,
    condition?: Condition,
  ): Promise<string | undefined> {
    const headers: Record<string, string> = { ...condition };
    if (this.settings.hasBareEtags) headers["if-match"] &&= headers["if-match"].replaceAll('"', "");
    if (this.#sendsMd5) headers["content-md5"] = createHash("md5").update(body).digest("base64");
    const reply = await this.#send({ method: "PUT", key, body, headers }, signal);
    if (!headers["content-md5"] && wantsChecksum(reply)) {
      this.#sendsMd5 = true;
      return await this.put(key, body, signal, condition);
    }
    if (condition && refusesCondition(reply)) {
      throw new NineError("EOPNOTSUPP", failureOf(reply, this.settings).message);
    }
    return condition && (reply.status === 412 || isMissing(reply)) ? undefined : etagOf(this.#checked(reply));
  }

  /** With `versionId`, it deletes that version for good. */
  async delete(key: string, signal: AbortSignal, versionId?: string): Promise<void> {
    const reply = await this.#send({ method: "DELETE", key, query: versionId ? { versionId } : {} }, signal);
    this.movedMs = performance.now();
    if (isMissing(reply) || reply.field("Code") === "NoSuchVersion") return;
    if (versionId && reply.status >= 400) throw new NineError("EACCES", quoted(reply, this.settings));
    this.#checked(reply);
  }

  /** Reads a setting of the bucket or of one object, or sets it to `xml`. The caller judges the reply. */
  setting(name: string, { key, xml }: { key?: string; xml?: string }, signal: AbortSignal): Promise<Reply> {
    const query = { [name]: "" };
    if (xml === undefined) return this.#send({ method: "GET", key, query }, signal);
    const body = new TextEncoder().encode(xml);
    const headers = { "content-md5": createHash("md5").update(body).digest("base64") };
    return this.#send({ method: "PUT", key, query, body, headers }, signal);
  }

  /** All versions of the keys that begin with `start`, without it. */
  async versions(start: string, signal: AbortSignal): Promise<Version[]> {
    const prefix = this.#prefix + start;
    const query: Record<string, string> = { versions: "", prefix };
    const versions: Version[] = [];
    for (let page = 0; page < PAGES_MAX && versions.length <= PAGES_MAX * 1000; page++) {
      const reply = await this.#send({ method: "GET", query }, signal);
      // Some providers name versions, and keep none.
      if (reply.status === 501) return [];
      if (reply.status !== 200) throw new NineError("EACCES", quoted(reply, this.settings));
      const texts = textsOf(reply.bytes);
      const all = (path: string) => texts?.get(`ListVersionsResult/${path}`) ?? [];
      for (const element of ["Version", "DeleteMarker"]) {
        const keys = all(`${element}/Key`);
        // A field that some entries lack cannot be matched to its keys.
        const field = (name: string, i: number): string | undefined => {
          const values = all(`${element}/${name}`);
          return values.length === keys.length ? values[i] : undefined;
        };
        for (const [i, key] of keys.entries()) {
          const id = field("VersionId", i);
          if (!id || !key.startsWith(prefix)) {
            throw new NineError("EPROTO", "its listing of versions is malformed");
          }
          versions.push({
            key: key.slice(prefix.length),
            id,
            isMarker: element === "DeleteMarker",
            isLatest: field("IsLatest", i) !== "false",
            timeMs: Date.parse(field("LastModified", i) ?? "") || this.nowMs,
          });
        }
      }
      if (all("IsTruncated")[0] === "false") return versions;
      const [key] = all("NextKeyMarker");
      const [id = ""] = all("NextVersionIdMarker");
      if (key === undefined || key === query["key-marker"] && id === query["version-id-marker"]) break;
      query["key-marker"] = key;
      query["version-id-marker"] = id;
    }
    throw new NineError("EPROTO", `it sent no whole listing of versions within ${PAGES_MAX} pages`);
  }

  /** The keys that begin with `start`, without it; or the folders there. */
  async list(start: string, signal: AbortSignal, { folders = false } = {}): Promise<string[]> {
    return [...(await this.listSizes(start, signal, { folders })).keys()];
  }

  /** Like `list`, with the size of each object. */
  async listSizes(start: string, signal: AbortSignal, { folders = false } = {}): Promise<ObjectSizes> {
    const prefix = this.#prefix + start;
    const query: Record<string, string> = { "list-type": "2", prefix, ...folders && { delimiter: "/" } };
    const found: ObjectSizes = new Map();
    for (let page = 0; page < PAGES_MAX && found.size <= PAGES_MAX * 1000; page++) {
      const texts = textsOf(this.#checked(await this.#send({ method: "GET", query }, signal)).bytes);
      const all = (path: string) => texts?.get(`ListBucketResult/${path}`) ?? [];
      const keys = all(folders ? "CommonPrefixes/Prefix" : "Contents/Key");
      const sizes = all("Contents/Size");
      for (const [i, key] of keys.entries()) {
        // Sizes that some entries lack cannot be matched to their keys.
        found.set(key.slice(prefix.length), sizes.length === keys.length ? Number(sizes[i]) : undefined);
      }
      // A page may be short, or empty, and not be the last.
      if (all("IsTruncated")[0] === "false") return found;
      const [token] = all("NextContinuationToken");
      if (token === undefined || token === query["continuation-token"]) break;
      query["continuation-token"] = token;
    }
    throw new NineError(
      "EPROTO",
      `${this.settings.endpoint} sent no whole listing of at most ${PAGES_MAX} pages: check --endpoint and --virtual-host`,
    );
  }

  #checked(reply: Reply): Reply {
    if (reply.status === 200 || reply.status === 204) return reply;
    throw failureOf(reply, this.settings);
  }

  async #send(request: Request, signal: AbortSignal): Promise<Reply> {
    for (let [tries, silences] = [1, 0];; tries++) {
      const region = this.#region;
      const skewMs = this.#skewMs;
      try {
        const reply = await this.#attempt(request, signal);
        const isCorrected = reply.status >= 300 &&
          (region !== this.#region || Math.abs(skewMs - this.#skewMs) > SKEW_MS);
        if (tries === TRIES || !isCorrected && !isTransient(reply)) return reply;
      } catch (thrown) {
        signal.throwIfAborted();
        if (thrown instanceof NineError) throw thrown;
        const reason = reasonOf((thrown as Error).cause ?? thrown).replace(
          /^error sending request .*?\): /,
          "",
        );
        const { endpoint } = this.settings;
        const text = `${endpoint} cannot be reached${await throughProxy(endpoint)}: ${reason}`;
        const advice = certificateAdvice(reason);
        if (advice) throw new NineError("EACCES", `${text}. ${advice}`);
        if (thrown instanceof DOMException) silences++;
        if (tries === TRIES || silences === (request.method === "GET" ? SILENT_READS : SILENT_TRIES)) {
          throw new Outage("EHOSTUNREACH", text);
        }
      }
      await pause(backOffMs(RETRY, tries, Math.random()), signal);
    }
  }

  async #attempt(request: Request, by: AbortSignal): Promise<Reply> {
    const { url, method, headers } = await this.#sign(request);
    const body = request.body as Uint8Array<ArrayBuffer> | undefined;
    const limit = body?.length && await this.#limit?.covers(url) ? this.#limit : undefined;
    const uploadMs = (body?.length ?? 0) / this.#uploadBytesPerMs;
    const silent = new AbortController();
    using timer = setTimeout(() => {
      if (uploadMs > this.silentMs) {
        this.#uploadBytesPerMs = Math.max(UPLOAD_BYTES_PER_MS.least, this.#uploadBytesPerMs / 2);
      }
      silent.abort(new DOMException("it does not answer", "TimeoutError"));
    }, this.silentMs + uploadMs);
    trustNoAuthority();
    const signal = AbortSignal.any([by, silent.signal]);
    const isTransfer = (body?.length ?? 0) > PIECE_BYTES || request.method === "GET";
    const onProgress = (): void => {
      timer.refresh();
      if (isTransfer) this.movedMs = performance.now();
    };
    let sent: BodyInit | undefined = body;
    if (body && limit) sent = limit.paced(body, signal, onProgress);
    else if (body && isTransfer) sent = streamedBody(body.length, () => piecesOf(body, onProgress));
    this.requests++;
    const response = await webFetch(url, {
      method,
      headers,
      body: sent,
      signal,
      redirect: "manual",
    });
    this.mayKeepVersions ||= response.headers.has("x-amz-version-id");
    const dateMs = Date.parse(response.headers.get("date") ?? "");
    if (dateMs > 0) this.#skewMs = dateMs - Date.now();
    const bytesMax = response.ok && request.key !== undefined ? OBJECT_BYTES_MAX : XML_BYTES_MAX;
    // Nothing larger was written, so it counts as damaged.
    const bytes = await readBody(response, bytesMax, onProgress) ?? new Uint8Array();
    // A missing object is an everyday answer, so its route is not looked up.
    const route = response.ok || response.status === 404 ? "" : await throughProxy(url);
    const reply = replyOf(response, bytes, route);
    const region = response.ok
      ? undefined
      : response.headers.get("x-amz-bucket-region") ?? reply.field("Region");
    if (region && /^[\w-]{1,64}$/.test(region)) this.#region = region;
    return method === "GET" ? reply : withLateError(reply);
  }

  async #sign(
    { method, key, query, headers, body = new Uint8Array() }: Request,
  ): ReturnType<AwsV4Signer["sign"]> {
    const { id: accessKeyId, secret: secretAccessKey, token: sessionToken } = this.settings.keys;
    // The path is sent as it is signed. Garage refuses a bare = that was signed as %3D.
    const path = key === undefined ? "" : (this.#prefix + key).split("/").map(encodeURIComponent).join("/");
    const url = new URL(`${this.#base}/${path}`);
    url.search = Object.entries(query ?? {}).map(([name, value]) => `${name}=${encodeURIComponent(value)}`)
      .join("&");
    // The provider then refuses a body that was damaged on its way.
    const hash = await sha256Of(body);
    const signed = await new AwsV4Signer({
      method,
      url: url.href,
      headers: { ...headers, "x-amz-content-sha256": hash },
      accessKeyId,
      secretAccessKey,
      sessionToken,
      service: "s3",
      region: this.#region,
      cache: this.#signingKeys,
      datetime: new Date(this.nowMs).toISOString().replace(/[:-]|\.\d+/g, ""),
    }).sign();
    // A compressed reply has a weak ETag, which no condition accepts.
    signed.headers.set("accept-encoding", "identity");
    return signed;
  }
}

/** A bare 404 may come from a proxy, and must not look like lost data. */
function isMissing({ status, field }: Reply): boolean {
  return status === 404 && field("Code") === "NoSuchKey";
}

function etagOf({ headers }: Reply): string {
  return headers.get("etag") ?? "";
}
