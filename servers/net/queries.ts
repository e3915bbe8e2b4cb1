/** The questions of `/net/cs` and `/net/dns`. Each returns its answers, of which a read takes one. */
import { isIPv4 } from "node:net";
import { NineError } from "lux9";
import { formatEndpoint, parseEndpoint } from "./address.ts";
import type { Rights } from "./rights.ts";

/** `tcp!HOST!SERVICE`: which `clone` file to open, and the address to write to it. The host `*` is for `announce`. */
export async function askCs(question: string, rights: Rights): Promise<string[]> {
  const [, network, address] = /^(net|tcp|udp)!(.*)$/.exec(question) ?? [];
  if (network === undefined) {
    throw new NineError("EINVAL", `${JSON.stringify(question)}: write tcp!HOST!SERVICE, udp!… or net!…`);
  }
  const protocol = network === "net" ? "tcp" : network;
  const endpoint = parseEndpoint(address, protocol);
  const found = endpoint.host === "*" ? [endpoint] : await rights.permits("net", endpoint);
  return found.map((one) => `/net/${protocol}/clone ${formatEndpoint(one)}`);
}

/** `NAME ip` or `NAME ipv6`. A user learns only the addresses that it may connect to. */
export async function askDns(question: string, rights: Rights): Promise<string[]> {
  const [, name, type = "ip"] = /^([\w.-]{1,253})(?:\s+(ip|ipv6))?$/.exec(question) ?? [];
  if (name === undefined) {
    throw new NineError("EINVAL", `${JSON.stringify(question)}: write NAME ip, or NAME ipv6`);
  }
  const found = (await rights.addresses(name)).filter((address) => isIPv4(address) === (type === "ip"));
  if (found.length > 0) return found.map((address) => `${name} ${type}\t${address}`);
  throw new NineError("EHOSTUNREACH", `${name} has no ${type} address that ${rights.user} may connect to`);
}
