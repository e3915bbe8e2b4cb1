/** The addresses by which other machines reach this one. */
import { exists } from "../../os/mod.ts";
import { networkInterfaces } from "./network_interfaces.ts";

const ROUTES = "/proc/net/route";

/** The best of some listeners' URLs for another machine. A listener on all addresses gets today's, since a laptop's change. */
export function reachableSite(
  urls: readonly string[],
  ownAddress: () => string | undefined = localAddress,
): string | undefined {
  const open = urls.filter((url) => !isLoopback(new URL(url).hostname));
  const anyAddress = /(?<=\/\/)(0\.0\.0\.0|\[::\])/;
  // Only a name can have a certificate that a stranger's browser trusts.
  const fixed = open.find((url) => /[a-z]$/.test(new URL(url).hostname)) ??
    open.find((url) => !anyAddress.test(url));
  if (fixed !== undefined || open.length === 0) return fixed;
  const address = ownAddress();
  return address && open[0].replace(anyAddress, address);
}

export function isLoopback(host: string): boolean {
  return /^((.+\.)?localhost|127\.[\d.]+|\[?::1\]?)$/.test(host);
}

/** An IPv4 address, preferably of the interface with the default route. */
export function localAddress(isWanted: (address: string) => boolean = () => true): string | undefined {
  const routed = /^(\S+)\t00000000\t/m.exec(exists(ROUTES) ? Deno.readTextFileSync(ROUTES) : "")?.[1];
  const own = networkInterfaces().filter(({ name, family, address }) =>
    family === "IPv4" && !/^(lo$|docker|br-|virbr|podman|veth)/.test(name) && isWanted(address)
  );
  return (own.find(({ name }) => name === routed) ?? own[0])?.address;
}
