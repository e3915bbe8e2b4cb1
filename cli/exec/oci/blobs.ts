/** Reads the blobs of an image by their digests. Nothing here is verified. */
import { resolve } from "node:path";
import type { Source } from "../../../9p/mod.ts";
import { webFetch } from "../../../lib/io/http_client.ts";
import { joinPath, NineError, reasonOf } from "../../../os/mod.ts";
import { decompressed, TarReader } from "../../tar/mod.ts";
import type { Reference } from "./reference.ts";

export type Blobs = (digest: string, kind: "manifests" | "blobs") => AsyncIterable<Uint8Array>;

const MANIFEST_TYPES = [
  "application/vnd.oci.image.manifest.v1+json",
  "application/vnd.oci.image.index.v1+json",
  "application/vnd.docker.distribution.manifest.v2+json",
  "application/vnd.docker.distribution.manifest.list.v2+json",
];
const SILENT_MS_MAX = 60_000;
const TOKEN_BYTES_MAX = 64 * 1024;

/** `folder` is where a relative path starts. */
export function blobsOf({ transport, place }: Reference, folder: string): Blobs {
  if (transport === "docker") return inRegistry(place);
  const path = resolve(folder, place);
  return async function* (digest) {
    const name = `blobs/${digest.replace(":", "/")}`;
    using file = await Deno.open(transport === "oci" ? `${path}/${name}` : path);
    if (transport === "oci") return yield* piecesOf(file);
    const archive = new TarReader(await decompressed(file));
    for (let entry; (entry = await archive.next());) {
      if (joinPath(entry.path) === name) return yield* piecesOf(archive);
    }
    throw new NineError("ENOENT", `${path} has no ${name}`);
  };
}

export async function* piecesOf(source: Source): AsyncGenerator<Uint8Array> {
  for (;;) {
    const piece = new Uint8Array(64 * 1024);
    const count = await source.read(piece);
    if (count === null) return;
    yield piece.subarray(0, count);
  }
}

/** Pulls as the OCI distribution specification says, without an account. Only loopback is asked without TLS. */
function inRegistry(place: string): Blobs {
  const [host, ...names] = place.split("/");
  const scheme = /^(localhost|127\.0\.0\.1|\[::1\])(:\d+)?$/.test(host) ? "http" : "https";
  const base = `${scheme}://${host === "docker.io" ? "registry-1.docker.io" : host}/v2/${names.join("/")}`;
  const headers = new Headers({ accept: MANIFEST_TYPES.join(", ") });
  return async function* (digest, kind) {
    const url = `${base}/${kind}/${digest}`;
    const silence = new AbortController();
    const timer = setTimeout(() => silence.abort(new Error("it is silent")), SILENT_MS_MAX);
    const { signal } = silence;
    try {
      let response = await webFetch(url, { headers, signal });
      const challenge = response.headers.get("www-authenticate") ?? "";
      if (response.status === 401 && /^Bearer /i.test(challenge)) {
        await response.body?.cancel();
        headers.set("authorization", `Bearer ${await anonymousToken(challenge, scheme, signal)}`);
        response = await webFetch(url, { headers, signal });
      }
      if (!response.ok) {
        await response.body?.cancel();
        const advice = response.status === 401 ? ". Copy a private image with skopeo to oci:FOLDER" : "";
        throw new Error(`it answered ${response.status}${advice}`);
      }
      for await (const piece of response.body ?? []) {
        timer.refresh();
        yield piece;
      }
    } catch (thrown) {
      throw new NineError("EIO", `Cannot fetch ${url}: ${reasonOf(thrown)}`);
    } finally {
      clearTimeout(timer);
    }
  };
}

async function anonymousToken(challenge: string, scheme: string, signal: AbortSignal): Promise<string> {
  const { realm, ...query } = Object.fromEntries(
    [...challenge.matchAll(/(\w+)="([^"]*)"/g)].map(([, ...pair]) => pair),
  );
  const url = new URL(realm);
  if (!["https:", `${scheme}:`].includes(url.protocol)) throw new Error("its tokens do not come by HTTPS");
  for (const name of ["service", "scope"]) if (query[name]) url.searchParams.set(name, query[name]);
  let text = "";
  for await (
    const piece of (await webFetch(url, { signal })).body?.pipeThrough(new TextDecoderStream()) ?? []
  ) {
    if ((text += piece).length > TOKEN_BYTES_MAX) {
      throw new Error(`its token has more than ${TOKEN_BYTES_MAX} bytes`);
    }
  }
  const { token, access_token } = JSON.parse(text);
  return `${token ?? access_token}`;
}
