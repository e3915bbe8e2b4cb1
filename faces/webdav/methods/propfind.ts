/** PROPFIND, RFC 4918 section 9.1. */
import { posix } from "node:path";
import type { FileInfo, Files } from "../../client/files/mod.ts";
import { Errno, errnoOf, NineError } from "../../../os/mod.ts";
import { DavError, href, propstat, xmlAnswer } from "../answers.ts";
import { CHECKSUMS_KEY, OWNCLOUD } from "../checksums.ts";
import { COMPUTE_MS_MAX, withLength } from "../computed.ts";
import { readProperties } from "../dead_properties.ts";
import { formatLive, LIVE } from "../live_properties.ts";
import type { Lock } from "../lock_rules.ts";
import { visibleLocks } from "../preconditions.ts";
import { type DavRequest, depthOf, xmlBody } from "../request.ts";
import { existing } from "../resource.ts";
import {
  dav,
  davChild,
  documentStart,
  elementsOf,
  formatName,
  formatXml,
  keyOf,
  type XmlElement,
  type XmlName,
} from "../xml.ts";
import { isRclone } from "../is_rclone.ts";

/** Resources that are described at a time. */
const BATCH = 64;
const NAMES_MAX = 256;
/** Bounds of `Depth: infinity`: a tree can hold all snapshots and other nodes. */
const DEEP_ENTRIES_MAX = 10_000;
const DEEP_MS_MAX = 10_000;
/** The properties that are known only once a computed file has been made. A query for others waits for no translator. */
const OF_CONTENTS = new Set(["getcontentlength", "getetag", "getlastmodified", "checksums"]);

interface Query {
  readonly kind: "prop" | "allprop" | "propname";
  /** Those of `prop` or `include`. */
  readonly names: readonly XmlName[];
}

export async function propfind(request: DavRequest): Promise<Response> {
  const depth = depthOf(request, 0, 1, Infinity);
  const query = queryOf(await xmlBody(request, "propfind"));
  const top = existing(request.resource);
  const below = depth === 0 || top.type !== "directory"
    ? []
    : depth === 1
    ? members(request.files, top.path)
    : await descendants(request.files, top.path);
  const parts = multistatus(request, query, top, below);
  // The first part is made before the status is sent: a folder that cannot be read must not look empty.
  const first = await parts.next();
  if (first.done) return xmlAnswer(207, first.value);
  const utf8 = new TextEncoder();
  return xmlAnswer(
    207,
    new ReadableStream({
      start: (stream) => stream.enqueue(utf8.encode(first.value)),
      async pull(stream) {
        const { done, value } = await parts.next();
        stream.enqueue(utf8.encode(value));
        if (done) stream.close();
      },
      cancel: async () => void await parts.return(""),
    }),
  );
}

function queryOf(body: XmlElement | undefined): Query {
  if (!body) return { kind: "allprop", names: [] };
  const kinds = (["prop", "allprop", "propname"] as const).filter((kind) => davChild(body, kind));
  const names = elementsOf(davChild(body, "prop") ?? davChild(body, "include"));
  if (kinds.length === 1 && names.length <= NAMES_MAX) return { kind: kinds[0], names };
  throw new NineError("EINVAL", `A propfind has allprop, propname, or prop with up to ${NAMES_MAX} names`);
}

/**
 * Files, links to files, and folders. A preview of a fifo would wait for ever. A link to a folder would look like a folder:
 * a client would copy a cycle without end, and empty the target to delete the link.
 */
export async function* members(files: Files, folder: string): AsyncGenerator<FileInfo> {
  for await (const entry of files.entries(folder)) {
    if (entry.type === "file" || entry.type === "directory") yield entry;
    if (entry.type !== "symlink") continue;
    const target = await files.find(entry.path).catch(() => undefined);
    if (target?.type === "file" && target.etag) yield target;
  }
}

