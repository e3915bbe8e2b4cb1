/** A client for ACME (RFC 8555) with the challenge http-01. */
import { Buffer } from "node:buffer";
import { createHash, createPublicKey, sign } from "node:crypto";
import { isIPv4 } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import { backOffMs } from "../../os/mod.ts";
import { NineError } from "../../os/mod.ts";
import { type CertifiedKey, loadSigning, newKey } from "./x509.ts";
import { readAtMost } from "../../lib/io/read_at_most.ts";
import { retryAfterMsOf } from "../../lib/io/retry_after.ts";

export interface AcmeOrder {
  readonly directory: string;
  /** PEM. */
  readonly accountKey: string;
  readonly email?: string;
  readonly names: readonly string[];
  /** Gets the text that port 80 has to answer at each path. */
  readonly answers: Map<string, string>;
  readonly client?: Deno.HttpClient;
}

interface Problem {
  readonly type?: string;
  readonly detail?: string;
}

/** The fields of orders and authorizations that are used here. */
interface Resource {
  readonly status: string;
  readonly error?: Problem;
  readonly challenges?: readonly { type: string; url: string; token: string; error?: Problem }[];
  readonly certificate?: string;
}

const ORDER_MS_MAX = 90_000;
const NONCE_TRIES = 20;
const POLL_MS_FIRST = 100;
const POLL_MS_MAX = 3000;
/** A `Retry-After` up to this is waited out within the order, so many times for one request. */
const BUSY_MS_MAX = 10_000;
const BUSY_TRIES = 3;
const ANSWER_BYTES_MAX = 1024 * 1024;

/** The authority's refusal. EACCES means that it could not validate a name. */
export class AcmeError extends NineError {
  /** `retryAfterMs`: how long the authority wants no new order. */
  constructor(errno: "EPROTO" | "EACCES", message: string, readonly retryAfterMs?: number) {
    super(errno, message);
  }
}

interface Answer {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
  readonly retryAfterMs: number | undefined;
}

/** A new key with its chain. It accepts the authority's terms, and throws the authority's reason for a refusal. */
export async function orderCertificate(
  { directory, accountKey, email, names, answers, client }: AcmeOrder,
): Promise<CertifiedKey> {
  const signal = AbortSignal.timeout(ORDER_MS_MAX);
  const init = { signal, client };
  const listed = await withRetries(directory, () => request(directory, init));
  const { newNonce, newAccount, newOrder, meta } = JSON.parse(listed.text);
  const account = new Account(accountKey, newNonce, init);
  const contact = email === undefined ? [] : [`mailto:${email}`];
  account.url = (await account.post(newAccount, { termsOfServiceAgreed: true, contact })).location;
  const identifiers = names.map((value) => ({ type: isIPv4(value) ? "ip" : "dns", value }));
  // Let's Encrypt certifies IP addresses only with this profile: see draft-ietf-acme-profiles.
  const needsProfile = names.some((name) => isIPv4(name)) && meta?.profiles?.shortlived !== undefined;
  const order = await account.post(newOrder, { identifiers, ...needsProfile && { profile: "shortlived" } });
  const { authorizations, finalize } = JSON.parse(order.text);
  for (const url of authorizations) await authorize(account, url, answers);
  await account.until("ready", order.location);
  const key = newKey();
  const { signingRequest } = await loadSigning();
  await account.post(finalize, { csr: await signingRequest(key, names) });
  const { certificate } = await account.until("valid", order.location);
  return { key, cert: (await account.post(certificate!)).text };
}

async function authorize(account: Account, url: string, answers: Map<string, string>): Promise<void> {
  const { status, challenges }: Resource = JSON.parse((await account.post(url)).text);
  if (status === "valid") return;
  const challenge = challenges?.find(({ type }) => type === "http-01");
  if (!challenge) throw new NineError("EPROTO", "The authority offers no http-01 challenge");
  const thumbprint = createHash("sha256").update(JSON.stringify(account.jwk)).digest("base64url");
  answers.set(`/.well-known/acme-challenge/${challenge.token}`, `${challenge.token}.${thumbprint}`);
  await account.post(challenge.url, {});
  await account.until("valid", url);
}

