import { BlockList, isIPv4 } from "node:net";

/** This machine's IPv4 addresses in the same subnet as `host`. Loopback and link-local networks have no router. */
export function addressesBeside(
  host: string,
  interfaces: readonly Deno.NetworkInterfaceInfo[] = Deno.networkInterfaces(),
): string[] {
  if (!isIPv4(host) || /^(?:0|127|169\.254)\./.test(host)) return [];
  return interfaces.filter(({ family, address, cidr }) => {
    if (family !== "IPv4" || address === host) return false;
    const subnet = new BlockList();
    subnet.addSubnet(address, Number(cidr.split("/")[1]));
    return subnet.check(host);
  }).map(({ address }) => address);
}
