import assert from "node:assert/strict";
import { interopTest } from "../../interop/interop_test_case.ts";
import { until } from "../../support/slowness.ts";
import { shellOn } from "../daemons.ts";
import { Lab } from "../lab.ts";
import { networkMissing } from "../network.ts";
import { makePublic, moveBehind, route } from "./internet.ts";

const WAIT_MS = 60_000;
const FORWARD = `nft 'add chain nat pre { type nat hook prerouting priority -100; }'
  nft add rule nat pre iifname eth0 tcp dport "$0" dnat to 192.168.1.2`;

interopTest(
  "a home server that follows the advice of invite brings nodes in by its name, and relays for them",
  await networkMissing(),
  async () => {
    await using lab = await Lab.start([]);
    const { network } = lab;
    const hosts = `${network.folder}/hosts`;
    await Deno.writeTextFile(hosts, "127.0.0.1 localhost\n11.0.0.1 home.example.org\n");
    const script = 'mount --bind "$0" /etc/hosts; mount --bind /dev/null /etc/resolv.conf; exec "$@"';
    const named = ["unshare", "--mount", "sh", "-ec", script, hosts];
    for (const [i, name] of ["server", "laptop", "guest"].entries()) {
      for (const host of [name, `r${name}`]) await network.add(host);
      await makePublic(network, `r${name}`, i + 1);
      await moveBehind(network, name, `r${name}`, i + 1);
      await route(network, `r${name}`);
      await lab.add(name, {}, named);
    }
    const [server, laptop, guest] = lab.nodes;
    const apply = async (yaml: string) => {
      await Deno.writeTextFile(`${server.home}/lux9.yaml`, yaml.replace("HOST", "home.example.org"));
      await server.run("apply");
    };
    const expect = (way: string) =>
      until(`guest is ${way}`, async () => await laptop.wayTo("guest") === way, WAIT_MS);
    const ping = () =>
      until("guest answers", async () => (await laptop.try("mesh", "ping", "guest")).code === 0, WAIT_MS);

    await server.run("mesh", "init", "lab", "--name", "server");
    assert.match((await server.try("invite")).err, /see lux9 mesh netcheck/);
    const [, port, yaml] = /forward TCP port (\d+) .* add (.*) to lux9.yaml/.exec(
      await server.run("mesh", "netcheck"),
    )!;
    await shellOn(network, "rserver", FORWARD, port);
    await apply(yaml.replace("HOST", "typo.example.org"));
    const mistyped = await laptop.try("join", (await server.run("invite")).trim());
    assert.match(mistyped.err, /typo\.example\.org!\d+: /, "each address has its reason");
    await apply(yaml);
    await laptop.run("join", (await server.run("invite", "--role", "admin")).trim(), "--name", "laptop");
    await until(
      "the server is an entrance",
      async () => (await laptop.status()).entrances.length > 0,
      WAIT_MS,
    );
    await guest.run("join", (await laptop.run("invite")).trim(), "--name", "guest");
    await ping();

    // The server's router forwards no UDP, so the two have to guess their outer ports.
    await expect("direct");

    await apply(yaml.replace("{", "{relay: false, "));
    await expect("away");
    await until("the server is back", async () => await guest.wayTo("server") === "direct", WAIT_MS);
    await apply(yaml);
    await expect("direct");
    await ping();

    // A pause closes the UDP port, and the next net needs one again.
    await guest.run("mesh", "pause");
    await expect("away");
    await guest.run("mesh", "resume");
    await expect("direct");
    await ping();

    await server.run("mesh", "revoke", "guest");
    await until(
      "guest knows of its removal",
      async () => (await guest.status()).state === "removed",
      WAIT_MS,
    );
    assert.match(await guest.run("mesh", "netcheck"), /^This node is removed/);
  },
);
