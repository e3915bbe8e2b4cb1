/** PUT, RFC 4918 section 9.7. The file is replaced when the whole body has arrived. */
import { NineError } from "../../../os/mod.ts";
import { bodyOf, HttpError } from "../../http/mod.ts";
import { allowBut } from "../answers.ts";
import { verified } from "../checksums.ts";
import { admit, checkHttpConditions, checkIf, checkLocks, commitCondition } from "../preconditions.ts";
import type { DavRequest } from "../request.ts";
import { checkParent } from "../resource.ts";
import { renewFileLock } from "./lock.ts";

export async function put(request: DavRequest): Promise<Response> {
  const { raw, files, resource } = request;
  const { path } = resource;
  if (resource.info?.type === "directory") {
    throw new HttpError(405, "EISDIR", `${path} is a folder`, allowBut("PUT", "MKCOL"));
  }
  // RFC 9110 section 14.5: the part must not be taken for the whole file.
  if (raw.headers.has("Content-Range")) {
    throw new NineError("EINVAL", "PUT takes no Content-Range: send the whole file");
  }
  await checkParent(resource, files);
  checkLocks(request, path, resource.info ? "modify" : "bind");

  using admitted = new DisposableStack();
  async function* body(): AsyncGenerator<Uint8Array> {
    yield* verified(wholeBody(raw), raw.headers.get("OC-Checksum"));
    // An upload takes long. Somebody may have locked or changed the file meanwhile.
    const now = { ...request, resource: { ...resource, info: await files.find(path) } };
    checkHttpConditions(now);
    await checkIf(now);
    admitted.use(await admit(now, now.resource, now.resource.info ? "modify" : "bind"));
  }
  const modified = modifiedOf(raw);
  const { info, created } = await files.write(path, body(), { ...commitCondition(request), modified });
  await renewFileLock(request, { ...info, path });
  return new Response(null, {
    status: created ? 201 : 204,
    headers: { ...info.etag && { ETag: info.etag }, ...modified && { "X-OC-Mtime": "accepted" } },
  });
}

/** Finder sends chunks, and announces their sum. Some proxies drop such a body, which would empty the file. */
async function* wholeBody(raw: Request): AsyncGenerator<Uint8Array> {
  let length = 0;
  for await (const piece of bodyOf(raw)) {
    length += piece.length;
    yield piece;
  }
  const expected = Number(raw.headers.get("X-Expected-Entity-Length"));
  if (length < expected) {
    throw new NineError("EINVAL", `${length} of ${expected} bytes arrived: does a proxy drop chunked bodies`);
  }
}

/** ownCloud's header, in seconds, which rclone and sync apps send. */
function modifiedOf(raw: Request): Date | undefined {
  const seconds = raw.headers.get("X-OC-Mtime") ?? "";
  return /^-?\d{1,11}(\.\d+)?$/.test(seconds) ? new Date(Number(seconds) * 1000) : undefined;
}
