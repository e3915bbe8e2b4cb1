/** Properties that come from a file's attributes: RFC 4918 section 15, RFC 4331, and those of Windows and davfs2. */
import type { StatFs } from "../../9p/mod.ts";
import type { FileInfo } from "../client/files/mod.ts";
import { mediaType } from "../http/mod.ts";
import { activeLock, lockKind } from "./answers.ts";
import type { Lock } from "./lock_rules.ts";
import { DAV, dav, escapeXml, keyOf, type XmlName } from "./xml.ts";
import type { MeasuredInfo } from "./computed.ts";

export const WIN32 = "urn:schemas-microsoft-com:";
export const APACHE = "http://apache.org/dav/props/";
const WIN32_HIDDEN = 0x02;
const WIN32_DIRECTORY = 0x10;
const WIN32_ARCHIVE = 0x20;

export interface Facts {
  readonly base: string;
  readonly info: FileInfo;
  readonly locks: readonly Lock[];
  readonly space: StatFs | undefined;
}

export interface LiveProperty extends XmlName {
  /** The contents as XML; undefined if this resource does not have the property. */
  value(facts: Facts): string | undefined;
  /** Whether clients may store a value of their own in its place. */
  readonly isDefault: boolean;
}

const SUPPORTED_LOCKS = dav("lockentry", lockKind(true)) + dav("lockentry", lockKind(false));

/** By `keyOf`. */
export const LIVE: ReadonlyMap<string, LiveProperty> = new Map([
  live(DAV, "resourcetype", ({ info }) => info.type === "directory" ? dav("collection") : ""),
  live(
    DAV,
    "getcontentlength",
    ofFile(({ size, isLengthUnknown }) => isLengthUnknown ? undefined : String(size)),
  ),
  live(DAV, "getcontenttype", ofFile(({ name }) => mediaType(name))),
  // Sync programs skip a folder whose ETag is the same, and a folder's version does not follow the files in it.
  live(DAV, "getetag", ofFile(({ etag }) => etag)),
  live(DAV, "getlastmodified", ({ info }) => new Date(info.modified).toUTCString()),
  live(DAV, "creationdate", ({ info }) => (info.created ?? info.modified).replace(/\.\d+/, "")),
  live(DAV, "displayname", ({ info }) => escapeXml(info.name), true),
  live(DAV, "supportedlock", () => SUPPORTED_LOCKS),
  live(DAV, "lockdiscovery", ({ base, locks }) => locks.map((lock) => activeLock(base, lock)).join("")),
  live(DAV, "quota-available-bytes", ofSpace(({ bavail }) => bavail)),
  live(DAV, "quota-used-bytes", ofSpace(({ blocks, bfree }) => blocks - bfree)),
  live(APACHE, "executable", ofFile(({ mode }) => mode & 0o100 ? "T" : "F")),
  live(WIN32, "Win32LastModifiedTime", ({ info }) => new Date(info.modified).toUTCString()),
  live(WIN32, "Win32FileAttributes", win32Attributes, true),
].map((property) => [keyOf(property), property]));

export function formatLive({ uri, local }: LiveProperty, xml: string): string {
  return uri === DAV ? dav(local, xml) : `<Z:${local} xmlns:Z="${uri}">${xml}</Z:${local}>`;
}

function live(uri: string, local: string, value: LiveProperty["value"], isDefault = false): LiveProperty {
  return { uri, prefix: uri === DAV ? "D" : "Z", local, value, isDefault };
}

function ofFile(value: (info: MeasuredInfo) => string | undefined): LiveProperty["value"] {
  return ({ info }) => info.type === "directory" ? undefined : value(info);
}

/** A folder without a disk has no quota. Told of 0 free bytes, a file manager would refuse to copy. */
function ofSpace(blocks: (space: StatFs) => number): LiveProperty["value"] {
  return ({ space }) => space?.blocks ? String(blocks(space) * space.bsize) : undefined;
}

/** Explorer hides Finder's `._` files and `.DS_Store` only if it is told to. */
function win32Attributes({ info }: Facts): string {
  const kind = info.type === "directory" ? WIN32_DIRECTORY : WIN32_ARCHIVE;
  return (kind | (info.name.startsWith(".") ? WIN32_HIDDEN : 0)).toString(16).padStart(8, "0");
}
