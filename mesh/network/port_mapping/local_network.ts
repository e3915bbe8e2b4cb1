import { BlockList, isIPv4 } from "node:net";
import { networkInterfaces } from "../../../lib/io/network_interfaces.ts";

/** This machine's IPv4 addresses in the same subnet as `host`. Loopback and link-local networks have no router. */
export function addressesBeside(
  host: string,
  interfaces: readonly Deno.NetworkInterfaceInfo[] = networkInterfaces(),
): string[] {
  if (!isIPv4(host) || /^(?:0|127|169\.254)\./.test(host)) return [];
  return interfaces.filter(({ family, address, cidr }) => {
    if (family !== "IPv4" || address === host) return false;
    const subnet = new BlockList();
    subnet.addSubnet(address, Number(cidr.split("/")[1]));
    return subnet.check(host);
  }).map(({ address }) => address);
}

/** The gateways of the default routes, from the text of /proc/net/route, which has addresses in little-endian hex. */
export function gatewaysIn(routes: string): string[] {
  const found = routes.matchAll(/^\S+\t00000000\t(?!0{8})([\dA-F]{8})\t/gm);
  return [...new Set(found.map(([, hex]) => Uint8Array.fromHex(hex).reverse().join(".")))];
}
