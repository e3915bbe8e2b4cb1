/** The XML answers of RFC 4918, sections 13, 14 and 16. */
import { HttpError, literalUrlPath, urlPath } from "../http/mod.ts";
import type { Lock } from "./lock_rules.ts";
import { dav, davDocument, escapeXml } from "./xml.ts";

export const PREFIX = "/dav";

const PHRASES = {
  200: "OK",
  403: "Forbidden",
  404: "Not Found",
  409: "Conflict",
  424: "Failed Dependency",
  507: "Insufficient Storage",
} as const;
export type PropertyStatus = keyof typeof PHRASES;

const METHOD_NAMES = [
  "OPTIONS",
  "GET",
  "HEAD",
  "PUT",
  "DELETE",
  "MKCOL",
  "COPY",
  "MOVE",
  "PROPFIND",
  "PROPPATCH",
  "LOCK",
  "UNLOCK",
];

/** The header that a 405 must have (RFC 9110, 15.5.6). */
export function allowBut(...refused: string[]): Record<string, string> {
  return { Allow: METHOD_NAMES.filter((name) => !refused.includes(name)).join(", ") };
}

/** An error that the RFC has a name for. `condition` is that element's name, and `path` the resource that it names. */
export class DavError extends HttpError {
  constructor(
    readonly condition: { readonly name: string; readonly path?: string },
    ...error: ConstructorParameters<typeof HttpError>
  ) {
    super(...error);
  }
}

export function locked(condition: "lock-token-submitted" | "no-conflicting-lock", path: string): DavError {
  const message = `${path} is locked: close it in the other program, or wait for the lock to time out`;
  return new DavError({ name: condition, path }, 423, "EBUSY", message);
}

export function errorAnswer(
  { status, condition: { name, path }, message }: DavError,
  base: string,
): Response {
  const condition = path === undefined ? dav(name) : dav(name, href(base, path));
  return xmlAnswer(status, davDocument("error", condition + dav("responsedescription", escapeXml(message))));
}

export function xmlAnswer(status: number, body: BodyInit, headers?: Record<string, string>): Response {
  return new Response(body, {
    status,
    headers: { "Content-Type": "application/xml; charset=utf-8", ...headers },
  });
}

export function href(base: string, path: string, isFolder = false, isLiteral = false): string {
  const encoded = isLiteral ? literalUrlPath(path) : urlPath(path);
  return dav("href", escapeXml(base + PREFIX + encoded), isFolder && path !== "/" ? "/" : "");
}

export function propstat(status: PropertyStatus, properties: readonly string[]): string {
  return dav("propstat", dav("prop", ...properties), dav("status", `HTTP/1.1 ${status} ${PHRASES[status]}`));
}

export function activeLock(base: string, lock: Lock): string {
  return dav(
    "activelock",
    lockKind(lock.exclusive),
    dav("depth", lock.deep ? "infinity" : "0"),
    lock.owner,
    dav("timeout", `Second-${Math.max(0, Math.ceil((lock.expires - Date.now()) / 1000))}`),
    dav("locktoken", dav("href", lock.token)),
    dav("lockroot", href(base, lock.path)),
  );
}

export function lockKind(exclusive: boolean): string {
  return dav("lockscope", dav(exclusive ? "exclusive" : "shared")) + dav("locktype", dav("write"));
}
