import { join } from "node:path";
import type { Hono } from "hono";
import { Tokens } from "../access/mod.ts";
import { faceApp, type FaceEnv, type FaceNode, HttpError, sendFile } from "../http/mod.ts";
import { allowBut, DavError, errorAnswer } from "./answers.ts";
import { Checksums } from "./checksums.ts";
import { COMPUTE_MS_MAX, withLength } from "./computed.ts";
import { parseIf } from "./if_header.ts";
import { Locks } from "./locks.ts";
import { lock, unlock } from "./methods/lock.ts";
import { copyOrMove, mkcol, remove } from "./methods/names.ts";
import { propfind } from "./methods/propfind.ts";
import { proppatch } from "./methods/proppatch.ts";
import { put } from "./methods/put.ts";
import { checkHttpConditions, checkIf } from "./preconditions.ts";
import type { DavRequest } from "./request.ts";
import { resourceAt } from "./resource.ts";
import { FailedUploads } from "./failed_uploads.ts";

const METHODS = new Map<string, (request: DavRequest) => Promise<Response>>([
  ["GET", get],
  ["HEAD", get],
  ["PUT", put],
  ["DELETE", remove],
  ["MKCOL", mkcol],
  ["COPY", copyOrMove],
  ["MOVE", copyOrMove],
  ["PROPFIND", propfind],
  ["PROPPATCH", proppatch],
  ["LOCK", lock],
  ["UNLOCK", unlock],
]);
const { Allow } = allowBut();

/** The face at /dav. */
export function webdav(node: FaceNode): Hono<FaceEnv> {
  const locks = new Locks(join(node.folder, "locks"), new Tokens(node.folder), node.enforceLock);
  node.brokenLocks.subscribe((token) => void locks.remove({ token }));
  const checksums = new Checksums(join(node.folder, "checksums.sqlite"));
  const failedUploads = new FailedUploads();
  const app = faceApp();
  // Office opens a document read-only without MS-Author-Via.
  app.options("*", () => new Response(null, { headers: { Allow, DAV: "1, 2, 3", "MS-Author-Via": "DAV" } }));
  app.all(
    "*",
    (c) =>
      answer({ ...c.env, raw: c.req.raw, locks, checksums }, failedUploads).catch((thrown) => {
        if (thrown instanceof DavError) return errorAnswer(thrown, c.env.base);
        throw thrown;
      }),
  );
  return app;
}

async function answer(
  given: Omit<DavRequest, "files" | "ifLists" | "resource">,
  failedUploads: FailedUploads,
): Promise<Response> {
  const { raw, caller } = given;
  const method = METHODS.get(raw.method);
  if (!method) throw new HttpError(405, "EOPNOTSUPP", `WebDAV has the methods ${Allow}`, { Allow });
  const { files } = caller;
  const ifLists = parseIf(raw.headers.get("If") ?? "");
  const request = { ...given, files, ifLists, resource: await resourceAt(raw.url, raw, files) };
  // Joplin sends a made-up If-None-Match with PROPFIND, to get past the cache of iOS.
  if (method !== get && method !== propfind) checkHttpConditions(request);
  await checkIf(request);
  return await failedUploads.answer(request, method);
}

async function get({ raw, files, resource: { path, info } }: DavRequest): Promise<Response> {
  // Office asks with HEAD whether a folder exists.
  if (info?.type === "directory") {
    return new Response("This is a WebDAV folder: open it in a file manager.\n");
  }
  // Finder needs a Content-Length.
  if (info) await withLength(files, info, performance.now() + COMPUTE_MS_MAX, "download");
  return await sendFile(raw, files, path);
}
