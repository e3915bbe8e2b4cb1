/**
 * Reads proxies and their exceptions. Deno (ext/fetch/proxy.rs) silently connects directly if it cannot parse a proxy's URL, and
 * keeps exceptions that can never match, so it is given only the forms that these functions return.
 */
import { BlockList, isIP } from "node:net";
import { NineError } from "../../os/mod.ts";

/** The login ends at the last `@`, so that it may have any character. */
const PROXY_URL = /^(https?|socks5h?):\/\/(?:(.*)@)?([^/?#]*?)(?::(\d*))?(?:[/?#].*)?$/is;

/**
 * A proxy's URL in a form that Deno accepts, or the error for requests if it is unusable. `setting` names its origin. The error does
 * not quote the URL, which may have a password.
 */
export function parseProxy(text: string, setting: string): string | NineError {
  const unusable = (reason: string) => new NineError("EINVAL", `${setting} cannot be used: ${reason}`);
  const [, scheme, login, hostText, port] = PROXY_URL.exec(text.trim().toWellFormed()) ?? [];
  if (scheme === undefined) {
    return unusable("it must be a URL that begins with http://, https://, socks5:// or socks5h://");
  }
  const host = /^(\[.*\]|[^:\\\s]+)$/.test(hostText) && URL.parse(`http://${hostText}`)?.hostname;
  if (!host || !/^([\w.-]+|\[[\da-f:]+\])$/.test(host)) {
    return unusable("its host must be a name, an IPv4 address, or an IPv6 address in brackets");
  }
  if (port && !(Number(port) >= 1 && Number(port) <= 65535)) {
    return unusable("its port must be from 1 to 65535");
  }
  const [user, ...password] = login?.split(":") ?? [];
  if (/^socks/i.test(scheme)) {
    // Deno would look the brackets up in DNS.
    if (host.startsWith("[")) return unusable("a SOCKS proxy needs a name or an IPv4 address");
    if (login && !(user && password.join(":"))) return unusable("a SOCKS login needs a user and a password");
  }
  const credentials = login ? `${encoded(user)}:${encoded(password.join(":"))}@` : "";
  return `${scheme.toLowerCase()}://${credentials}${host}${port ? `:${Number(port)}` : ""}`;
}

/** Escapes such as %40 stay as they are. */
function encoded(text: string): string {
  return encodeURIComponent(text).replace(/%25(?=[\da-f]{2})/gi, "%");
}

/** The first usable proxy of the environment for `http:` or `https:`, in Deno's order. An error if only unusable ones are set. */
export function proxyOfEnvironment(
  protocol: string,
  env: Pick<Deno.Env, "get"> = Deno.env,
): string | NineError | undefined {
  const names = ["ALL_PROXY", protocol === "https:" ? "HTTPS_PROXY" : "HTTP_PROXY"];
  const proxies = names.flatMap((name) => [name, name.toLowerCase()]).flatMap((name) => {
    const text = env.get(name)?.trim();
    if (!text) return [];
    if (/^(unix:|vsock:\d+:\d+$)/.test(text)) return text;
    return parseProxy(text.includes("://") ? text : `http://${text}`, `The variable ${name}`);
  });
  return proxies.find((proxy) => typeof proxy === "string") ?? proxies[0];
}

/** Why an entry of `noProxy` can match no host, or undefined if it can. */
export function whyNeverMatches(entry: string): string | undefined {
  if (entry.includes("://")) return "it is a URL. Write only its host";
  if (rangeOf(entry)) return undefined;
  if (/^[^:/]+:\d+$/.test(entry)) {
    return "it has a port. Write only the host, which then covers all its ports";
  }
  const isName = /^\.?([\w-]+\.)*[\w-]+\.?$/.test(entry) && !/(^|\.)\d+\.?$/.test(entry);
  return isName ? undefined : "it is no host, domain, address or range such as 10.0.0.0/8";
}

/**
 * The entries of lists such as NO_PROXY, in the form that Deno needs. It compares names letter by letter, while a final dot
 * means nothing to curl, so each name is given with and without one.
 */
export function exemptionsOf(lists: readonly string[]): string[] {
  const entries = lists.flatMap((list) => list.toLowerCase().split(",")).map((entry) => entry.trim());
  return entries.flatMap((entry) => {
    // Deno applies * only to names.
    if (entry === "*") return [entry, "0.0.0.0/0", "::/0"];
    if (rangeOf(entry)) return entry;
    const name = entry.replace(/\.$/, "");
    return whyNeverMatches(entry) ? [] : [name, `${name}.`];
  });
}

/** A proxy's host and port, without its login. `proxy` comes from `parseProxy` or `proxyOfEnvironment`. */
export function nameOfProxy(proxy: string): string {
  return proxy.replace(/^\w+:\/\/(.*@)?/, "");
}

/** Whether requests to a URL's host go past the proxy, by Deno's rules. The entries come from `exemptionsOf`. */
export function isExempt(hostname: string, entries: readonly string[]): boolean {
  const address = hostname.replace(/^\[|\]$/g, "");
  if (!isIP(address)) {
    return entries.some((entry) => entry === "*" || `.${hostname}`.endsWith(entry.replace(/^\.?/, ".")));
  }
  const family = isIP(address) === 4 ? "ipv4" : "ipv6";
  const ranges = new BlockList();
  for (const range of entries.map(rangeOf)) {
    if (range && isIP(range.start) === isIP(address)) ranges.addSubnet(range.start, range.bits, family);
  }
  return ranges.check(address, family);
}

function rangeOf(entry: string): { start: string; bits: number } | undefined {
  const [, start = "", digits] = /^([^/%]+)(?:\/(0|[1-9]\d*))?$/.exec(entry) ?? [];
  if (!isIP(start)) return undefined;
  const bitsMax = isIP(start) === 4 ? 32 : 128;
  const bits = Number(digits ?? bitsMax);
  return bits <= bitsMax ? { start, bits } : undefined;
}
