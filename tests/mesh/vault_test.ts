import assert from "node:assert/strict";
import { fuseMissing } from "../../cli/mount/fuse_missing.ts";
import { run } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { IS_SHORT, slow } from "../support/form.ts";
import { until } from "../support/slowness.ts";
import { Lab, type LabNode } from "./lab.ts";
import { networkMissing } from "./network.ts";

const WAIT_MS = 60_000;

const read = (node: LabNode, ...path: string[]) =>
  node.node.asOwner((client) => client.get(client.root, ...path)).catch(() => undefined);
const shows = (node: LabNode, name: string, text: string) =>
  until(`${node.name} has ${name}`, async () => await read(node, "data", name) === text, WAIT_MS);
const isCurrent = (node: LabNode) =>
  until(`the vault of ${node.name} is current`, async () => {
    return JSON.parse(await read(node, "vaults.json") ?? "{}").vaults?.[0]?.state === "current";
  }, WAIT_MS);

interopTest(
  "nodes that are never online together exchange through a vault node",
  await networkMissing(),
  async (t) => {
    await using lab = await Lab.start(["alpha", "beta", "attic"]);
    const [alpha, beta, attic] = lab.nodes;
    const [key, scratch] = ["paper-key", "scratch"].map((name) => `${lab.network.folder}/${name}`);
    const stored = `${attic.home}/vaults/stored`;
    const put = async (node: LabNode, name: string, text: string) => {
      await Deno.writeTextFile(scratch, text);
      await node.run("put", scratch, `/data/${name}`);
    };
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    await attic.run("join", (await alpha.run("invite", "--role", "vault")).trim(), "--name", "attic");
    await beta.run("join", (await alpha.run("invite")).trim(), "--name", "beta");
    await lab.allMeet(WAIT_MS);
    await beta.stop();

    await t.step("the vault gets a shared volume only encrypted", async () => {
      assert.equal((await attic.status()).role, "vault");
      await put(alpha, "MARKER-name", "MARKER-content");
      assert.match((await alpha.try("vault", "add", "data", "attic")).err, /lux9 share data first/);
      await alpha.run("share", "data");
      await until("attic hears of the volume", async () => (await attic.status()).volumes.length > 0);
      assert.match((await attic.try("subscribe", "data")).err, /not shared with this node/);
      await Deno.writeTextFile(
        key,
        JSON.parse(await alpha.run("vault", "add", "data", "attic", "--json")).paperKey,
      );
      await run("cp", ["-a", stored, `${scratch}-old`]);
      // The node stores this as it stops.
      await put(alpha, "last", "MARKER-last");
      await alpha.stop();
    });

    if (IS_SHORT) return;

    await t.step("a first copy comes from the vault, and changes go both ways", async () => {
      await beta.start();
      await lab.subscribe(beta);
      await shows(beta, "MARKER-name", "MARKER-content");
      await shows(beta, "last", "MARKER-last");
      await put(beta, "answer", "MARKER-answer");
      await isCurrent(beta);
      await beta.stop();
      await alpha.start();
      await shows(alpha, "answer", "MARKER-answer");
      await alpha.run(
        "vault",
        "restore",
        "attic",
        "--key",
        key,
        "--path",
        "answer",
        "--to",
        `${scratch}-got`,
      );
      assert.equal(await Deno.readTextFile(`${scratch}-got/answer`), "MARKER-answer");
      assert.equal((await run("grep", ["-rl", "MARKER", attic.home])).stdout, "");
      assert.equal((await run("find", [attic.home, "-name", "*MARKER*"])).stdout, "");
    });

    await t.step("its restore points are files", async () => {
      assert.equal(await alpha.run("cat", "/restore-points/attic/data/latest/answer"), "MARKER-answer");
      if (fuseMissing()) return;
      await Deno.mkdir(`${scratch}-mount`);
      await alpha.run("vault", "mount", "attic", `${scratch}-mount`, "--key", key);
      const { stdout, stderr } = await run("cat", [`${scratch}-mount/data/latest/answer`]);
      await alpha.run("umount", `${scratch}-mount`);
      assert.equal(stdout, "MARKER-answer", stderr);
    });

    await t.step("an old state is noticed, reported and repaired", async () => {
      await isCurrent(alpha);
      await attic.stop();
      await run("sh", ["-c", 'rm -r "$0" && mv "$1" "$0"', stored, `${scratch}-old`]);
      await attic.start();
      await until("alpha notices", async () => /old state/.test(await read(alpha, "status") ?? ""), WAIT_MS);
      assert.match(await alpha.run("why", "/vaults"), /data in attic: The vault serves an old state/);
      await isCurrent(alpha);
      assert.match(
        await alpha.run("vault", "check", "--key", key),
        /data in attic: the state of .* can be restored/,
      );
    });

    await t.step(
      "after a revocation the head has one reader less; the vault's folder and the paper key restore all",
      async () => {
        const readers = async () => {
          const { stdout } = await run("sh", ["-c", 'grep -ac "^-> X25519" "$0"/*/*.head', stored]);
          return Number(stdout);
        };
        const before = await readers();
        await alpha.run("mesh", "revoke", "beta");
        await until("the head is sealed anew", async () => await readers() === before - 1, WAIT_MS);
        for (const node of [alpha, beta]) await lab.drop(node);
        await lab.network.add("fresh");
        const fresh = await lab.add("fresh");
        assert.match(
          await fresh.run("vault", "restore", stored, "--key", key),
          /the state of 20.* restored at \/data/,
        );
        await shows(fresh, "answer", "MARKER-answer");
        await shows(fresh, "MARKER-name", "MARKER-content");
        assert.match(
          (await fresh.try("vault", "restore", stored, "--key", key)).err,
          /choose another name with --as/,
        );
      },
    );
  },
);