class Account {
  url: string | undefined;
  /** Its members are in the order that a thumbprint needs (RFC 7638). */
  readonly jwk: object;
  #nonce: string | null = null;

  constructor(readonly key: string, readonly newNonce: string, readonly init: RequestInit) {
    const { crv, kty, x, y } = createPublicKey(key).export({ format: "jwk" });
    this.jwk = { crv, kty, x, y };
  }

  /** Without a payload it only reads (6.3). */
  async post(url: string, payload?: object): Promise<Answer & { location: string }> {
    const { init, newNonce } = this;
    const headers = { "content-type": "application/jose+json" };
    const answer = await withRetries(url, async () => {
      for (let tries = 1;; tries++) {
        this.#nonce ??= (await withRetries(newNonce, () => request(newNonce, { ...init, method: "HEAD" })))
          .headers.get("replay-nonce");
        const answer = await request(url, {
          ...init,
          method: "POST",
          headers,
          body: this.#signed(url, payload),
        });
        this.#nonce = answer.headers.get("replay-nonce");
        if (tries >= NONCE_TRIES || !problemOf(answer).type?.endsWith(":badNonce")) return answer;
      }
    });
    return { ...answer, location: answer.headers.get("location") ?? url };
  }

  async until(wanted: string, url: string): Promise<Resource> {
    for (let polls = 1;; polls++) {
      const ms = backOffMs({ firstMs: POLL_MS_FIRST, lastMs: POLL_MS_MAX }, polls);
      const { text, retryAfterMs = 0 } = await this.post(url);
      const resource: Resource = JSON.parse(text);
      const { status, challenges = [] } = resource;
      if (status === wanted) return resource;
      if (!["pending", "ready", "processing"].includes(status)) {
        const problem = resource.error ?? challenges.find(({ error }) => error)?.error;
        throw new AcmeError("EACCES", problem?.detail ?? `${url} is ${status}`);
      }
      if (retryAfterMs > ORDER_MS_MAX) {
        throw new AcmeError("EPROTO", `${url} is still ${status}`, retryAfterMs);
      }
      await sleep(Math.max(ms, retryAfterMs));
    }
  }

  /** A JSON Web Signature (RFC 7515). */
  #signed(url: string, value: object | undefined): string {
    const encode = (part: object) => Buffer.from(JSON.stringify(part)).toString("base64url");
    const header = encode({
      alg: "ES256",
      nonce: this.#nonce,
      url,
      ...this.url ? { kid: this.url } : { jwk: this.jwk },
    });
    const payload = value ? encode(value) : "";
    const signature = sign("sha256", Buffer.from(`${header}.${payload}`), {
      key: this.key,
      dsaEncoding: "ieee-p1363",
    });
    return JSON.stringify({ protected: header, payload, signature: signature.toString("base64url") });
  }
}

/** Retries a request while the authority says that it is busy (6.6). Throws any other refusal. */
async function withRetries(url: string, send: () => Promise<Answer>): Promise<Answer> {
  for (let tries = 1;; tries++) {
    const answer = await send();
    const { status, retryAfterMs } = answer;
    if (status < 300) return answer;
    if (retryAfterMs === undefined || retryAfterMs > BUSY_MS_MAX || tries >= BUSY_TRIES) {
      throw new AcmeError("EPROTO", problemOf(answer).detail ?? `${url} answered ${status}`, retryAfterMs);
    }
    await sleep(retryAfterMs);
  }
}

async function request(url: string, init: RequestInit): Promise<Answer> {
  const { status, headers, body } = await fetch(url, init);
  const bytes = await readAtMost(body, ANSWER_BYTES_MAX);
  if (!bytes) throw new AcmeError("EPROTO", `${url} answered more than ${ANSWER_BYTES_MAX} bytes`);
  return { status, headers, text: new TextDecoder().decode(bytes), retryAfterMs: retryAfterMsOf(headers) };
}

function problemOf({ status, text }: Answer): Problem {
  try {
    const { type, detail } = status < 300 ? {} as Problem : JSON.parse(text);
    return { type: type && String(type), detail: detail && String(detail) };
  } catch {
    return {};
  }
}
