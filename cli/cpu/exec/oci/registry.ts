/** Pulls as the OCI distribution specification says, without an account. Only loopback is asked without TLS. */
import { pause } from "../../../../lib/async/pause.ts";
import { throughProxy, webFetch } from "../../../../lib/io/http_client.ts";
import { backOffMs, NineError, reasonOf } from "../../../../os/mod.ts";
import { readAtMost } from "../../../../lib/io/read_at_most.ts";

export const MANIFEST_TYPES = [
  "application/vnd.oci.image.manifest.v1+json",
  "application/vnd.oci.image.index.v1+json",
  "application/vnd.docker.distribution.manifest.v2+json",
  "application/vnd.docker.distribution.manifest.list.v2+json",
];
const SILENT_MS_MAX = 60_000;
const ANSWER_BYTES_MAX = 64 * 1024;
/** Tries in a row that bring no byte. */
const TRIES_MAX = 6;
const BACK_OFF = { firstMs: 250, lastMs: 4000 };
const WAIT_MS_MAX = 120_000;

/** An answer that is no success. `waitMs` is Infinity if asking again is useless. */
class Refusal extends Error {
  constructor(message: string, readonly waitMs = Infinity) {
    super(message);
  }
}

export function inRegistry(
  place: string,
): (digest: string, kind: string, from: number) => AsyncIterable<Uint8Array> {
  const base = repositoryUrl(place);
  const headers = new Headers({ accept: MANIFEST_TYPES.join(", ") });
  return async function* (digest, kind, from) {
    const url = `${base}/${kind}/${digest}`;
    for (let failures = 0;;) {
      try {
        for await (const piece of fetchFrom(url, headers, from)) {
          from = from + piece.length;
          failures = 0;
          yield piece;
        }
        return;
      } catch (thrown) {
        const waitMs = thrown instanceof Refusal ? thrown.waitMs : 0;
        if (++failures === TRIES_MAX || waitMs > WAIT_MS_MAX) {
          throw new NineError(
            "EIO",
            `Cannot fetch ${url}${await throughProxy(url)}: ${reasonOf((thrown as Error).cause ?? thrown)}`,
          );
        }
        await pause(Math.max(waitMs, backOffMs(BACK_OFF, failures)));
      }
    }
  };
}

/** As for skopeo, the first part is a host only if it has a dot or a colon, or is localhost. */
export function repositoryUrl(place: string): string {
  const [host, ...names] = (/^(localhost|[^/]*[.:][^/]*)\//.test(place) ? place : `docker.io/${place}`).split(
    "/",
  );
  if (host === "docker.io" && names.length === 1) names.unshift("library");
  const scheme = /^(localhost|127\.0\.0\.1|\[::1\])(:\d+)?$/.test(host) ? "http" : "https";
  return `${scheme}://${host === "docker.io" ? "registry-1.docker.io" : host}/v2/${names.join("/")}`;
}

/** One try. It leaves a new token in `headers`. */
async function* fetchFrom(url: string, headers: Headers, from: number): AsyncGenerator<Uint8Array> {
  const silence = new AbortController();
  using timer = setTimeout(() => silence.abort(new Error("it is silent")), SILENT_MS_MAX);
  const { signal } = silence;
  if (from > 0) headers.set("range", `bytes=${from}-`);
  else headers.delete("range");
  let response = await webFetch(url, { headers, signal });
  const challenge = response.headers.get("www-authenticate") ?? "";
  if (response.status === 401 && /^Bearer /i.test(challenge)) {
    await response.body?.cancel();
    headers.set("authorization", `Bearer ${await anonymousToken(challenge, new URL(url).protocol, signal)}`);
    response = await webFetch(url, { headers, signal });
  }
  if (response.status === 416) return await response.body?.cancel();
  if (!response.ok) throw await refusalOf(response);
  // A server may ignore the range.
  let skip = response.status === 206 ? 0 : from;
  for await (const piece of response.body ?? []) {
    timer.refresh();
    if (piece.length > skip) yield piece.subarray(skip);
    skip = Math.max(0, skip - piece.length);
  }
}

async function refusalOf(response: Response): Promise<Refusal> {
  const { status, headers } = response;
  const message = /"message":\s*("[ !#-~]{1,300}")/.exec(await textOf(response).catch(() => ""))?.[1];
  const text = `it answered ${status}${message ? `, ${message}` : ""}`;
  if (status === 401) return new Refusal(`${text}. Copy a private image with skopeo to oci:FOLDER`);
  if (status < 500 && status !== 408 && status !== 429) return new Refusal(text);
  const after = headers.get("retry-after") ?? "0";
  const waitMs = /^\d+$/.test(after) ? Number(after) * 1000 : Date.parse(after) - Date.now() || 0;
  return new Refusal(`${text}. Try again later: the pull resumes`, waitMs);
}

async function anonymousToken(challenge: string, protocol: string, signal: AbortSignal): Promise<string> {
  const { realm, ...query } = Object.fromEntries(
    [...challenge.matchAll(/(\w+)="([^"]*)"/g)].map(([, ...pair]) => pair),
  );
  const url = new URL(realm);
  if (!["https:", protocol].includes(url.protocol)) throw new Refusal("its tokens do not come by HTTPS");
  for (const name of ["service", "scope"]) if (query[name]) url.searchParams.set(name, query[name]);
  const response = await webFetch(url, { signal });
  if (!response.ok) throw await refusalOf(response);
  const { token, access_token } = JSON.parse(await textOf(response));
  return `${token ?? access_token}`;
}

async function textOf({ body }: Response): Promise<string> {
  const bytes = await readAtMost(body, ANSWER_BYTES_MAX);
  if (!bytes) throw new Refusal(`its answer has more than ${ANSWER_BYTES_MAX} bytes`);
  return new TextDecoder().decode(bytes);
}
