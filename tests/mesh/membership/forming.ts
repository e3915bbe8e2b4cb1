/** Nodes that become one mesh: by the commands alone, by multicast DNS alone, through a relay, over a bad link. */
import assert from "node:assert/strict";
import { invitationLine, parseInvitation } from "../../../mesh/membership/mod.ts";
import { mountFuse, ninepfuseMissing } from "../../interop/ninepfuse.ts";
import { mountOwn, rigMissing, sh } from "../../interop/fuse/rig.ts";
import { until } from "../../support/slowness.ts";
import { allEqual, Files } from "../files.ts";
import { Lab } from "../lab.ts";
import type { MeshCase } from "../mesh_case.ts";

const NAMES = ["alpha", "beta", "gamma"];
const EQUAL_MS = 5000;

const byCommands: MeshCase = {
  name: "three hosts, from nothing to a shared volume by the commands alone",
  async run({ tell }) {
    await using lab = await Lab.meshed(NAMES);
    for (const node of lab.nodes) {
      using files = await Files.of(node);
      await files.write(`of-${node.name}`, node.name);
    }
    const { ms } = await allEqual(lab.nodes, EQUAL_MS, (tree) => tree.length === NAMES.length);
    tell(`a file of each is everywhere after ${ms.toFixed(0)} ms`);
    for (const [client, missing] of [["fuse", rigMissing()], ["9pfuse", ninepfuseMissing()]]) {
      tell(missing === undefined ? `mounted by ${client}` : `not mounted by ${client}: ${missing}`);
      for (const { node } of missing === undefined ? lab.nodes : []) {
        await using mount = await (client === "fuse" ? mountOwn(node.socket, []) : mountFuse(node.socket));
        const read = () => Deno.readTextFile(`${mount.directory}/data/of-beta`);
        assert.match(await read(), /^beta/);
        using files = await Files.of(lab.node("beta"));
        await files.write("of-beta", `beta, for ${mount.directory}`);
        await until(
          "the mount shows it",
          async () => await read() === `beta, for ${mount.directory}`,
          EQUAL_MS,
        );
        await allEqual(lab.nodes, EQUAL_MS);
      }
    }
  },
};

const byMulticast: MeshCase = {
  name: "three hosts find each other by multicast DNS alone: the invitation has no address, or a wrong one",
  async run({ tell }) {
    await using lab = await Lab.start(NAMES);
    const [alpha, beta, gamma] = lab.nodes;
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    const line = (await alpha.run("invite", "--uses", "2")).trim();
    const parsed = parseInvitation(line, Date.now() / 1000);
    assert.ok(parsed.addresses.length > 0);
    for (const [node, addresses] of [[beta, []], [gamma, ["tcp!10.77.0.250!5641"]]] as const) {
      const started = performance.now();
      await node.run("join", invitationLine({ ...parsed, addresses }), "--name", node.name);
      tell(`${node.name} joined after ${(performance.now() - started).toFixed(0)} ms`);
    }
    await lab.allMeet();
  },
};

const byRelay: MeshCase = {
  name: "two hosts that cannot reach each other have one volume through a third, and meet when they can",
  async run({ tell }) {
    await using lab = await Lab.start(NAMES);
    const [alpha, beta, gamma] = lab.nodes;
    await lab.network.cut(["beta"], ["gamma"]);
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    const line = (await alpha.run("invite", "--uses", "2")).trim();
    for (const node of [beta, gamma]) await node.run("join", line, "--name", node.name);
    const ms = await until(
      "beta and gamma meet through alpha",
      async () => await beta.wayTo("gamma") === "relayed" && await gamma.wayTo("beta") === "relayed",
      20_000,
    );
    tell(`relayed after ${ms.toFixed(0)} ms`);
    assert.match(await beta.run("mesh", "netcheck"), /^alpha relays for this node$/m);
    // Alpha has no copy: what gamma gets has come through it, and not from it.
    await beta.run("share", "data", "--with", "gamma");
    using files = await Files.of(beta);
    await files.write("file", "x".repeat(300_000));
    await lab.subscribe(gamma);
    const equal = await allEqual([beta, gamma], EQUAL_MS, (tree) => tree.length === 1);
    tell(`equal after ${equal.ms.toFixed(0)} ms`);
    await lab.network.heal();
    tell(`direct ${(await lab.allMeet(40_000)).toFixed(0)} ms after there was a way`);
    await files.write("later", "over the new way");
    await allEqual([beta, gamma], EQUAL_MS, (tree) => tree.length === 2);
  },
};

