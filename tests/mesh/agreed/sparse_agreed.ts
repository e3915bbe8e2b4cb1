/** Six nodes on a ring. The only voter has no connection with the node opposite. */
import assert from "node:assert/strict";
import { pause } from "../../../lib/async/pause.ts";
import { agreedJournal, isJournalUsed } from "../../../mesh/home/mod.ts";
import { mustRun } from "../../interop/command.ts";
import { until } from "../../support/slowness.ts";
import { Lab, type LabNode } from "../lab.ts";
import type { MeshCase } from "../mesh_case.ts";

const WAIT_MS = 60_000;

export const SPARSE_AGREED: MeshCase = {
  name: "a member far from the voter uses /agreed and /n, also between two relays",
  async run({ tell }) {
    await using lab = await Lab.start(["alpha", "beta", "gamma", "delta", "epsilon", "zeta"], { degree: 2 });
    const [voter, ...others] = lab.nodes;
    await voter.run("mesh", "init", "lab", "--name", voter.name);
    const line = (await voter.run("invite", "--uses", "100")).trim();
    for (const node of others) await node.run("join", line, "--name", node.name);
    await lab.allMeet(WAIT_MS, ["direct", "relayed"]);
    const members = (await voter.status()).members.toSorted((a, b) => a.key < b.key ? -1 : 1);
    const start = members.findIndex(({ name }) => name === voter.name);
    const [, near, before, far, after] = members.map((_, at) => lab.node(members[(start + at) % 6].name));
    const relays = [before, after];

    for (const { name } of relays) await voter.run("mesh", "role", name, "relay");
    await rolesSpread(lab, 2);
    await usesAgreed(far, voter, "between relays");
    for (const { name, home } of relays) {
      const { key } = members.find((member) => member.name === name)!;
      assert.ok(!isJournalUsed(agreedJournal(home, key)), `the relay ${name} has blocks`);
    }

    for (const { name } of relays) await voter.run("mesh", "role", name, "member");
    await rolesSpread(lab, 0);
    await usesAgreed(far, voter, "by gossip");
    assert.equal(await after.run("cat", "--final", "/agreed/note"), "by gossip");

    assert.equal(await versionOf(voter, far), await versionOf(voter, near));
    await voter.run("mesh", "ping", far.name);
    await far.run("mesh", "allow", voter.name, "/data");
    await voter.run("ls", `/n/${far.name}/data`);
    const ms = await until("the voter has connections with its neighbours only", async () => {
      await pause(500);
      return await connections(voter) === 2;
    }, WAIT_MS);
    tell(`the streams for ping and /n ended after ${(ms / 1000).toFixed(0)} s`);

    await far.run("mesh", "leave", "--yes");
    await until(
      "the voter hears of the leave",
      async () => (await voter.status()).members.length === 5,
      WAIT_MS,
    );
  },
};

async function rolesSpread(lab: Lab, relays: number): Promise<void> {
  for (const node of lab.nodes) {
    const count = async () => (await node.status()).members.filter(({ role }) => role === "relay").length;
    await until(`${node.name} hears of the roles`, async () => await count() === relays, WAIT_MS);
  }
}

async function usesAgreed(far: LabNode, voter: LabNode, text: string): Promise<void> {
  const file = `${far.lab.network.folder}/note`;
  await Deno.writeTextFile(file, text);
  await voter.run("put", "--final", file, "/agreed/note");
  await until(
    "it learns of the change unasked",
    async () => (await far.try("cat", "/agreed/note")).out === text,
    WAIT_MS,
  );
  await far.run("put", "--final", file, "/agreed/answer");
  assert.equal(await voter.run("cat", "/agreed/answer"), text);
  assert.equal(await far.run("cat", "--final", "/agreed/note"), text);
  const inner = [voter.launcher, "--home", voter.home, "lock", "--nonblock", "door", "--", "true"];
  assert.equal((await far.try("lock", "door", "--", ...inner)).code, 75);
  assert.match(await far.run("mesh", "voters"), /in reach/);
}

async function versionOf(node: LabNode, other: LabNode): Promise<string> {
  const { version } = (await node.status()).members.find(({ name }) => name === other.name)!;
  assert.ok(version, `${node.name} knows the version of ${other.name}`);
  return version;
}

/** The established TCP connections of the node's host. */
async function connections({ lab, host }: LabNode): Promise<number> {
  const [program, ...words] = [...lab.network.on(host), "ss", "-Htn", "state", "established"];
  return (await mustRun(program, words)).split("\n").filter(Boolean).length;
}
