/** The replies of S3: https://docs.aws.amazon.com/AmazonS3/latest/API/ErrorResponses.html */
import { SaxesParser } from "saxes";
import { NineError, SpecificError } from "../../../os/mod.ts";
import { type BucketSettings, Outage } from "../store/mod.ts";

/** Above a page of 1,000 keys of the greatest length. */
export const XML_BYTES_MAX = 2 * 1024 * 1024;
const DEPTH_MAX = 8;
/** These come with the status 400. The second is how Wasabi throttles. */
const TRANSIENT_CODES = ["RequestTimeout", "RequestRateLimitExceeded"];
const FULL = /quota|storage.?full|insufficient.?storage|cap.?exceeded|no (free|writable) volumes/i;
/** Backblaze has daily caps on downloads and on transactions, and reports them in the same words as its cap on storage. */
const TRAFFIC = /download|bandwidth|egress|transaction/i;

export interface Reply {
  readonly status: number;
  readonly headers: Headers;
  readonly bytes: Uint8Array;
  /** Of an error: the words that name the proxy, which may have answered itself. */
  readonly route?: string;
  /** Of an error: `Code`, `Message` and the like. */
  field(name: string): string | undefined;
}

export function replyOf(
  { status, headers }: Pick<Response, "status" | "headers">,
  bytes: Uint8Array,
  route = "",
): Reply {
  const texts = status >= 300 ? textsOf(bytes) : undefined;
  return { status, headers, bytes, route, field: (name) => texts?.get(`Error/${name}`)?.[0].slice(0, 200) };
}

/** With some providers, a write can fail after the status 200 was sent. The body then has the error. */
export function withLateError(reply: Reply): Reply {
  const isFailed = reply.status === 200 && reply.bytes.length > 0 && textsOf(reply.bytes)?.has("Error/Code");
  return isFailed ? replyOf({ status: 500, headers: reply.headers }, reply.bytes) : reply;
}

/** The texts of a document by the paths of their elements; undefined if it is malformed. */
export function textsOf(bytes: Uint8Array): Map<string, string[]> | undefined {
  const parser = new SaxesParser();
  const path = [] as string[];
  const texts = new Map<string, string[]>();
  parser.on(
    "opentag",
    ({ name }) => void ((path.push(name) > DEPTH_MAX || name.length > 100) && parser.fail("too large")),
  );
  parser.on("closetag", () => void path.pop());
  parser.on("text", (text) => void texts.getOrInsert(path.join("/"), []).push(text));
  try {
    parser.write(new TextDecoder().decode(bytes.subarray(0, XML_BYTES_MAX)).trimStart()).close();
    return texts;
  } catch {
    return undefined;
  }
}

/** Whether the same request may succeed a moment later. */
export function isTransient(reply: Reply): boolean {
  return !isFull(reply) &&
    ([408, 409, 429, 500, 502, 503, 504].includes(reply.status) ||
      TRANSIENT_CODES.includes(reply.field("Code") ?? ""));
}

/** Amazon's code for a missing checksum is the general InvalidRequest, so the request is tried once more with one. */
export function wantsChecksum({ status, field }: Reply): boolean {
  return status === 400 && ["InvalidRequest", "MissingContentMD5"].includes(field("Code") ?? "");
}

/** S3 itself is never full, so each provider has its own words. */
function isFull({ status, field }: Reply): boolean {
  return status === 507 || FULL.test(`${field("Code")} ${field("Message")}`);
}

/** Some providers answer a condition that they lack with 400 instead of 501. */
export function refusesCondition(reply: Reply): boolean {
  return reply.status === 400 && !isTransient(reply) && !isFull(reply);
}

/** The provider's own error, without the keys, which some providers repeat. */
export function quoted({ status, field }: Reply, { keys }: BucketSettings): string {
  const text = [status, field("Code"), field("Message")].filter(Boolean).join(" ");
  // The message may have been cut in the middle of a long token.
  const [beforeToken] = keys.token ? text.split(keys.token.slice(0, 16)) : [text];
  return beforeToken.replaceAll(keys.secret, "…").replaceAll(keys.id, "…");
}

export function failureOf(reply: Reply, settings: BucketSettings): NineError {
  const { status, headers, field } = reply;
  const { endpoint } = settings;
  const said = quoted(reply, settings) + (reply.route ?? "");
  if (isFull(reply) && TRAFFIC.test(quoted(reply, settings))) {
    return new NineError(
      "EACCES",
      `The account at ${endpoint} has reached its cap on downloads or requests (${said}): ` +
        "raise the cap there or wait until it is reset, and try again",
    );
  }
  if (isFull(reply)) {
    return new SpecificError(
      "ENOSPC",
      `The bucket is full (${said}): make room, or raise its quota`,
      "bucket-full",
    );
  }
  if (field("Code") === "NoSuchBucket") {
    return new NineError(
      "ENXIO",
      `${endpoint} has no such bucket (${said}): check its name, or create it there`,
    );
  }
  if (field("Code") === "InvalidObjectState") {
    return new NineError(
      "EIO",
      `The provider has archived objects of the vault (${said}): restore them there, and end that lifecycle rule`,
    );
  }
  // Amazon answers ExpiredToken and InvalidToken with 400.
  if (settings.keys.token && (status === 401 || status === 403 || field("Code")?.includes("Token"))) {
    return new NineError(
      "EACCES",
      `${endpoint} refuses the temporary keys (${said}): they have expired, or may not list, read, write and delete. ` +
        "lux9 vault add and restore take others from AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN",
    );
  }
  if (status === 401 || status === 403) {
    return new NineError(
      "EACCES",
      `${endpoint} refuses the keys (${said}): they must list, read, write and delete. ` +
        'Enter others in the form "Set up a backup". lux9 vault add and restore take them from AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY',
    );
  }
  if (status >= 300 && status < 400) {
    const other = field("Endpoint") ?? headers.get("x-amz-bucket-region") ?? headers.get("location") ??
      "another address";
    return new NineError(
      "EINVAL",
      `${endpoint} points to ${other.slice(0, 200)} (${said}): give the bucket's own --endpoint`,
    );
  }
  if (status === 501) {
    return new NineError("EOPNOTSUPP", `${endpoint} does not support the request (${said})`);
  }
  if (isTransient(reply)) return new Outage("EIO", `${endpoint} answered ${said}`);
  const advice = field("Code") === undefined && status < 500
    ? ": is it an S3 server? Check --endpoint and --virtual-host"
    : "";
  return new NineError("EIO", `${endpoint} answered ${said}${advice}`);
}
