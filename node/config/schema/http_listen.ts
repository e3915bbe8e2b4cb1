import { NineError } from "../../../os/mod.ts";
import { LOOPBACK } from "./listen.ts";

interface Endpoint {
  readonly hostname: string;
  readonly port: number;
}

/** Who encrypts for an HTTP listener. */
export type HttpTls =
  | { readonly by: "nobody" | "proxy" }
  | { readonly by: "mesh" }
  | { readonly by: "files"; readonly cert: string; readonly key: string }
  | {
    readonly by: "acme";
    readonly directory: string;
    readonly email?: string;
    readonly challenge: Endpoint;
  };

export interface HttpListen extends Endpoint {
  /** The names and addresses by which clients reach it. */
  readonly names: readonly string[];
  readonly tls: HttpTls;
  /** The port at which a proxy shows it, from `name=HOST:PORT`. */
  readonly proxyPort?: number;
  /** The path below which a proxy shows it, as `/files`. */
  readonly path?: string;
}

const OPTION = /^(?:(name|path|cert|key|acme|email|challenge)=(.+)|behind-proxy|mesh-ca)$/;
const NAME = /^([a-z0-9](?:[a-z0-9.-]{0,251}[a-z0-9])?)(?::([1-9]\d{0,4}))?$/i;
const PATH = /^(\/[\w~-][\w.~-]{0,63}){1,8}$/;
const OWN_ROUTE = /^\/(api|app|dav|mcp|trust)(\/|$)/;
const WAYS =
  "cert=FILE,key=FILE or acme=letsencrypt,name=HOST or mesh-ca, or behind-proxy,name=HOST if a proxy encrypts";
const LETS_ENCRYPT = "https://acme-v02.api.letsencrypt.org/directory";

/** `[HOST:]PORT[,OPTION…]`, as in docs/reference/http.md. EINVAL with what to write instead. */
export function parseHttpListen(text: string): HttpListen {
  const [address, ...words] = text.split(",");
  const endpoint = parseEndpoint(address, "127.0.0.1");
  const options = new Map<string, string>();
  const names: string[] = [];
  const ports = new Set<number | undefined>();
  for (const word of words) {
    const [whole, key = word, value = ""] = OPTION.exec(word) ?? [];
    if (!whole) refuse(`${JSON.stringify(word)} is not an option of an HTTP listener: write ${WAYS}`);
    if (key !== "name") {
      options.set(key, value);
      continue;
    }
    const [, name, port] = NAME.exec(value) ?? [];
    if (!name || Number(port) > 65_535) {
      refuse(`${JSON.stringify(value)} is not a host name or an IPv4 address`);
    }
    names.push(name.toLowerCase());
    ports.add(port ? Number(port) : undefined);
  }
  const tls = tlsOf(options, endpoint);
  const [proxyPort] = ports;
  if (ports.size > 1) {
    refuse(`The names in ${text} have different ports: give each port a listener of its own`);
  }
  if (proxyPort && tls.by !== "proxy") refuse("name=HOST:PORT needs behind-proxy: leave out the port");
  if (tls.by === "nobody" && !LOOPBACK.test(endpoint.hostname)) {
    refuse(
      `${address} can be reached from other machines, and without TLS anyone on the way reads tokens and files. Add ${WAYS}`,
    );
  }
  if ((tls.by === "acme" || tls.by === "proxy") && names.length === 0) {
    refuse(`${text} lacks the name by which clients reach it: add name=HOST`);
  }
  const path = options.get("path")?.replace(/\/$/, "");
  if (path && (!PATH.test(path) || OWN_ROUTE.test(path))) {
    refuse(
      `path=${path} must be a path such as /files, which does not begin with api, app, dav, mcp or trust`,
    );
  }
  return { ...endpoint, names, tls, ...path && { path }, ...proxyPort && { proxyPort } };
}

function tlsOf(options: ReadonlyMap<string, string>, { hostname }: Endpoint): HttpTls {
  const ways = ["cert", "acme", "mesh-ca", "behind-proxy"].filter((way) => options.has(way));
  if (ways.length > 1) refuse(`${ways.join(" and ")} exclude each other`);
  for (
    const [one, other] of [
      ["path", "behind-proxy"],
      ["cert", "key"],
      ["key", "cert"],
      ["email", "acme"],
      ["challenge", "acme"],
    ]
  ) {
    if (options.has(one) && !options.has(other)) refuse(`${one}= needs ${other}${one === "path" ? "" : "="}`);
  }
  const { cert, key, acme, email, challenge = "80" } = Object.fromEntries(options);
  if (cert) return { by: "files", cert, key };
  if (!acme) {
    return { by: options.has("mesh-ca") ? "mesh" : options.has("behind-proxy") ? "proxy" : "nobody" };
  }
  const directory = acme === "letsencrypt" ? LETS_ENCRYPT : acme;
  if (URL.parse(directory)?.protocol !== "https:") {
    refuse("acme= takes letsencrypt, or the https URL of a directory");
  }
  return { by: "acme", directory, email, challenge: parseEndpoint(challenge, hostname) };
}

function parseEndpoint(text: string, usualHost: string): Endpoint {
  const [, name, v6, port] = /^(?:([\w.-]+):|\[([0-9a-f:]+)\]:)?(\d{1,5})$/i.exec(text) ?? [];
  if (port === undefined || Number(port) > 65_535) {
    refuse(`${JSON.stringify(text)} is not an address for HTTP: write HOST:PORT, as 127.0.0.1:8090`);
  }
  return { hostname: name === "localhost" ? "127.0.0.1" : name ?? v6 ?? usualHost, port: Number(port) };
}

function refuse(message: string): never {
  throw new NineError("EINVAL", message);
}
