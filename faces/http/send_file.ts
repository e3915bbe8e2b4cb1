import { checkCondition, type FileInfo, type Files, isRacyTag, matches } from "../client/files/mod.ts";
import { conditionOf, secondsOf } from "./conditions.ts";
import { HttpError } from "./errors.ts";
import { mediaType } from "./media_type.ts";
import { isSentVersion, noteSent } from "./sent_versions.ts";

/** Up to this a file is read at once, which costs less than a stream. */
const SMALL_BYTES = 64 * 1024;

/** Answers GET or HEAD with a file, by RFC 9110: conditions and one range. `download` makes a browser save it. */
export async function sendFile(
  request: Request,
  files: Files,
  path: string,
  download = false,
): Promise<Response> {
  const opened = await files.open(path);
  let stream: ReadableStream<Uint8Array> | undefined;
  try {
    const { info } = opened;
    const headers: Record<string, string> = { "content-type": mediaType(info.name) };
    if (download) headers["content-disposition"] = attachment(info.name);
    if (info.etag === undefined) {
      // A read may wait for ever, so it has to end when the client leaves.
      const { method, signal } = request;
      if (method !== "HEAD") stream = opened.stream().pipeThrough(new TransformStream(), { signal });
      return new Response(stream && !path.endsWith("/log/events") ? await begun(stream) : stream, {
        headers,
      });
    }
    headers.etag = info.etag;
    if (!isRacyTag(info.etag)) headers["last-modified"] = new Date(info.modified).toUTCString();
    headers["cache-control"] = "private, no-cache";
    headers["accept-ranges"] = "bytes";
    if (isCached(request, files, info)) return new Response(null, { status: 304, headers });
    const range = rangeOf(request, info);
    const [start, end] = range ?? [0, info.size];
    if (range) headers["content-range"] = `bytes ${start}-${end - 1}/${info.size}`;
    headers["content-length"] = String(end - start);
    const init = { status: range ? 206 : 200, headers };
    if (request.method === "HEAD") return new Response(null, init);
    if (!range) noteSent(files, info, info.etag);
    if (end - start <= SMALL_BYTES) {
      const bytes = await opened.file.readBytes(start, end - start);
      if (bytes.length === end - start) return new Response(bytes as Uint8Array<ArrayBuffer>, init);
    }
    return new Response(stream = opened.stream(start, end, { reuses: true }), init);
  } finally {
    if (!stream) opened.close();
  }
}

/** Waits for the first piece. A translator fails at the first read, and its reason belongs in the answer. */
async function begun(stream: ReadableStream<Uint8Array>): Promise<ReadableStream<Uint8Array>> {
  const reader = stream.getReader();
  const { value } = await reader.read();
  reader.releaseLock();
  return stream.pipeThrough(new TransformStream({ start: (rest) => value && rest.enqueue(value) }));
}

function isCached(request: Request, files: Files, info: FileInfo): boolean {
  const { ifNoneMatch, ...others } = conditionOf(request, files, info.path);
  checkCondition(others, info.path, info);
  if (ifNoneMatch === "*") return true;
  if (ifNoneMatch) return matches(ifNoneMatch.filter((tag) => !isRacyTag(tag)), info);
  const since = secondsOf(request.headers.get("if-modified-since"));
  return since !== undefined && isSentVersion(files, info, since);
}

/** Start and end, the end excluded. Several ranges, or one that is not valid, get the whole file (14.2). */
function rangeOf({ headers, method }: Request, { size, etag }: FileInfo): [number, number] | undefined {
  if (method !== "GET") return undefined;
  const [, first, last] = /^bytes=(\d*)-(\d*)$/i.exec(headers.get("range") ?? "") ?? [];
  if (!first && !last || first && last && Number(last) < Number(first)) return undefined;
  const version = headers.get("if-range");
  // A date never matches (13.1.5): two versions may have the same second, and clients set times.
  if (version !== null && (version !== etag || isRacyTag(version))) return undefined;
  const start = first ? Number(first) : Math.max(0, size - Number(last));
  if (start === 0 && size === 0) return undefined;
  if (start >= size) {
    throw new HttpError(416, "ERANGE", `The range starts at ${start}, and the file has ${size} bytes`, {
      "content-range": `bytes */${size}`,
    });
  }
  return [start, first && last ? Math.min(size, Number(last) + 1) : size];
}

/** RFC 6266, with the encoding of RFC 8187. */
export function attachment(name: string): string {
  const encoded = encodeURIComponent(name).replace(
    /['()*]/g,
    (sign) => `%${sign.charCodeAt(0).toString(16)}`,
  );
  return `attachment; filename="${name.replace(/[^\w. -]/g, "_")}"; filename*=UTF-8''${encoded}`;
}
