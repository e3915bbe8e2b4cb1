/** LOCK and UNLOCK, RFC 4918 sections 9.10 and 9.11. */
import { posix } from "node:path";
import { NineError, realPath } from "../../../9p/mod.ts";
import type { FileInfo } from "../../client/files/mod.ts";
import { HttpError } from "../../http/mod.ts";
import { lockTokenOf } from "../if_header.ts";
import { activeLock, DavError, locked, xmlAnswer } from "../answers.ts";
import { grantedSeconds, type Lock } from "../lock_rules.ts";
import { checkLocks, checkWritable, submittedBy } from "../preconditions.ts";
import { type DavRequest, depthOf, xmlBody } from "../request.ts";
import { checkParent } from "../resource.ts";
import { dav, davChild, davDocument, formatXml, type XmlElement } from "../xml.ts";

const OWNER_LENGTH_MAX = 1024;

export async function lock(request: DavRequest): Promise<Response> {
  const { caller, files, locks, resource } = request;
  const { path } = resource;
  const seconds = grantedSeconds(request.raw.headers.get("Timeout"));
  const body = await xmlBody(request, "lockinfo");
  if (!body) return await refresh(request, seconds);
  const wanted = lockInfoOf(body);
  const deep = depthOf(request, 0, Infinity) === Infinity;
  await checkParent(resource, files);
  const lock: Lock = {
    ...wanted,
    token: `opaquelocktoken:${crypto.randomUUID()}`,
    path,
    realPath: await realPathOf(request),
    deep,
    user: caller.user,
    tokenId: caller.tokenId,
    expires: Date.now() + seconds * 1000,
  };
  // A reader must not be able to block writers.
  if (resource.info) await checkWritable(request);
  else checkLocks(request, path, "bind");
  await locks.add(lock, caller);
  try {
    const info = await files.find(path);
    // Section 7.3: a lock on a new name makes an empty file.
    if (!info) await files.write(path, new Uint8Array(), { ifNoneMatch: "*" });
    if ((!info || info.type === "file") && !await locks.lockFile(lock, files.tree)) {
      throw locked("no-conflicting-lock", path);
    }
    return lockAnswer(request, info ? 200 : 201, lock, { "Lock-Token": `<${lock.token}>` });
  } catch (thrown) {
    await locks.remove(lock);
    throw thrown;
  }
}

async function realPathOf({ files: { tree }, resource: { path, info } }: DavRequest): Promise<string> {
  if (info) return await realPath(tree.root, path);
  return posix.join(await realPath(tree.root, posix.dirname(path)), posix.basename(path));
}

function lockInfoOf(body: XmlElement): Pick<Lock, "exclusive" | "owner"> {
  const scope = ["exclusive", "shared"].find((name) => davChild(davChild(body, "lockscope"), name));
  if (!scope || !davChild(davChild(body, "locktype"), "write")) {
    throw new NineError("EINVAL", "A lockinfo needs the locktype write, and a lockscope exclusive or shared");
  }
  const element = davChild(body, "owner");
  const owner = element ? formatXml(element) : "";
  if (owner.length > OWNER_LENGTH_MAX) {
    throw new HttpError(
      400,
      "E2BIG",
      `An owner of ${owner.length} characters; the limit is ${OWNER_LENGTH_MAX}`,
    );
  }
  return { exclusive: scope === "exclusive", owner };
}

async function refresh(request: DavRequest, seconds: number): Promise<Response> {
  const { locks, resource: { path, info } } = request;
  const lock = locks.covering(path).find(submittedBy(request));
  if (!lock) throw noSuchLock(412, path);
  await checkHolder(request, lock);
  // A restart of the node has ended the 9P lock.
  await renewFileLock(request, info);
  return lockAnswer(request, 200, await locks.refresh(lock, seconds));
}

/** Puts the 9P lock of the request's own lock on a file. A failure leaves the WebDAV lock in force, and fails no save. */
export async function renewFileLock(request: DavRequest, info: FileInfo | undefined): Promise<void> {
  if (info?.type !== "file") return;
  const lock = request.locks.all().filter(({ path }) => path === info.path).find(submittedBy(request));
  if (lock) await request.locks.lockFile(lock, request.files.tree).catch(() => {});
}

export async function unlock(request: DavRequest): Promise<Response> {
  const { raw, locks, resource: { path } } = request;
  // Windows sometimes leaves out the angle brackets.
  const token = lockTokenOf(raw);
  if (!token) throw new NineError("EINVAL", "UNLOCK needs a Lock-Token header");
  const lock = locks.covering(path).find((lock) => lock.token === token);
  if (!lock) throw noSuchLock(409, path);
  await checkHolder(request, lock);
  await locks.remove(lock);
  return new Response(null, { status: 204 });
}

/** The user's other devices, and the node's owner, may end the lock of a client that has died. */
async function checkHolder(request: DavRequest, lock: Lock): Promise<void> {
  const { caller, files } = request;
  if (caller.tokenId === lock.tokenId || caller.isOwner) return;
  if (caller.user !== lock.user) {
    throw new NineError("EPERM", `Only ${lock.user} and the node's owner may release this lock`);
  }
  const { path } = lock;
  await checkWritable({ ...request, resource: { path, asked: path, info: await files.find(path) } });
}

function noSuchLock(status: 409 | 412, path: string): DavError {
  const message = `You have no lock with that token on ${path}: it may have timed out`;
  return new DavError({ name: "lock-token-matches-request-uri" }, status, "ENOLCK", message);
}

function lockAnswer(
  { base }: DavRequest,
  status: number,
  lock: Lock,
  headers?: Record<string, string>,
): Response {
  return xmlAnswer(status, davDocument("prop", dav("lockdiscovery", activeLock(base, lock))), headers);
}
