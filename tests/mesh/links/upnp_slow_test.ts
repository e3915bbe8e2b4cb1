import assert from "node:assert/strict";
import { interopTest } from "../../interop/interop_test_case.ts";
import { until } from "../../support/slowness.ts";
import { packageMissing, programOf, shellOn, startOn, wire } from "../daemons.ts";
import { Lab } from "../lab.ts";
import { type Network, networkMissing } from "../network.ts";

const PACKAGE = "miniupnpd-nftables";
/** miniupnpd refuses the ranges that are reserved for examples. No packet leaves the lab's namespaces. */
const PUBLIC = "11.0.0.1";
const FAR = "11.0.0.2";
const MAPPED = `tcp!${PUBLIC}!5641`;

/** A router with NAT that lets nothing in but what miniupnpd adds to its chains. */
const RULES = `flush ruleset
table inet filter {
  chain miniupnpd {}
  chain prerouting_miniupnpd {}
  chain postrouting_miniupnpd {}
  chain forward { type filter hook forward priority 0; policy drop; ct state established accept; iifname eth0 accept; jump miniupnpd; }
  chain prerouting { type nat hook prerouting priority -100; jump prerouting_miniupnpd; }
  chain postrouting { type nat hook postrouting priority 100; oifname wan masquerade; }
}`;

/** Another device in the network. Its reply to a search lacks CACHE-CONTROL, at which the library throws. */
const ODD_DEVICE = `
import { createSocket } from "node:dgram";
const socket = createSocket("udp4", (_, { port, address }) => socket.send("HTTP/1.1 200 OK\\r\\nEXT:\\r\\n\\r\\n", port, address));
socket.bind(1900, () => socket.addMembership("239.255.255.250"));`;

/** Settings and a firewall rule that leave one protocol. The first byte of a request is 0 for NAT-PMP, and 2 for PCP. */
const ONLY = {
  "IGD 2": ["enable_upnp=yes\nenable_natpmp=no", ""],
  "IGD 1": ["enable_upnp=yes\nenable_natpmp=no\nforce_igd_desc_v1=yes", ""],
  "PCP": ["enable_upnp=no\nenable_natpmp=yes", "udp dport 5351 @th,64,8 0 drop;"],
  "NAT-PMP": ["enable_upnp=no\nenable_natpmp=yes", "udp dport 5351 @th,64,8 2 drop;"],
};

/** Starts the router afresh, without mappings. */
async function boot(network: Network, permission: "allow" | "deny", protocol: keyof typeof ONLY = "IGD 2") {
  const [settings, rule] = ONLY[protocol];
  const input = `table inet only { chain input { type filter hook input priority 0; ${rule} }; }`;
  await shellOn(network, "router", 'printf %s "$0" | nft -f -', `${RULES}\n${input}`);
  const file = `${network.folder}/miniupnpd.conf`;
  await Deno.writeTextFile(
    file,
    `ext_ifname=wan\nlistening_ip=eth0\n${settings}\nsecure_mode=yes\nipv6_disable=yes
uuid=3d3cec3a-8cf0-11e0-98ee-001a6bd2d07b\n${permission} 0-65535 0.0.0.0/0 0-65535\n`,
  );
  const pid = `${network.folder}/${crypto.randomUUID()}.pid`;
  return startOn(network, "router", [await programOf(PACKAGE, "miniupnpd"), "-d", "-f", file, "-P", pid]);
}

interopTest(
  "with mesh.upnp, a node behind miniupnpd is reached from outside",
  await networkMissing() ?? await packageMissing(PACKAGE),
  async () => {
    await using lab = await Lab.start(["home"]);
    const { network, nodes: [home] } = lab;
    for (const host of ["router", "far", "odd"]) await network.add(host);
    await wire(network, "wan", "router", "far");
    await shellOn(
      network,
      "router",
      'ip addr add "$0/24" dev wan; echo 1 >/proc/sys/net/ipv4/ip_forward',
      PUBLIC,
    );
    await shellOn(network, "far", 'ip link del eth0; ip addr add "$0/24" dev wan', FAR);
    await shellOn(network, "home", 'ip route add default via "$0"', network.address("router"));
    const forwarded = async () =>
      (await shellOn(network, "router", "nft list chain inet filter prerouting_miniupnpd")).match(
        /dport \d+/g,
      ) ?? [];
    const isMapped = async () => (await home.status()).addresses.includes(MAPPED);
    const apply = async (upnp: boolean) => {
      await Deno.writeTextFile(`${home.home}/lux9.yaml`, `mesh: {upnp: ${upnp}}\n`);
      await home.run("apply");
    };

    const odd = startOn(network, "odd", [Deno.execPath(), "eval", "--no-config", ODD_DEVICE]);
    let router = await boot(network, "deny");
    await home.run("mesh", "init", "lab", "--name", "home");
    assert.equal((await home.status()).upnp, undefined);
    await apply(true);
    await until("the refusal is known", async () => (await home.status()).upnp?.router !== undefined, 30_000);
    assert.match(
      await home.run("mesh", "status"),
      /The router 10\.77\.0\.2 does not map TCP port 5641 \("Code \d+/,
    );
    assert.match(await home.run("why", "/mesh"), /does not map TCP port 5641/);

    // The node asks again by itself.
    await router.kill();
    router = await boot(network, "allow");
    await until("the port is mapped", isMapped, 90_000);
    assert.deepEqual(await forwarded(), ["dport 5641"]);

    const far = await lab.add("far");
    await far.run("join", (await home.run("invite")).trim(), "--name", "far");
    await lab.allMeet();
    const reached = `${MAPPED}  other nodes reach it (mapped by the router 10.77.0.2)\n`;
    const said = await home.run("mesh", "netcheck");
    assert.ok(said.includes(reached) && !said.includes("forward"), said);

    await router.kill();
    assert.match(await home.run("mesh", "netcheck"), /No router answers by UPnP/);
    router = await boot(network, "allow");
    await until(
      "it is mapped again",
      async () => (await home.run("mesh", "netcheck")).includes(reached),
      30_000,
    );

    const isRemoved = async () => (await forwarded()).length === 0;
    await home.run("mesh", "pause");
    await until("a pause removes the mapping", isRemoved);
    await home.run("mesh", "resume");
    await until("it is back", isMapped, 30_000);
    await apply(false);
    await until("turning it off removes the mapping", isRemoved);
    assert.equal(await isMapped(), false);
    for (const protocol of ["IGD 1", "PCP", "NAT-PMP"] as const) {
      await router.kill();
      router = await boot(network, "allow", protocol);
      await apply(true);
      await until(`the port is mapped by ${protocol}`, isMapped, 60_000);
      assert.ok((await home.run("mesh", "netcheck")).includes(reached), protocol);
      await apply(false);
      await until(`the mapping is removed by ${protocol}`, isRemoved);
    }
    await apply(true);
    await until("it is back", isMapped, 30_000);
    await home.stop();
    assert.deepEqual(await forwarded(), []);
    await router.kill();
    await odd.kill();
  },
);
