/** Reads and writes the XML of WebDAV. A document has no DTD, so it has no entities beyond XML's own five. */
import { SaxesParser } from "saxes";
import { NineError, reasonOf } from "../../os/mod.ts";

export const DAV = "DAV:";
export const XML_NAMESPACE = "http://www.w3.org/XML/1998/namespace";
const XMLNS_NAMESPACE = "http://www.w3.org/2000/xmlns/";

export const XML_BYTES_MAX = 128 * 1024;
const DEPTH_MAX = 32;
const NODES_MAX = 2000;
/** An answer repeats the namespace with each name. Characters. */
const NAMESPACE_LENGTH_MAX = 256;

export interface XmlName {
  readonly uri: string;
  readonly prefix: string;
  readonly local: string;
}

export interface XmlElement extends XmlName {
  readonly attributes: readonly (XmlName & { readonly value: string })[];
  readonly children: (XmlElement | string)[];
}

/** The root element of a document in UTF-8 or UTF-16. EINVAL if it is malformed, has a DTD or exceeds a bound. */
export function parseXml(bytes: Uint8Array): XmlElement {
  const parser = new SaxesParser({ xmlns: true, defaultXMLVersion: "1.0", forceXMLVersion: true });
  const open: XmlElement[] = [];
  let root: XmlElement | undefined;
  let nodes = 0;
  const count = () => {
    if (++nodes > NODES_MAX) parser.fail(`more than ${NODES_MAX} elements and attributes`);
  };
  parser.on("doctype", () => parser.fail("a DOCTYPE is not allowed"));
  parser.on("attribute", count);
  parser.on("opentag", ({ uri, prefix, local, ns, attributes }) => {
    count();
    if (open.length === DEPTH_MAX) parser.fail(`more than ${DEPTH_MAX} levels`);
    if (Object.values(ns).some(({ length }) => length > NAMESPACE_LENGTH_MAX)) {
      parser.fail(`a namespace of more than ${NAMESPACE_LENGTH_MAX} characters`);
    }
    const plain = Object.values(attributes).filter(({ uri }) => uri !== XMLNS_NAMESPACE);
    const element = { uri, prefix, local, attributes: plain, children: [] };
    open.at(-1)?.children.push(element);
    open.push(element);
  });
  parser.on("closetag", () => root = open.pop());
  parser.on("text", (text) => open.at(-1)?.children.push(text));
  parser.on("cdata", (text) => open.at(-1)?.children.push(text));
  try {
    const encoding = bytes[0] === 0xff ? "utf-16le" : bytes[0] === 0xfe ? "utf-16be" : "utf-8";
    parser.write(new TextDecoder(encoding, { fatal: true }).decode(bytes).trimStart()).close();
  } catch (thrown) {
    throw new NineError("EINVAL", `The XML cannot be read: ${reasonOf(thrown).slice(0, 200)}`);
  }
  return root!;
}

export function elementsOf(parent: XmlElement | undefined): XmlElement[] {
  return parent?.children.filter((child) => typeof child !== "string") ?? [];
}

export function isDav(name: XmlName, local: string): boolean {
  return name.uri === DAV && name.local === local;
}

export function davChild(parent: XmlElement | undefined, local: string): XmlElement | undefined {
  return elementsOf(parent).find((child) => isDav(child, local));
}

export function textOf({ children }: XmlElement): string {
  return children.filter((child) => typeof child === "string").join("");
}

/** Clark's notation, `{DAV:}getetag`: equal names have equal keys, whatever their prefixes. */
export function keyOf({ uri, local }: XmlName): string {
  return `{${uri}}${local}`;
}

const DOCUMENT_PREFIXES = new Map([["", ""], ["D", DAV], ["xml", XML_NAMESPACE]]);

/** The element as part of a document in which `D` is `DAV:`. It declares the other prefixes that it uses. */
export function formatXml(element: XmlElement, outer = DOCUMENT_PREFIXES): string {
  const prefixes = new Map(outer);
  let start = qualified(element);
  for (const { prefix, uri } of [element, ...element.attributes.filter(({ prefix }) => prefix !== "")]) {
    if (prefixes.get(prefix) === uri) continue;
    prefixes.set(prefix, uri);
    start += ` xmlns${prefix && ":"}${prefix}=${quoted(uri)}`;
  }
  for (const attribute of element.attributes) start += ` ${qualified(attribute)}=${quoted(attribute.value)}`;
  const inner = element.children
    .map((child) => typeof child === "string" ? escapeXml(child) : formatXml(child, prefixes)).join("");
  return inner === "" ? `<${start}/>` : `<${start}>${inner}</${qualified(element)}>`;
}

/** An empty element of that name. */
export function formatName(name: XmlName): string {
  return formatXml({ ...name, attributes: [], children: [] });
}

/** An element of `DAV:` around XML. */
export function dav(local: string, ...inner: string[]): string {
  const xml = inner.join("");
  return xml === "" ? `<D:${local}/>` : `<D:${local}>${xml}</D:${local}>`;
}

export function documentStart(root: string): string {
  return `<?xml version="1.0" encoding="utf-8"?><D:${root} xmlns:D="DAV:">`;
}

/** A whole document. It has no blanks between elements, on which old Windows clients fail. */
export function davDocument(root: string, inner: string): string {
  return `${documentStart(root)}${inner}</D:${root}>`;
}

/** Text as XML. Characters that XML cannot hold become U+FFFD: one of them would spoil a whole listing. */
export function escapeXml(text: string): string {
  return text.replace(/[^\t\n\r -\ud7ff\ue000-\ufffd\u{10000}-\u{10ffff}]/gu, "\ufffd")
    .replace(/[&<>\r]/g, reference);
}

function quoted(value: string): string {
  return `"${escapeXml(value).replace(/["\t\n]/g, reference)}"`;
}

function reference(character: string): string {
  return `&#${character.charCodeAt(0)};`;
}

function qualified({ prefix, local }: XmlName): string {
  return prefix === "" ? local : `${prefix}:${local}`;
}
