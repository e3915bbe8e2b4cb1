import { Buffer } from "node:buffer";
import { fileURLToPath, pathToFileURL } from "node:url";
import { basicCredentials, withoutCredentials } from "../../lib/registries/mod.ts";
import { NineError, statIfThere } from "../../os/mod.ts";
import { messageOf } from "./run_deno.ts";
import { readAtMost } from "../../lib/io/read_at_most.ts";

const PAGE_BYTES_MAX = 16 * 1024 * 1024;
const WHEEL_BYTES_MAX = 128 * 1024 * 1024;
const SILENCE_MS_MAX = 30_000;

/** The wheel with this file name, from the first listing that has it. A listing is a folder, or a page of links as in PEP 503. */
export async function fetchWheel(name: string, listings: readonly URL[]): Promise<Buffer> {
  const failures: string[] = [];
  for (const listing of listings) {
    try {
      return (await download(await findLink(name, listing), listing, WHEEL_BYTES_MAX)).bytes;
    } catch (thrown) {
      failures.push(`${withoutCredentials(listing)}: ${messageOf(thrown)}`);
    }
  }
  const reasons = failures.join("\n") || "pip's no-index is set, and its find-links does not list that file";
  throw new NineError("EIO", `Cannot download ${name}:\n${reasons}`);
}

async function findLink(name: string, listing: URL): Promise<URL> {
  if (listing.protocol === "file:" && !statIfThere(fileURLToPath(listing))?.isFile) {
    const path = `${fileURLToPath(listing)}/${name}`;
    if (statIfThere(path)) return pathToFileURL(path);
  } else {
    const page = await download(listing, listing, PAGE_BYTES_MAX);
    for (const [, href] of page.bytes.toString().matchAll(/\bhref\s*=\s*["']?([^"'\s>]+)/gi)) {
      const link = URL.parse(href.replaceAll("&amp;", "&"), page.url);
      const isAllowed = link !== null && ["https:", "http:", listing.protocol].includes(link.protocol);
      if (isAllowed && link.pathname.endsWith(`/${name}`)) return link;
    }
  }
  throw new NineError("ENOENT", "It does not list that file");
}

/** The listing's credentials go only to its own origin. The result's URL is the one after redirects. */
async function download(url: URL, listing: URL, bytesMax: number): Promise<{ bytes: Buffer; url: string }> {
  const headers = new Headers({ accept: "text/html, */*;q=0.1" });
  const credentials = basicCredentials(url) ?? (url.origin === listing.origin && basicCredentials(listing));
  if (credentials) headers.set("authorization", `Basic ${credentials}`);
  const stop = new AbortController();
  const giveUp = () =>
    stop.abort(new NineError("ETIMEDOUT", `Timed out after ${SILENCE_MS_MAX / 1000} s without data`));
  let timer = setTimeout(giveUp, SILENCE_MS_MAX);
  try {
    const response = await fetch(withoutCredentials(url), { headers, signal: stop.signal });
    if (!response.ok) {
      await response.body?.cancel();
      throw new NineError("EIO", `${url.host} answered with status ${response.status}`);
    }
    const bytes = await readAtMost(response.body, bytesMax, () => {
      clearTimeout(timer);
      timer = setTimeout(giveUp, SILENCE_MS_MAX);
    });
    if (!bytes) throw new NineError("EFBIG", `${url.host} sent more than the ${bytesMax} bytes allowed`);
    return { bytes: Buffer.from(bytes.buffer), url: response.url };
  } finally {
    clearTimeout(timer);
  }
}
