/** The path below which a proxy shows the node, as `/files`. It is empty where the node is at the root. */
import { NineError } from "../../os/mod.ts";
import { rawPath } from "./paths.ts";

/** It goes into headers, XML and a Content-Security-Policy as it is. */
const BASE = /^(\/[\w~-][\w.~-]{0,63}){0,8}$/;
/** Below such a base, nobody could tell whether the proxy has removed it from a URL. */
const OWN_ROUTE = /^\/(api|app|dav|mcp|trust)(\/|$)/;

/** The base of a request: its listener's, or else the proxy's X-Forwarded-Prefix. */
export function baseOf({ headers }: Request, configured: string): string {
  const base = configured || (headers.get("x-forwarded-prefix") ?? "").replace(/\/$/, "");
  if (BASE.test(base) && !OWN_ROUTE.test(base)) return base;
  throw new NineError(
    "EINVAL",
    "X-Forwarded-Prefix must be a path such as /files, which does not begin with api, app, dav, mcp or trust",
  );
}

/** A URL or an absolute path without the base. Some proxies pass the base on, and some remove it. */
export function withoutBase(url: string, base: string): string {
  const path = rawPath(url);
  if (base === "" || !path.startsWith(`${base}/`)) return url;
  const [origin] = /^(?:https?:\/\/[^/]*)?/i.exec(url)!;
  return origin + url.slice(origin.length + base.length);
}
