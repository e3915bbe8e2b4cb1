import { NineError } from "../../os/mod.ts";
import type { Files } from "../client/files/mod.ts";
import { type Caller, readBody } from "../http/mod.ts";
import type { Checksums } from "./checksums.ts";
import type { IfList } from "./if_header.ts";
import type { Locks } from "./locks.ts";
import type { Resource } from "./resource.ts";
import { isDav, parseXml, XML_BYTES_MAX, type XmlElement } from "./xml.ts";

/** The argument of a method's handler. */
export interface DavRequest {
  readonly raw: Request;
  readonly caller: Caller;
  /** The path below which a proxy shows the node, or "". */
  readonly base: string;
  readonly files: Files;
  readonly checksums: Checksums;
  readonly locks: Locks;
  readonly resource: Resource;
  readonly ifLists: readonly IfList[];
}

/** The `Depth` header, which is `infinity` by default. 400 for one that the method does not allow. */
export function depthOf({ raw }: DavRequest, ...allowed: number[]): number {
  const header = raw.headers.get("Depth")?.toLowerCase() ?? "infinity";
  const words = allowed.map((depth) => String(depth).toLowerCase());
  if (words.includes(header)) return allowed[words.indexOf(header)];
  throw new NineError("EINVAL", `${raw.method} takes a Depth of ${words.join(" or ")} here`);
}

/** The body's root element, whatever its Content-Type says; undefined for an empty body. */
export async function xmlBody({ raw }: DavRequest, root: string): Promise<XmlElement | undefined> {
  const bytes = await readBody(raw, XML_BYTES_MAX);
  if (bytes.length === 0) return undefined;
  const element = parseXml(bytes);
  if (isDav(element, root)) return element;
  throw new NineError("EINVAL", `The body of ${raw.method} must be a ${root} in the namespace DAV:`);
}
