/** The methods that make and remove names: MKCOL, DELETE, COPY and MOVE, RFC 4918 sections 9.3 to 9.9. */
import { bodyOf, HttpError, withoutBase } from "../../http/mod.ts";
import { Errno, errnoOf, isWithin, NineError } from "../../../os/mod.ts";
import { allowBut, PREFIX } from "../answers.ts";
import { admit, commitCondition } from "../preconditions.ts";
import { type DavRequest, depthOf } from "../request.ts";
import { checkParent, existing, type Resource, resourceAt } from "../resource.ts";
import { renewFileLock } from "./lock.ts";
import { isSameTag } from "../../client/files/mod.ts";
import { checkKeepsSync } from "../../client/places/mod.ts";
import { members } from "./propfind.ts";

/** The client or the HTTP parser may have cut `folder/#name` short, which leaves no trace in the request. */
const FOLDER_DELETED =
  "A whole folder was deleted. If a name with # was meant, write %23. In a volume, lux9 restore brings the folder back";
const SYNC_REMEDY = "Use the web UI, which asks first, or end the sync with lux9 folder rm";

export async function mkcol(request: DavRequest): Promise<Response> {
  const { raw, files, resource } = request;
  for await (const piece of bodyOf(raw)) {
    if (piece.length > 0) throw new HttpError(415, "EINVAL", "MKCOL takes no body");
  }
  if (resource.info) throw exists(405, resource);
  await checkParent(resource, files);
  using _ = await admit(request, resource, "bind");
  await files.mkdir(resource.path).catch((thrown) => {
    throw errnoOf(thrown) === Errno.EEXIST ? exists(405, resource) : thrown;
  });
  return new Response(null, { status: 201 });
}

export async function remove(request: DavRequest): Promise<Response> {
  const { files, resource } = request;
  const isFolder = existing(resource).type === "directory";
  if (isFolder) depthOf(request, Infinity);
  using _ = await admit(request, resource, "bind");
  if (isFolder) await checkKeepsSync(files.tree, resource.path, "Deleting", SYNC_REMEDY);
  if (isFolder) await checkNotSeeminglyEmpty(request);
  await files.remove(resource.path, { recursive: true, ...commitCondition(request) });
  await endLocks(request, (path) => isWithin(path, resource.path));
  return new Response(null, { status: 204, headers: isFolder ? { "lux9-warning": FOLDER_DELETED } : {} });
}

/** WebDAV has no rmdir, so rclone and macOS delete a folder whose listing is empty. But listings leave out some symlinks and special files. */
async function checkNotSeeminglyEmpty({ files, resource: { path } }: DavRequest): Promise<void> {
  for await (const _ of members(files, path)) return;
  for await (const hidden of files.entries(path)) {
    throw new NineError(
      "EPERM",
      `${path} is not empty, as WebDAV does not list ${hidden.path}: delete that with lux9 rm first`,
    );
  }
}

export async function copyOrMove(request: DavRequest): Promise<Response> {
  const { raw, files, resource: source } = request;
  const isMove = raw.method === "MOVE";
  const shallow = existing(source).type === "directory" &&
    depthOf(request, Infinity, ...isMove ? [] : [0]) === 0;
  const overwrite = overwriteOf(raw);
  const target = await destinationOf(request);
  // A link looks like a copy of its file. Moved onto that file, it would destroy it.
  const isSame = target.info?.etag !== undefined && isSameTag(target.info.etag, source.info?.etag);
  if (isSame || isWithin(source.path, target.path) || isWithin(target.path, source.path)) {
    throw new HttpError(
      403,
      "EINVAL",
      `${source.path} and ${target.path} are the same, or one holds the other`,
    );
  }
  await checkParent(target, files);
  using _source = isMove ? await admit(request, source, "bind") : undefined;
  using _target = await admit(request, target, target.info ? "replace" : "bind");
  if (isMove) await checkKeepsSync(files.tree, source.path, "Moving", SYNC_REMEDY);
  if (overwrite && target.info) await checkKeepsSync(files.tree, target.path, "Replacing", SYNC_REMEDY);
  const done = isMove
    ? files.move(source.path, target.path, { overwrite })
    : files.copy(source.path, target.path, { overwrite, shallow });
  const { info, created } = await done.catch((thrown) => {
    throw errnoOf(thrown) === Errno.EEXIST && !overwrite ? exists(412, target) : thrown;
  });
  // Locks do not move. The target's lock stays: editors save by moving a new file onto the locked one.
  await endLocks(
    request,
    (path) => isMove && isWithin(path, source.path) || path.startsWith(`${target.path}/`),
  );
  await renewFileLock(request, info);
  return new Response(null, { status: created ? 201 : 204 });
}

/** Section 10.6: no header means T. */
function overwriteOf(raw: Request): boolean {
  const header = raw.headers.get("Overwrite")?.toUpperCase() ?? "T";
  if (header !== "T" && header !== "F") throw new NineError("EINVAL", "Overwrite must be T or F");
  return header === "T";
}

function destinationOf({ raw, base, files }: DavRequest): Promise<Resource> {
  // Headers arrive as Latin-1, and some clients do not encode their UTF-8.
  const header = raw.headers.get("Destination")?.replace(
    /[\x80-\xff]/g,
    (byte) => `%${byte.charCodeAt(0).toString(16)}`,
  );
  const url = header && URL.parse(header, raw.url);
  if (!url) throw new NineError("EINVAL", `${raw.method} needs a URL in the header Destination`);
  // Scheme and port differ behind a proxy.
  const { hostname } = new URL(raw.url);
  if (url.hostname !== hostname || !isWithin(withoutBase(url.pathname, base), PREFIX)) {
    throw new HttpError(
      502,
      "EXDEV",
      `The Destination must be below ${base}${PREFIX} on ${hostname}; a proxy must pass Host on`,
    );
  }
  return resourceAt(withoutBase(header, base), raw, files);
}

function exists(status: 405 | 412, { path, info }: Resource): HttpError {
  const allow = allowBut("MKCOL", ...info?.type === "directory" ? ["PUT"] : []);
  return new HttpError(status, "EEXIST", `${path} exists already`, status === 405 ? allow : {});
}

async function endLocks({ locks }: DavRequest, isGone: (path: string) => boolean): Promise<void> {
  await Promise.all(locks.all().filter(({ path }) => isGone(path)).map((lock) => locks.remove(lock)));
}