const overBadLink: MeshCase = {
  name: "a host whose link takes 30 ms and loses 2 % of the packets joins and has the same volume",
  delays: true,
  async run({ isLong, tell }) {
    await using lab = await Lab.start(NAMES.slice(0, 2));
    const [alpha, beta] = lab.nodes;
    await lab.network.delay("beta", 30, 5);
    await lab.network.lose("beta", 0.02);
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    await beta.run("join", (await alpha.run("invite")).trim(), "--name", "beta");
    await alpha.run("share", "data");
    using files = await Files.of(alpha);
    const count = isLong ? 1000 : 50;
    for (let i = 0; i < count; i++) await files.write(`file-${i}`, `${i}`.repeat(1000));
    await lab.subscribe(beta);
    const { ms } = await allEqual(lab.nodes, EQUAL_MS, (tree) => tree.length === count);
    tell(`${count} files are equal ${ms.toFixed(0)} ms after the copy was there`);
    const { latencyMs } = (await alpha.status()).members.find(({ name }) => name === "beta")!;
    tell(`a beat takes ${latencyMs?.toFixed(0)} ms there and back`);
  },
};

const withoutInviter: MeshCase = {
  name: "a node that joined while another one was away meets it when the inviter is gone",
  async run({ tell }) {
    await using lab = await Lab.start(NAMES);
    const [alpha, beta, gamma] = lab.nodes;
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    await beta.run("join", await alpha.run("invite"), "--name", "beta");
    await beta.stop();
    await gamma.run("join", await alpha.run("invite"), "--name", "gamma");
    await alpha.stop();
    await beta.start();
    const ms = await until("they meet", async () => await beta.wayTo("gamma") === "direct", 60_000);
    tell(`they meet after ${ms.toFixed(0)} ms`);
  },
};

const overIPv6: MeshCase = {
  name: "a node says which address it lacks, listens when that comes, and IPv6 alone is enough",
  async run() {
    await using lab = await Lab.start([]);
    const ip = (host: string, line: string) => sh(`"$@" ip ${line}`, ...lab.network.on(host));
    for (const host of ["alpha", "beta"]) {
      await lab.network.add(host);
      await ip(host, "addr flush dev eth0");
    }
    const alpha = await lab.add("alpha");
    const beta = await lab.add("beta", { yaml: 'mesh: {listen: ["tcp!2001:db8::2!5641"]}' });
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    assert.match((await alpha.try("invite")).err, /This machine has no address/);
    await ip("alpha", "addr add 2001:db8::1/64 dev eth0 nodad");
    await ip("beta", "addr add 2001:db8::3/64 dev eth0 nodad");
    await beta.run("join", await alpha.run("invite"), "--name", "beta");
    await lab.allMeet();
    assert.match(await beta.run("mesh", "status"), /tcp!2001:db8::2!5641: this machine has no such address/);
    await ip("beta", "addr add 2001:db8::2/64 dev eth0 nodad");
    await until("beta listens", async () => (await beta.status()).listenTrouble === undefined, 10_000);
    assert.deepEqual((await beta.status()).addresses, ["tcp!2001:db8::2!5641"]);
  },
};

export const FORMING = [overIPv6, withoutInviter, byCommands, byMulticast, byRelay, overBadLink];
