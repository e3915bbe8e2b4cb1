/** Routers and homes in network namespaces. The lab's bridge is the internet, and no packet leaves it. */
import { shellOn, wire } from "../daemons.ts";
import type { Network } from "../network.ts";

/** Gives a host of the bridge the public addresses 11.0.0.N and 2001:db8::N. */
export async function makePublic(network: Network, host: string, number: number): Promise<void> {
  const script =
    'ip -4 addr flush dev eth0; ip addr add "11.0.0.$0/24" dev eth0; ip addr replace "2001:db8::$0/64" dev eth0 nodad';
  await shellOn(network, host, script, `${number}`);
}

/** Takes a host from its network, and makes it 192.168.N.2 behind the router. */
export async function moveBehind(
  network: Network,
  host: string,
  router: string,
  subnet: number,
): Promise<void> {
  await shellOn(network, host, "ip link del eth0");
  await wire(network, `lan${subnet}`, router, host);
  await shellOn(network, router, 'ip addr add "192.168.$0.1/24" dev "lan$0"', `${subnet}`);
  const script = `ip link set "lan$0" down; ip link set "lan$0" name eth0; ip link set eth0 up
    ip addr add "192.168.$0.2/24" dev eth0; ip route add default via "192.168.$0.1"`;
  await shellOn(network, host, script, `${subnet}`);
}

/** Makes a host a home router: NAT for IPv4, and a firewall for both families. `forward` is a further rule of the firewall. */
export async function route(
  network: Network,
  router: string,
  { masquerade = "", forward = "" } = {},
): Promise<void> {
  const rules = `flush ruleset
table ip nat { chain post { type nat hook postrouting priority 100; oifname eth0 masquerade ${masquerade}; }; }
table inet filter {
  chain input { type filter hook input priority 0; iifname eth0 ct state new drop; }
  chain forward { type filter hook forward priority 0; ct status dnat accept; iifname eth0 ct state new drop
    ${forward}
  }
}`;
  const script = `echo 1 >/proc/sys/net/ipv4/ip_forward; echo 1 >/proc/sys/net/ipv6/conf/all/forwarding
    echo "$0" | nft -f -`;
  await shellOn(network, router, script, rules);
}

/** Gives home N the prefix 2001:db8:N::/64, and a route to the other home's. */
export async function addIPv6(
  network: Network,
  host: string,
  router: string,
  own: number,
  other: number,
): Promise<void> {
  const script =
    'ip addr add "2001:db8:$0::1/64" dev "lan$0" nodad; ip route add "2001:db8:$1::/64" via "2001:db8::$1"';
  await shellOn(network, router, script, `${own}`, `${other}`);
  await shellOn(
    network,
    host,
    'ip addr add "2001:db8:$0::2/64" dev eth0 nodad; ip route add default via "2001:db8:$0::1"',
    `${own}`,
  );
}
