import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab, type LabNode } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { GUEST_RELEASE, releaseMissing, unpackRelease } from "../released/program.ts";
import { IS_SHORT, slow } from "../support/form.ts";
import { until } from "../support/slowness.ts";
import { LAUNCHER } from "../../os/mod.ts";

const NAMES = ["owner", "attic", "guest"];
const WAIT_MS = 60_000;

/** The owner's folder `plans` is backed up to attic, and shared with the guest. */
async function sharePlans(lab: Lab): Promise<{ plans: string; key: string }> {
  const [owner, attic, guest] = lab.nodes;
  const plans = `${lab.network.folder}/plans`;
  const key = `${lab.network.folder}/key`;
  await Deno.mkdir(plans);
  await Deno.writeTextFile(`${plans}/contract.pdf`, "draft");
  await Deno.writeTextFile(`${plans}/.lux9ignore`, "secret\n");
  await owner.run("mesh", "init", "lab", "--name", "owner");
  await owner.run("share", plans, "--sync");
  await attic.run("join", (await owner.run("invite", "--role", "vault")).trim(), "--name", "attic");
  await until("the owner meets attic", async () => await owner.wayTo("attic") === "direct", WAIT_MS);
  await guest.run("join", (await owner.run("invite", "--only", "plans")).trim(), "--name", "guest");
  await lab.allMeet(WAIT_MS);
  await Deno.writeTextFile(
    key,
    JSON.parse(await owner.run("vault", "add", "plans", "attic", "--json")).paperKey,
  );
  await guest.run("subscribe", "plans");
  await guest.run("vault", "sync");
  return { plans, key };
}

async function put(node: LabNode, name: string, text: string): Promise<void> {
  const file = `${node.lab.network.folder}/scratch`;
  await Deno.writeTextFile(file, text);
  await node.run("put", file, `/vol/plans/${name}`);
}

/** Updates the vault from the owner, and restores it with the owner's paper. Returns the texts by name. */
async function backedUp(lab: Lab, key: string): Promise<Record<string, string>> {
  const [owner] = lab.nodes;
  const to = await Deno.makeTempDir({ dir: lab.network.folder });
  await owner.run("vault", "sync");
  await owner.run("vault", "restore", "attic", "--key", key, "--to", to);
  return Object.fromEntries(
    Deno.readDirSync(to).map(({ name }) => [name, Deno.readTextFileSync(`${to}/${name}`)]),
  );
}

interopTest("a guest changes the files, but not their backup", await networkMissing(), async (t) => {
  await using lab = await Lab.start(NAMES);
  const [owner, , guest] = lab.nodes;
  const { plans, key } = await sharePlans(lab);

  await t.step("its commands are refused on a vault node and on the owner's disk", async () => {
    const disk = `${lab.network.folder}/disk`;
    for (const node of [owner, guest]) await node.run("vault", "add", "plans", disk);
    for (const vault of ["attic", disk]) {
      for (
        const [verb, ...flags] of [
          ["add", "--new-key"],
          ["rm", "--drop", "--yes"],
          ["rm", "--drop", "--dry-run"],
          ["prune", "--shorten", "--key", key, "--yes"],
        ]
      ) {
        const { out, err } = await guest.try("vault", verb, "plans", vault, ...flags);
        assert.match(err, /This node is a guest/, `${verb} ${flags}`);
        assert.doesNotMatch(out, /AGE-SECRET/);
      }
    }
    for (const node of [owner, guest]) await node.run("vault", "rm", "plans", disk);
  });

  if (IS_SHORT) return;

  await t.step("a member stores its changes", async () => {
    await put(guest, "idea", "from the guest");
    await guest.run("vault", "sync");
    await put(guest, "idea", "second thoughts");
    await guest.run("status", "--wait", "--check");
    assert.equal((await backedUp(lab, key)).idea, "second thoughts");
  });

  await t.step("a new folder takes the volume's rules without a question", async () => {
    const theirs = `${lab.network.folder}/theirs`;
    await Deno.mkdir(theirs);
    await Deno.writeTextFile(`${theirs}/secret`, "private");
    await guest.run("folder", "add", theirs, "/vol/plans");
    assert.ok(existsSync(`${theirs}/.lux9ignore`));
    assert.doesNotMatch(await guest.run("ls", "/vol/plans"), /secret/);
  });

  await t.step("its ignore rule waits for the owner, who can undo or accept it", async () => {
    const isAsking = async () => /Another node has changed/.test(await owner.run("folder", "ls"));
    await put(guest, ".lux9ignore", "secret\n*.pdf\n");
    await until("the owner is asked", isAsking, WAIT_MS);
    await Deno.writeTextFile(`${plans}/contract.pdf`, "signed");
    await Deno.writeTextFile(`${plans}/invoice.pdf`, "new");
    const files = await backedUp(lab, key);
    assert.deepEqual([files["contract.pdf"], files["invoice.pdf"]], ["signed", "new"]);
    const { code, out } = await owner.try("status", "--check");
    assert.notEqual(code, 0);
    await owner.run(.../lux9\s+(put\s+\S+\s+\S+)\s+undoes/.exec(out)![1].split(/\s+/));
    await owner.run("status", "--wait", "--check");

    await put(guest, ".lux9ignore", "*.pdf\n");
    await until("the owner is asked again", isAsking, WAIT_MS);
    await owner.run("folder", "confirm", plans);
    assert.equal(await Deno.readTextFile(`${plans}/.lux9ignore`), "*.pdf\n");
    await put(owner, ".lux9ignore", "*.pdf\n*.tmp\n");
    await owner.run("folder", "scan", plans);
    assert.equal(await Deno.readTextFile(`${plans}/.lux9ignore`), "*.pdf\n*.tmp\n");
  });
});

slow(interopTest)(
  "the owner takes back a vault whose key a guest has set under 0.3.0, and the guest keeps its claim",
  await networkMissing() ?? await releaseMissing(GUEST_RELEASE),
  async () => {
    await using lab = await Lab.start([]);
    const launcher = await unpackRelease(GUEST_RELEASE, lab.network.folder);
    for (const name of NAMES) {
      await lab.network.add(name);
      await lab.add(name, { launcher });
    }
    const [owner, , guest] = lab.nodes;
    const { key } = await sharePlans(lab);
    await guest.run("volume", "cache", "plans", "1MB");
    await guest.run("vault", "add", "plans", "attic", "--new-key");
    await owner.run("vault", "sync");

    for (const node of lab.nodes) await node.stop();
    for (const node of lab.nodes) {
      node.launcher = LAUNCHER;
      await node.start();
    }
    await lab.allMeet(WAIT_MS);
    const { err } = await owner.try("vault", "sync");
    assert.match(err, /The guest guest may have set its paper key.*vault add plans attic --key -/);
    await owner.run("vault", "add", "plans", "attic", "--key", key, "--new-key");
    assert.doesNotMatch(await owner.run("vault", "ls"), /may have set/);

    const large = Array.from({ length: 80_000 }, () => crypto.randomUUID()).join();
    await put(guest, "large", large);
    assert.ok((await backedUp(lab, key)).large === large);
    await until("the guest evicts under its claim", async () => {
      const { code, out } = await guest.try("volume", "cache", "plans", "1MB", "--vault", "attic", "--json");
      return code === 0 && JSON.parse(out).bytes <= 1e6;
    }, WAIT_MS);
    assert.match(await owner.run("vault", "ls"), /replica with a cache limit, on guest/);
    await owner.stop();
    assert.ok(await guest.run("cat", "/vol/plans/large") === large);
  },
);
