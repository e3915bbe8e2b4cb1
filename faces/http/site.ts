import { NineError } from "../../os/mod.ts";
import { TOKEN_TEXT } from "../access/mod.ts";
import { HttpError } from "./errors.ts";
import { rawPath } from "./paths.ts";

/** A listener as browsers see it. */
export interface Site {
  /** The host names that it answers to, in lower case, beside `localhost` and IP addresses. */
  readonly names: readonly string[];
  /** Browsers reach it by TLS: its own or a proxy's. */
  readonly isSecure: boolean;
  readonly port: number;
  /** The path below which a proxy shows it, or "". */
  readonly base: string;
  /** Assigns a connection to a token. An unassigned one is closed after a while. */
  assign(peer: Deno.NetAddr, tokenId: string): void;
}

const URL_LENGTH_MAX = 8192;
/** Nobody else's DNS can point these at this node. */
const FIXED_HOST = /^(localhost|\d{1,3}(\.\d{1,3}){3}|\[[0-9a-f:.]+\])$/;

/** Refuses a URL that is too long, has `..` or a token in it, or names another host (DNS rebinding). */
export function checkUrl(url: string, site: Site): void {
  if (url.length > URL_LENGTH_MAX) {
    throw new HttpError(
      414,
      "ENAMETOOLONG",
      `The URL has ${url.length} characters; the limit is ${URL_LENGTH_MAX}`,
    );
  }
  const name = hostOf(url).replace(/:\d+$/, "");
  if (!FIXED_HOST.test(name) && !site.names.includes(name)) {
    throw new HttpError(
      421,
      "EACCES",
      `This node does not answer to ${JSON.stringify(name)}: its owner can add name=HOST to the listener`,
    );
  }
  if (TOKEN_TEXT.test(url)) {
    throw new NineError(
      "EINVAL",
      'A token in a URL ends up in logs: revoke it, and send a new one as "Authorization: Bearer TOKEN"',
    );
  }
  if (/\/(\.|%2e){1,2}(\/|$)/i.test(rawPath(url))) {
    throw new NineError("EINVAL", 'A path cannot have "." or ".." in it');
  }
}

/** Refuses what a browser sends for a page of another origin, also one on another port of this host. */
export function checkOrigin({ headers, url }: Request, site: Site): void {
  const relation = headers.get("sec-fetch-site");
  const origin = headers.get("origin");
  const isRelated = relation === null || relation === "same-origin" || relation === "none";
  const isOwn = origin === null || origin === `${site.isSecure ? "https" : "http"}://${hostOf(url)}` ||
    // A proxy may have changed the Host header.
    site.isSecure && site.names.some((name) => origin === `https://${name}`) &&
      !site.names.includes(hostOf(url).replace(/:\d+$/, ""));
  if (!isRelated || !isOwn) {
    throw new NineError("EACCES", "Pages of other sites may not send requests to this node");
  }
}

function hostOf(url: string): string {
  return (url.split("/", 3)[2] ?? "").toLowerCase();
}
