/** A mesh outlives all of its first machines, and its first release root. */
import assert from "node:assert/strict";
import { ignoreErrno } from "../../os/mod.ts";
import { Lab, type LabNode } from "../mesh/lab.ts";
import { testShort } from "../mesh/mesh_case.ts";
import { until } from "../support/slowness.ts";
import { writeTestRelease } from "./test_release.ts";
import { statusWhen } from "./updates.ts";

const NAMES = ["alpha", "beta", "gamma"];
const yaml = "update: {channel: manual, soakSeconds: 0, timeoutSeconds: 600}\n";
const WAIT_MS = 120_000;

await testShort([{
  name: "every machine is replaced, the founder first, and then the release root",
  async run({ tell }) {
    await using lab = await Lab.start(NAMES, { yaml });
    const { folder } = lab.network;
    const vault = `${folder}/vault`;
    const rootKey = `${folder}/root.key`;
    const machines = lab.nodes;
    const [founder, ...others] = machines;
    const { recovery } = JSON.parse(await founder.run("mesh", "init", "lab", "--name", "alpha", "--json"));
    await write(founder, "/data/plan", "draft");
    await founder.run("snapshot", "create", "data", "first");
    await write(founder, "/data/plan", "final");
    await founder.run("share", "data");
    await founder.run("release", "init", "--root-key", rootKey);
    for (const other of others) await join(other, other.name, await founder.run("invite", "--role", "admin"));
    await founder.run("mesh", "voters", "add", "beta", "gamma");
    const [paperKey] = /AGE-SECRET\S+/.exec(await founder.run("vault", "add", "data", vault))!;
    await Deno.writeTextFile(`${folder}/paper-key`, paperKey);
    await founder.run("release", "publish", writeTestRelease(`${folder}/9.1.0`, "9.1.0"));
    let fence = await takeLock(founder);

    for (const [i, name] of NAMES.entries()) {
      // The retired machine is always the publisher, and the only one that makes backups.
      const retired = machines[i];
      const admin = machines[(i + 1) % NAMES.length];
      await hasSameReleases(admin, retired);
      await retired.stop("SIGKILL");
      await admin.run("mesh", "voters", "remove", name);
      await write(admin, "/mesh/ctl", `revoke ${name} recovery=${recovery}\n`);
      await admin.run("release", "rekey", "--root-key", rootKey, "--yes");
      await admin.run("vault", "add", "data", vault, "--key", `${folder}/paper-key`);

      const fresh = machines[i] = await lab.add(`new-${name}`, { yaml, host: name });
      await join(fresh, name, await admin.run("invite", "--replace", name, "--role", "admin"));
      await admin.run("mesh", "voters", "add", name);
      await write(fresh, `/data/after-${name}`, name);
      for (const node of machines) await hasText(node, `/data/after-${name}`, name);
      assert.equal(await read(fresh, "/snap/data/first/plan"), "draft");
      const nextFence = await takeLock(fresh);
      assert.ok(nextFence > fence, `The fence ${nextFence} follows ${fence}`);
      fence = nextFence;
      await admin.run("vault", "sync");

      await retired.start();
      await retired.try("mkdir", `/data/by-retired-${name}`);
      await until(
        `the old ${name} is refused`,
        async () => (await retired.status()).state === "removed",
        WAIT_MS,
      );
      for (const words of [["vault", "sync"], ["lock", "--nonblock", "job", "--", "true"], ["invite"]]) {
        assert.notEqual((await retired.try(...words)).code, 0, `The old ${name} ran ${words.join(" ")}`);
      }
      assert.equal(await read(retired, `/data/after-${name}`), undefined);
      assert.equal(await read(retired, `/vol/releases/metadata/${i + 2}.root.json`), undefined);
      await lab.drop(retired);
      tell(`${name} is replaced`);
    }

    const [publisher, , last] = machines;
    await publisher.run("release", "rekey", "--root-key", rootKey, "--new-root-key", `${folder}/next.key`);
    assert.match((await publisher.try("release", "rekey", "--root-key", rootKey)).err, /not the root key/);
    await publisher.run("release", "publish", writeTestRelease(`${folder}/9.2.0`, "9.2.0"));
    await publisher.run("update", "roll", "9.2.0");
    const { nodes } = await statusWhen(
      publisher.home,
      "the roll ends",
      ({ roll }) => roll?.state !== "running",
      3 * WAIT_MS,
    );
    assert.deepEqual(
      nodes.map(({ name, version }) => `${name} ${version}`).sort(),
      NAMES.map((name) => `${name} 9.2.0`),
    );
    assert.match(await last.run("release", "list"), /9\.2\.0.*9\.1\.0/s);
    assert.ok(await takeLock(last) > fence);
    assert.equal((await last.run("history", "/data/plan")).match(/ 5 B/g)?.length, 2);

    await publisher.run("vault", "sync");
    await last.run("vault", "restore", vault, "--as", "again", "--key", `${folder}/paper-key`);
    for (const place of ["/data", "/vol/again"]) {
      assert.deepEqual((await last.run("ls", place)).trim().split(/\s+/), [
        ...NAMES.map((name) => `after-${name}`),
        "plan",
      ]);
    }
    assert.equal(await read(last, "/snap/again/first/plan"), "draft");
    await Promise.all(machines.map((node) => node.stop()));
  },
}]);

async function join(node: LabNode, name: string, invitation: string): Promise<void> {
  await node.run("join", invitation.trim(), "--name", name);
  await node.lab.subscribe(node);
}

async function takeLock(node: LabNode): Promise<bigint> {
  return BigInt(await node.run("lock", "job", "--", "printenv", "LUX9_FENCE"));
}

async function write(node: LabNode, path: string, text: string): Promise<void> {
  await using tree = await node.tree();
  await tree.writeFile(path, new TextEncoder().encode(text));
}

async function read(node: LabNode, path: string): Promise<string | undefined> {
  await using tree = await node.tree();
  return await ignoreErrno(["ENOENT"], tree.readText(path));
}

async function hasText(node: LabNode, path: string, text: string): Promise<void> {
  await until(`${node.name} has ${path}`, async () => await read(node, path) === text, WAIT_MS);
}

async function hasSameReleases(node: LabNode, publisher: LabNode): Promise<void> {
  const path = "/vol/releases/metadata/timestamp.json";
  await hasText(node, path, (await read(publisher, path))!);
}