slow(interopTest)(
  "a reader only fetches from a vault node",
  await networkMissing(),
  async () => {
    await using lab = await Lab.start(["alpha", "attic", "guest"]);
    const [alpha, attic, guest] = lab.nodes;
    await alpha.run("mesh", "init", "lab", "--name", "alpha");
    for (const [node, role] of [[attic, "vault"], [guest, "reader"]] as const) {
      await node.run("join", (await alpha.run("invite", "--role", role)).trim(), "--name", node.name);
    }
    await alpha.run("mkdir", "/data/folder");
    await alpha.run("share", "data");
    await until("attic hears of the volume", async () => (await attic.status()).volumes.length > 0, WAIT_MS);
    await alpha.run("vault", "add", "data", "attic");
    await alpha.stop();
    const files = async () => (await run("ls", ["-R", `${attic.home}/vaults/stored`])).stdout;
    const before = await files();
    await lab.subscribe(guest);
    await isCurrent(guest);
    assert.equal(await guest.run("ls", "/data"), "folder/\n");
    assert.match(
      (await guest.try("vault", "rm", "data", "attic", "--drop", "--yes")).err,
      /does not let this node write/,
    );
    assert.equal(await files(), before);
    await isCurrent(guest);
    await alpha.start();
    await until("alpha meets attic", async () => await alpha.wayTo("attic") !== "away", WAIT_MS);
    await alpha.run("vault", "rm", "data", "attic", "--drop", "--yes");
    assert.doesNotMatch(await files(), /lux9-[0-9a-f]{32}/);
  },
);

slow(interopTest)(
  "a lost node's changes in a vault outlast its removal",
  await networkMissing(),
  async () => {
    await using lab = await Lab.start(["alpha", "beta"]);
    const [alpha] = lab.nodes;
    const { disk, carried } = await loseBeta(lab);
    await Deno.rename(carried, disk);
    await alpha.run("mesh", "revoke", "beta");
    await alpha.try("vault", "sync");
    assert.equal(await read(alpha, "data", "photo"), "the last one");
  },
);

slow(interopTest)(
  "a lost node's changes in an unread vault can be rescued",
  await networkMissing(),
  async () => {
    await using lab = await Lab.start(["alpha", "beta"]);
    const [alpha] = lab.nodes;
    const { disk, carried, key } = await loseBeta(lab);
    const { code, err } = await alpha.try("mesh", "revoke", "beta");
    assert.equal(code, 0);
    assert.match(err, /could not be read.*untrusted restore points.*vault history data/);
    await Deno.rename(carried, disk);
    await alpha.try("vault", "sync");
    assert.equal(await read(alpha, "data", "photo"), undefined);
    const points: { id: string; isUntrusted?: boolean }[] = JSON.parse(
      await alpha.run("vault", "history", disk, "--key", key, "--json"),
    );
    const { id } = points.findLast(({ isUntrusted }) => isUntrusted)!;
    await alpha.run("vault", "restore", "data", disk, "--at", id, "--as", "rescued", "--key", key);
    assert.equal(await read(alpha, "vol", "rescued", "photo"), "the last one");
  },
);

/** Leaves beta's last photo only in the vault at `carried`, which alpha expects at `disk`. */
async function loseBeta(lab: Lab): Promise<{ disk: string; carried: string; key: string }> {
  const [alpha, beta] = lab.nodes;
  const [disk, carried, photo] = ["disk", "carried", "photo"].map((name) => `${lab.network.folder}/${name}`);
  await alpha.run("mesh", "init", "lab", "--name", "alpha");
  await beta.run("join", (await alpha.run("invite")).trim(), "--name", "beta");
  await alpha.run("share", "data");
  await lab.subscribe(beta);
  const key = `${lab.network.folder}/paper-key`;
  await Deno.writeTextFile(key, /AGE-SECRET-KEY-\w+/.exec(await alpha.run("vault", "add", "data", disk))![0]);
  await alpha.stop();
  await Deno.rename(disk, carried);
  await Deno.writeTextFile(photo, "the last one");
  await beta.run("put", photo, "/data/photo");
  await beta.try("vault", "add", "data", carried);
  await beta.stop();
  await alpha.start();
  await until("alpha misses the disk", async () => /"away"/.test(await read(alpha, "vaults.json") ?? ""));
  return { disk, carried, key };
}