async function descendants(files: Files, top: string): Promise<FileInfo[]> {
  const deadline = performance.now() + DEEP_MS_MAX;
  const found: FileInfo[] = [];
  const folders = [top];
  for (const folder of folders) {
    try {
      for await (const entry of members(files, folder)) {
        if (entry.type === "directory") folders.push(entry.path);
        if (found.push(entry) > DEEP_ENTRIES_MAX || performance.now() > deadline) {
          throw finiteDepth(`${top} has more than ${DEEP_ENTRIES_MAX} entries, or is too slow to list`);
        }
      }
    } catch (thrown) {
      throw errnoOf(thrown) === Errno.EACCES ? finiteDepth(`${folder} may not be listed`) : thrown;
    }
  }
  return found;
}

function finiteDepth(reason: string): DavError {
  return new DavError({ name: "propfind-finite-depth" }, 403, "E2BIG", `${reason}: use Depth: 1`);
}

/** The answer in parts; it returns the last one. */
async function* multistatus(
  request: DavRequest,
  query: Query,
  top: FileInfo,
  below: AsyncIterable<FileInfo> | FileInfo[],
): AsyncGenerator<string, string> {
  const locks = request.locks.all();
  const deadline = performance.now() + COMPUTE_MS_MAX;
  const needsContents = query.kind === "allprop" || query.names.some(({ local }) => OF_CONTENTS.has(local));
  const measured = (info: FileInfo) =>
    withLength(request.files, info, deadline, "listing").catch(() => ({ ...info, isLengthUnknown: true }));
  const entry = async (info: FileInfo) =>
    describe(request, query, needsContents ? await measured(info) : info, locks);
  const batch = [top];
  let start = documentStart("multistatus");
  const flush = async () => (await Promise.all(batch.splice(0).map(entry))).join("");
  for await (const info of below) {
    if (batch.push(info) < BATCH) continue;
    yield start + await flush();
    start = "";
  }
  return `${start}${await flush()}</D:multistatus>`;
}

async function describe(
  request: DavRequest,
  { kind, names }: Query,
  info: FileInfo,
  locks: readonly Lock[],
): Promise<string> {
  const { base, caller, files: { tree }, resource } = request;
  const isFolder = info.type === "directory";
  const needsDead = kind !== "prop" ||
    names.some((name) => LIVE.get(keyOf(name))?.isDefault ?? keyOf(name) !== CHECKSUMS_KEY);
  const needsSpace = isFolder && names.some(({ local }) => local.startsWith("quota-"));
  // A file that is unreadable, or gone meanwhile, must not spoil the listing.
  const dead = needsDead ? await readProperties(tree, info.path).catch(() => undefined) : undefined;
  const space = needsSpace ? await tree.statfs(info.path).catch(() => undefined) : undefined;
  const facts = { base, info, space, locks: visibleLocks(caller, locks, info.path) };

  const asked = new Map(names.map((name) => [keyOf(name), name]));
  const found: string[] = [];
  const missing: string[] = [];
  for (const [key, name] of kind === "prop" ? asked : new Map([...asked, ...LIVE, ...dead ?? []])) {
    const live = LIVE.get(key);
    const stored = !live || live.isDefault ? dead?.get(key) : undefined;
    const value = live?.value(facts);
    const xml = key === CHECKSUMS_KEY
      ? asked.has(key) && await checksumsOf(request, info)
      : stored
      ? formatXml(stored)
      : live && value !== undefined && formatLive(live, value);
    if (xml) found.push(kind === "propname" ? formatName(name) : xml);
    else if (asked.has(key)) missing.push(formatName(name));
  }
  return dav(
    "response",
    href(
      base,
      posix.join(resource.asked, info.path.slice(resource.path.length)),
      isFolder,
      isRclone(request.raw),
    ),
    found.length > 0 || missing.length === 0 ? propstat(200, found) : "",
    missing.length > 0 ? propstat(404, missing) : "",
  );
}

/** They cost a read of the file, so `allprop` leaves them out. */
async function checksumsOf(
  { raw, files, checksums }: DavRequest,
  info: FileInfo,
): Promise<string | undefined> {
  if (info.type !== "file" || !info.etag) return undefined;
  const text = await checksums.of(files, info.path, raw.signal).catch(() => undefined);
  return text && `<Z:checksums xmlns:Z="${OWNCLOUD}"><Z:checksum>${text}</Z:checksum></Z:checksums>`;
}
