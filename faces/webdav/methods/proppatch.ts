/** PROPPATCH, RFC 4918 section 9.2: all instructions are carried out in their order, or none. */
import type { FileInfo } from "../../client/files/mod.ts";
import { Errno, errnoOf, NineError } from "../../../os/mod.ts";
import { href, type PropertyStatus, propstat, xmlAnswer } from "../answers.ts";
import { CHECKSUMS_KEY } from "../checksums.ts";
import { updateProperties } from "../dead_properties.ts";
import { APACHE, LIVE, WIN32 } from "../live_properties.ts";
import { checkLocks, checkWritable, submittedBy } from "../preconditions.ts";
import { type DavRequest, xmlBody } from "../request.ts";
import { existing } from "../resource.ts";
import {
  dav,
  davChild,
  davDocument,
  elementsOf,
  formatName,
  isDav,
  keyOf,
  textOf,
  XML_NAMESPACE,
  type XmlElement,
} from "../xml.ts";

interface Attributes {
  mode?: number;
  modified?: Date;
}

type Effect =
  | { readonly kind: "set" | "remove" }
  | { readonly kind: "attribute"; readonly attributes: Attributes }
  | { readonly kind: "refused"; readonly status: PropertyStatus };
type Instruction = Effect & { readonly property: XmlElement };

export async function proppatch(request: DavRequest): Promise<Response> {
  const body = await xmlBody(request, "propertyupdate");
  const info = existing(request.resource);
  const instructions = body ? instructionsOf(body, info) : [];
  if (instructions.length === 0) throw new NineError("EINVAL", "The body sets and removes no property");
  await checkWritable(request);

  // Office sets the Win32 properties without the token of its own lock.
  const isWin32 = instructions.every(({ property }) => property.uri === WIN32);
  const isSubmitted = submittedBy(request);
  checkLocks(
    request,
    info.path,
    "modify",
    (lock) => isSubmitted(lock) || isWin32 && lock.tokenId === request.caller.tokenId,
  );

  const rest = instructions.some(({ kind }) => kind === "refused")
    ? 424
    : await apply(request, info, instructions, isWin32);
  const byStatus = Map.groupBy(instructions, (one) => one.kind === "refused" ? one.status : rest);
  const results = [...byStatus].map(([status, group]) =>
    propstat(status, [...new Set(group.map(({ property }) => formatName(property)))])
  );
  const where = href(request.base, request.resource.asked, info.type === "directory");
  return xmlAnswer(207, davDocument("multistatus", dav("response", where, ...results)));
}

function instructionsOf(body: XmlElement, info: FileInfo): Instruction[] {
  return elementsOf(body).flatMap((verb) => {
    const kind = (["set", "remove"] as const).find((kind) => isDav(verb, kind));
    const prop = davChild(verb, "prop");
    if (!kind || !prop) return [];
    return elementsOf(prop).map((property) => ({
      property: withLanguage(property, [prop, verb, body]),
      ...effectOf(kind, property, info),
    }));
  });
}

function effectOf(kind: "set" | "remove", property: XmlElement, { mode, type }: FileInfo): Effect {
  const key = keyOf(property);
  const text = textOf(property).trim();
  // rclone sends it along with a new time. The node computes its own.
  if (key === CHECKSUMS_KEY) return { kind: "attribute", attributes: {} };
  // The second is ownCloud's, in seconds.
  if (kind === "set" && (key === `{${WIN32}}Win32LastModifiedTime` || key === "{DAV:}lastmodified")) {
    const modified = new Date(/^-?\d+$/.test(text) ? Number(text) * 1000 : text);
    return isNaN(+modified)
      ? { kind: "refused", status: 409 }
      : { kind: "attribute", attributes: { modified } };
  }
  if (kind === "set" && key === `{${APACHE}}executable` && type === "file") {
    if (text !== "T" && text !== "F") return { kind: "refused", status: 409 };
    return {
      kind: "attribute",
      attributes: { mode: text === "T" ? mode | (mode & 0o444) >> 2 : mode & ~0o111 },
    };
  }
  return LIVE.get(key)?.isDefault === false ? { kind: "refused", status: 403 } : { kind };
}

/** Section 4.3: a value keeps the `xml:lang` that is in scope. `outer` starts with the nearest element. */
function withLanguage(property: XmlElement, outer: readonly XmlElement[]): XmlElement {
  const language = [property, ...outer].flatMap(({ attributes }) => attributes)
    .find(({ uri, local }) => uri === XML_NAMESPACE && local === "lang");
  return language ? { ...property, attributes: [...new Set([language, ...property.attributes])] } : property;
}

async function apply(
  { files }: DavRequest,
  info: FileInfo,
  instructions: readonly Instruction[],
  isWin32: boolean,
): Promise<PropertyStatus> {
  const attributes: Attributes = {};
  for (const one of instructions) if (one.kind === "attribute") Object.assign(attributes, one.attributes);
  let isChanged = false;
  try {
    if (Object.keys(attributes).length > 0) {
      await files.change(info.path, attributes);
      isChanged = true;
    }
    await updateProperties(files.tree, info.path, (all) => {
      for (const { kind, property } of instructions) {
        if (kind === "set") all.set(keyOf(property), property);
        if (kind === "remove") all.delete(keyOf(property));
      }
    });
    return 200;
  } catch (thrown) {
    const status = REFUSALS.get(errnoOf(thrown));
    // Explorer fails a whole copy if these are refused, as they are where files have no extended attributes.
    if (status && isWin32) return 200;
    if (isChanged) await files.change(info.path, { mode: info.mode, modified: new Date(info.modified) });
    if (status) return status;
    throw thrown;
  }
}

const REFUSALS = new Map<number, PropertyStatus>([
  [Errno.EACCES, 403],
  [Errno.EPERM, 403],
  [Errno.EOPNOTSUPP, 403],
  [Errno.ENOSPC, 507],
  [Errno.E2BIG, 507],
  [Errno.EDQUOT, 507],
]);
