import assert from "node:assert/strict";
import { mustRun } from "../../interop/command.ts";
import { exists } from "../../interop/guest/cache.ts";
import { interopTest } from "../../interop/interop_test_case.ts";
import { until } from "../../support/slowness.ts";
import { packageMissing, programOf, shellOn, startOn } from "../daemons.ts";
import { Lab } from "../lab.ts";
import { networkMissing } from "../network.ts";

interopTest(
  "nodes whose only route is Yggdrasil form a mesh without any setting",
  await networkMissing() ?? await packageMissing("yggdrasil") ??
    (exists("/dev/net/tun") ? undefined : "needs /dev/net/tun"),
  async () => {
    await using lab = await Lab.start(["alpha", "beta"]);
    const { network, nodes: [alpha, beta] } = lab;
    const yggdrasil = await programOf("yggdrasil", "yggdrasil");
    const fileOf = (host: string) => `${network.folder}/${host}.json`;
    const start = (host: string) => startOn(network, host, [yggdrasil, "-useconffile", fileOf(host)]);
    for (const { host } of lab.nodes) {
      // The daemons find each other by their link-local addresses, which nodes do not use.
      await shellOn(network, host, "ip -4 addr flush dev eth0");
      const config = JSON.parse(await mustRun(yggdrasil, ["-genconf", "-json"]));
      await Deno.writeTextFile(fileOf(host), JSON.stringify({ ...config, AdminListen: "none", Peers: [] }));
    }

    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    assert.match(
      (await alpha.try("invite")).err,
      /This machine has no address that other nodes could connect to/,
    );

    const daemons = [start("alpha"), start("beta")];
    await until(
      "alpha notices its address",
      async () => (await alpha.status()).yggdrasil !== undefined,
      30_000,
    );
    const { addresses, yggdrasil: address, listenTrouble } = await alpha.status();
    assert.match(address!, /^tcp![23][0-9a-f]{2}:.*!5641$/);
    assert.deepEqual([addresses, listenTrouble], [[address], undefined]);
    const { out: line, err } = await alpha.try("invite");
    assert.equal(err, "");
    await until("the daemons have a route", async () => {
      const knock = 'timeout 2 bash -c ": </dev/tcp/$0/5641" 2>/dev/null && echo open || true';
      return await shellOn(network, "beta", knock, address!.split("!")[1]) !== "";
    }, 60_000);

    await beta.run("join", line.trim(), "--name", "beta");
    await alpha.run("share", "data");
    await lab.subscribe(beta);
    await lab.allMeet(30_000);
    const said = await alpha.run("mesh", "netcheck");
    assert.equal(said, `${address}  other nodes reach it (Yggdrasil)\n`);

    await daemons[0].kill();
    await until("alpha is away", async () => await beta.wayTo("alpha") === "away", 30_000);
    assert.equal((await alpha.status()).yggdrasil, undefined);
    await alpha.run("mkdir", "/data/meanwhile");
    daemons[0] = start("alpha");
    await until(
      "the change arrives",
      async () => (await beta.try("stat", "/data/meanwhile")).code === 0,
      90_000,
    );
    for (const daemon of daemons) await daemon.kill();
  },
);
