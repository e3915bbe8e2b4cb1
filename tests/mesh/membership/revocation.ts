/** Members that are removed: cut off at once where they are connected, and let in no more when they come back. */
import assert from "node:assert/strict";
import { until } from "../../support/slowness.ts";
import { allEqual, Files } from "../files.ts";
import { Lab, type LabNode } from "../lab.ts";
import type { MeshCase } from "../mesh_case.ts";

const CUT_MS = 2000;

const connected: MeshCase = {
  name: "a revoked node is cut off from all others within 2 s, in the middle of an exchange and of a read",
  async run({ tell }) {
    await using lab = await Lab.meshed(["alpha", "beta", "gamma"]);
    const [alpha, beta, gamma] = lab.nodes;
    await beta.run("mesh", "allow", "gamma", "/data");
    const lent = ["n", "beta", "data"];
    using writer = await Files.of(beta);
    await writer.write("secret", "for members");
    await until("gamma reads at beta", () => reads(gamma, [...lent, "secret"]));
    // What is exchanged when the removal comes.
    const writing = keepWriting(writer);
    const started = performance.now();
    await alpha.run("mesh", "revoke", "gamma");
    const command = performance.now() - started;
    const cut = await until("the others have cut gamma off", async () => {
      const sockets = await Promise.all([alpha, beta].map((node) => connectionsTo(lab, node, gamma)));
      return sockets.every((count) => count === 0);
    }, CUT_MS);
    tell(`no connection is left ${cut.toFixed(0)} ms after the command, which took ${command.toFixed(0)} ms`);
    assert.equal(await reads(gamma, [...lent, "secret"]), false);
    await writing.stop();
    await writer.write("later", "not for gamma");
    await allEqual([alpha, beta], 5000, (tree) => tree.some((line) => line.startsWith("later ")));
    using left = await Files.of(gamma);
    assert.ok(!(await left.tree()).some((line) => line.startsWith("later ")));
  },
};

const later: MeshCase = {
  name: "a node that was away when it was revoked is let in no more, and says why",
  async run({ isLong, tell }) {
    await using lab = await Lab.meshed(["alpha", "beta", "gamma"]);
    const [alpha, beta, gamma] = lab.nodes;
    await lab.network.isolate("gamma");
    await until("the others miss it", async () => await alpha.wayTo("gamma") === "away", 10_000);
    await alpha.run("mesh", "revoke", "gamma");
    {
      using files = await Files.of(gamma);
      await files.write("of-gamma", "written after it was removed");
    }
    using files = await Files.of(alpha);
    await files.write("of-alpha", "written after gamma was removed");
    await allEqual([alpha, beta], 5000, (tree) => tree.length === 1);
    if (isLong) await new Promise((done) => setTimeout(done, 60_000));
    await lab.network.heal();
    const ms = await until("gamma says why it is alone", async () => {
      const { state, members } = await gamma.status();
      const others = members.filter(({ way }) => way !== "self");
      return state === "removed" || others.every(({ trouble }) => trouble?.includes("no member"));
    }, 10_000);
    tell(`gamma says why ${ms.toFixed(0)} ms after it was back`);
    const { tree } = await allEqual([alpha, beta], 1000);
    assert.deepEqual(tree, ['of-alpha "written after gamma was removed"']);
    using left = await Files.of(gamma);
    assert.deepEqual(await left.tree(), ['of-gamma "written after it was removed"']);
  },
};

async function reads({ node }: LabNode, path: readonly string[]): Promise<boolean> {
  return await node.asOwner((client) => client.get(client.root, ...path)).then(() => true, () => false);
}

/** A file every few milliseconds, until it is told to stop. */
function keepWriting(files: Files): { stop(): Promise<void> } {
  let isOver = false;
  const done = (async () => {
    for (let i = 0; !isOver; i++) {
      await files.write("busy", `${i}`);
      await new Promise((wake) => setTimeout(wake, 5));
    }
  })();
  return { stop: () => (isOver = true, done) };
}

/** Established TCP connections of a host with another one, as the kernel counts them. */
async function connectionsTo({ network }: Lab, { name }: LabNode, other: LabNode): Promise<number> {
  const [command, ...args] = [...network.on(name), "cat", "/proc/net/tcp"];
  const { stdout } = await new Deno.Command(command, { args }).output();
  // `0: 0200000A:1234 0300000A:5678 01`: addresses backwards, and 01 is established.
  const hex = network.address(other.name).split(".").reverse().map((part) =>
    Number(part).toString(16).padStart(2, "0")
  ).join("").toUpperCase();
  const lines = new TextDecoder().decode(stdout).split("\n");
  return lines.filter((line) => new RegExp(`^ *\\d+: \\S+ ${hex}:\\S+ 01 `).test(line)).length;
}

export const REVOCATION = [connected, later];
