/** Two nodes behind routers of several kinds, and a public relay. LUX9_NAT_MB sets the size of each copy. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { interopTest } from "../../interop/interop_test_case.ts";
import { until } from "../../support/slowness.ts";
import { Lab } from "../lab.ts";
import { networkMissing } from "../network.ts";
import { addIPv6, makePublic, moveBehind, route } from "./internet.ts";

const COPY_BYTES = Number(Deno.env.get("LUX9_NAT_MB") ?? 5) * 1e6;
const WAIT_MS = 60_000;
const NO_UDP = { forward: "meta l4proto udp drop" };

interopTest(
  "pairs behind NAT connect, directly where their routers allow it",
  await networkMissing(),
  async () => {
    await using lab = await Lab.start([]);
    const { network } = lab;
    for (const host of ["relay", "alpha", "beta", "r1", "r2", "inner"]) await network.add(host);
    for (const [i, host] of ["r1", "r2", "relay"].entries()) await makePublic(network, host, i + 1);
    await moveBehind(network, "alpha", "r1", 1);
    await moveBehind(network, "beta", "r2", 2);
    await route(network, "r1");
    await route(network, "r2", NO_UDP);
    const [relay, alpha, beta] = await Promise.all(["relay", "alpha", "beta"].map((name) => lab.add(name)));
    await relay.run("mesh", "init", "lab", "--name", "relay");
    const line = (await relay.run("invite", "--uses", "2")).trim();
    for (const node of [alpha, beta]) await node.run("join", line, "--name", node.name);
    await alpha.run("share", "data");
    await lab.subscribe(beta);

    await expect("UDP blocked", /^relayed/);
    assert.match(
      await alpha.run("mesh", "netcheck"),
      /beta is not reached directly: .*UDP is blocked between that node/,
    );

    // The exchange of the volume is open on the relay, and has to leave it.
    await route(network, "r2");
    await expect("two ordinary NATs", /^direct udp!11\.0\.0\.2!/);
    assert.match(await alpha.run("mesh", "status"), /beta .*direct, udp!11\.0\.0\.2!/);

    // Keep-alives pass, so QUIC never times out.
    await route(network, "r2", { forward: "meta l4proto udp meta length gt 1100 drop" });
    assert.ok(await copy("large packets dropped") >= 1);
    await until(
      "both ends give up a path that drops large packets",
      async () => await beta.wayTo("alpha") === "relayed" && await alpha.wayTo("beta") === "relayed",
      WAIT_MS,
    );
    assert.match(await beta.run("mesh", "netcheck"), /alpha is not reached directly/);

    await route(network, "r2", { masquerade: "fully-random" });
    await makePublic(network, "r2", 12);
    await expect("one NAT with random ports", /^relayed/);
    assert.match(await alpha.run("mesh", "netcheck"), /the router of that node changes UDP ports/);

    await addIPv6(network, "alpha", "r1", 1, 2);
    await addIPv6(network, "beta", "r2", 2, 1);
    await expect("IPv6 with firewalls", /^direct udp!2001:db8:2::2!/);

    // beta leaves first: a late packet of an earlier punch would take its outer port for the old inner address.
    await moveBehind(network, "beta", "inner", 4);
    for (const router of ["r2", "inner"]) await route(network, router);
    await makePublic(network, "r2", 22);
    await moveBehind(network, "inner", "r2", 3);
    await expect("a double NAT", /^direct udp!11\.0\.0\.22!/);

    await moveBehind(network, "beta", "r1", 5);
    await expect("both behind one router", /^direct tcp!192\.168\.5\.2!/);
    await beta.stop();

    /** Waits for alpha's route to beta, and counts the relay's share of a copy. */
    async function expect(pair: string, wanted: RegExp): Promise<void> {
      const waitedMs = await until(`${pair}: the route is ${wanted}`, async () => {
        const member = (await alpha.status()).members.find(({ name }) => name === "beta");
        return wanted.test(`${member?.way} ${member?.address}`);
      }, WAIT_MS);
      const share = await copy(pair);
      console.log(
        `  ${pair}: a route after ${Math.round(waitedMs)} ms, ${(100 * share).toFixed(2)} % at the relay`,
      );
      assert.ok(
        wanted.test("relayed") ? share >= 1 : share < 0.05,
        `${pair}: ${share} of the copy at the relay`,
      );
    }

    /** Syncs a file from alpha to beta, and returns the relay's share of it. */
    async function copy(pair: string): Promise<number> {
      const bytes = randomBytes(COPY_BYTES);
      const sent = `${network.folder}/sent`;
      await Deno.writeFile(sent, bytes);
      const before = await network.receivedBytes("relay");
      await alpha.run("put", sent, `/data/${pair}`);
      await using tree = await beta.tree();
      await until(
        `${pair}: the copy arrives`,
        () => tree.readFile(`/data/${pair}`).then((got) => bytes.equals(got), () => false),
        WAIT_MS,
      );
      return (await network.receivedBytes("relay") - before) / COPY_BYTES;
    }
  },
);
