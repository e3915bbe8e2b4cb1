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
  /** Its connections come from a proxy, and not from browsers. */
  readonly isBehindProxy: boolean;
  readonly port: number;
  /** The port at which a proxy shows it, if the listener names one. */
  readonly proxyPort?: number;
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
      `This node does not answer to ${JSON.stringify(name)}: its owner can add name=HOST to the listener${
        site.isSecure ? "" : ", and behind-proxy if a proxy serves HTTPS for it"
      }`,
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
  const refusal = "Pages of other sites may not send requests to this node";
  if (!isRelated) throw new NineError("EACCES", refusal);
  if (origin === null) return;
  const own = publicHosts(url, site).map((host) => `${site.isSecure ? "https" : "http"}://${host}`);
  if (own.includes(origin)) return;
  const page = URL.parse(origin);
  if (!page) throw new NineError("EACCES", refusal);
  const remedy = page.protocol === "https:"
    ? `the node's listener needs the options behind-proxy,name=${page.host}`
    : "it must serve HTTPS, and the node's listener needs the options behind-proxy,name=HOST";
  throw new NineError(
    "EACCES",
    `${refusal}: the page is at ${page.origin}, and the node at ${
      own[0]
    }. If the page's address is your proxy, ${remedy}`,
  );
}

/**
 * The hosts, with their ports, at which a browser may have sent a request. A proxy may have removed the port from the Host
 * header, or replaced the header. Only the listener's options make up for that, and no other header.
 */
export function publicHosts(url: string, { isSecure, names, proxyPort }: Site): string[] {
  const host = hostOf(url);
  if (!isSecure) return [host];
  const withPort = (name: string) => proxyPort === undefined ? name : `${name}:${proxyPort}`;
  const replaced = names.includes(host.replace(/:\d+$/, "")) ? [] : names.map(withPort);
  return [...replaced, names.includes(host) ? withPort(host) : host].map((one) => one.replace(/:443$/, ""));
}

function hostOf(url: string): string {
  return (url.split("/", 3)[2] ?? "").toLowerCase();
}
