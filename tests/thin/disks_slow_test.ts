/** Thin folders on disks that are full, small, slow or without hard links, in a mesh with the release before them. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { foldersOf } from "../../services/jobs/folders/folder_files.ts";
import { roomAt } from "../../state/disk/mod.ts";
import { KEPT_DIRECTORY } from "../../state/store/thin_rows.ts";
import { limitRate, removeRateLimit } from "../bench/far_link.ts";
import { mustRun, run, which } from "../interop/command.ts";
import { guard } from "../interop/guard.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab, type LabNode } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { GUEST_RELEASE, PREVIOUS_RELEASE, releaseMissing, unpackRelease } from "../released/program.ts";
import { assertBytes } from "../support/assert_bytes.ts";
import { until, within } from "../support/slowness.ts";
import { addOnCard, LoopDisk, loopDisksMissing } from "./loop_disk.ts";
import { below, listingOf } from "./photo_model.ts";
import { LAUNCHER } from "../../os/mod.ts";
import * as fs from "node:fs";

const MB = 1_000_000;
const missing = await loopDisksMissing() ?? await networkMissing() ?? await releaseMissing(GUEST_RELEASE);

async function stateOf(node: LabNode): Promise<string> {
  await using tree = await node.tree();
  return (await foldersOf(tree)).map(({ state, reason }) => `${state} ${reason ?? ""}`).join();
}

async function untilEqual(one: string, other: string): Promise<void> {
  const differs = async () => (await run("diff", ["-rq", "-x", KEPT_DIRECTORY, one, other])).stdout;
  await until(`${other} is equal`, async () => await differs() === "", 60_000).catch(async () =>
    assert.fail(await differs())
  );
}

function usedBytes({ at }: LoopDisk): number {
  return roomAt(at).bytes - roomAt(at).available;
}

interopTest("thin folders on real disks", missing, async (t) => {
  await using lab = await Lab.start([]);
  await using stack = new AsyncDisposableStack();
  const top = lab.network.folder;
  // It has no thin folders, and fills the disk with its copy of the folder.
  const release = await unpackRelease(GUEST_RELEASE, top);
  const large = stack.use(await LoopDisk.make(`${top}/large`, 170));
  const { node: alpha, card: full } = await addOnCard(stack, lab, "alpha", 150, { launcher: release });
  const { node: beta, card } = await addOnCard(stack, lab, "beta", 40);
  const [source, target] = [full, large].map(({ at }) => `${at}/photos`);
  const join = async (node: LabNode) =>
    node.run("join", (await alpha.run("invite")).trim(), "--name", node.name);
  fs.mkdirSync(source);
  for (let i = 0; i < 10; i++) fs.writeFileSync(`${source}/${i}.jpg`, randomBytes(4 * MB));
  fs.writeFileSync(`${source}/film`, randomBytes(50 * MB));
  await alpha.run("mesh", "init", "lab", "--name", "alpha");

  await t.step("a folder becomes thin on a disk that 0.3.0 has filled", async () => {
    assert.notEqual((await alpha.try("share", source, "--sync")).code, 0);
    await alpha.stop();
    await full.fill();
    alpha.launcher = LAUNCHER;
    await alpha.start();
    await alpha.run("folder", "add", source, "--thin");
    fs.rmSync(`${full.at}/filler`);
    await until("the copy is freed", () => usedBytes(full) < 115 * MB, 30_000);
    await alpha.run("share", "photos");
  });

  await t.step("a file that is larger than the card arrives, and resumes after a kill", async () => {
    await join(beta);
    await limitRate(lab.network, 100);
    const subscribing = beta.try("subscribe", "photos", "--sync", target, "--thin");
    const arrived = () =>
      fs.globSync(`${target}/.lux9-*`).map((path) =>
        (fs.statSync(path, { throwIfNoEntry: false })?.blocks ?? 0) * 512
      );
    await until("half of the film is there", () => Math.max(...arrived()) > 25 * MB, 60_000);
    await beta.stop("SIGKILL");
    await subscribing;
    await removeRateLimit(lab.network);
    const lacking = 90 * MB - 4 * MB * fs.globSync(`${target}/*.jpg`).length;
    const sent = () =>
      Number(/eth0:(?: +\d+){8} +(\d+)/.exec(fs.readFileSync(`/proc/${alpha.node.pid}/net/dev`, "utf8"))![1]);
    const before = sent();
    await beta.start();
    await untilEqual(source, target);
    assert.ok(sent() - before < lacking - 10 * MB, `${sent() - before} of ${lacking} bytes were sent again`);
  });

  await t.step("the previous release subscribes, changes a file, and restores the vault", async () => {
    await lab.network.add("old");
    const old = await lab.add("old", { launcher: await unpackRelease(PREVIOUS_RELEASE, top) });
    await join(old);
    await old.run("subscribe", "photos", "--sync", `${top}/of-old`);
    fs.appendFileSync(`${top}/of-old/1.jpg`, "more");
    for (const folder of [source, target]) await untilEqual(`${top}/of-old`, folder);
    fs.writeFileSync(
      `${top}/key`,
      /AGE-SECRET\S+/.exec(await beta.run("vault", "add", "photos", `${top}/vault`))![0],
    );
    await old.run(
      "vault",
      "restore",
      "photos",
      `${top}/vault`,
      "--key",
      `${top}/key`,
      "--to",
      `${top}/restored`,
    );
    assert.deepEqual(listingOf(`${top}/restored`), listingOf(source));
  });

  await t.step(
    "a version that is overwritten after it has lost a conflict leaves no unreadable file",
    async () => {
      await using tree = await alpha.tree();
      const save = (folder: string) => fs.writeFileSync(`${folder}/3.jpg`, randomBytes(2 * MB));
      const conflicts = async () => (await alpha.run("ls", "/vol/photos")).match(/conflict/g)?.length;
      await tree.writeFile("/mesh/ctl", "pause");
      for (const [node, folder] of [[alpha, source], [beta, target]] as const) {
        save(folder);
        await node.run("folder", "scan", folder);
      }
      await alpha.run("folder", "pause", source);
      save(source);
      const latest = [source, target].map((folder) => listingOf(folder)["3.jpg"]);
      await tree.writeFile("/mesh/ctl", "resume");
      await until("the conflict is known", async () => await conflicts() === 1, 30_000);
      await alpha.run("folder", "resume", source);
      await untilEqual(source, target);
      await until(
        "both are synced",
        async () => await stateOf(alpha) + await stateOf(beta) === "synced synced ",
        20_000,
      );
      assert.deepEqual(Object.values(below(listingOf(source), "3.jpg")).sort(), latest.sort());
    },
  );

  await t.step("a subfolder is synced alone", async () => {
    fs.mkdirSync(`${source}/sub`);
    fs.writeFileSync(`${source}/sub/small`, randomBytes(200_000));
    fs.writeFileSync(`${source}/sub/large`, randomBytes(2 * MB));
    await untilEqual(source, target);
    await lab.network.add("gamma");
    const gamma = await lab.add("gamma");
    await join(gamma);
    await gamma.run("subscribe", "photos/sub", "--sync", `${top}/sub`, "--thin");
    assert.deepEqual(listingOf(`${top}/sub`), listingOf(`${source}/sub`));
  });

  await t.step("a sparse file needs room only for its data, and a hard link none", async () => {
    fs.writeFileSync(`${source}/sparse`, randomBytes(2 * MB));
    fs.truncateSync(`${source}/sparse`, 200 * MB);
    fs.linkSync(`${source}/4.jpg`, `${source}/link`);
    await untilEqual(source, target);
    assert.equal(fs.statSync(`${target}/link`).nlink, 2);
    fs.rmSync(`${source}/sparse`);
  });

  await t.step("a change waits for room and says so, and the vault gets it meanwhile", async () => {
    await large.fill();
    const old = fs.readFileSync(`${target}/2.jpg`);
    fs.writeFileSync(`${source}/2.jpg`, randomBytes(4 * MB));
    await until("the change waits", async () => /2\.jpg.*full/.test(await stateOf(beta)), 30_000);
    assertBytes(fs.readFileSync(`${target}/2.jpg`), old);
    await beta.try("vault", "sync");
    await beta.run(
      "vault",
      "restore",
      "photos",
      `${top}/vault`,
      "--key",
      `${top}/key`,
      "--to",
      `${top}/later`,
    );
    assert.deepEqual(listingOf(`${top}/later`), listingOf(source));
    fs.rmSync(`${large.at}/filler`);
    await untilEqual(source, target);
  });

  await t.step(
    "an old version that is larger than the card stays in the folder, until it expires",
    async () => {
      const film = fs.readFileSync(`${source}/film`);
      await beta.run("snapshot", "create", "photos", "before");
      fs.rmSync(`${source}/film`);
      await untilEqual(source, target);
      assert.ok(roomAt(card.at).free > 5 * MB);
      await using tree = await beta.tree();
      assertBytes(await tree.readFile("/snap/photos/before/film"), film);
      await large.fill();
      fs.writeFileSync(`${source}/new.jpg`, randomBytes(4 * MB));
      await until(
        "the advice names history",
        async () => /full.*volume purge.*snapshots/.test(await stateOf(beta)),
        30_000,
      );
      await beta.run("snapshot", "rm", "photos", "before");
      // No command frees the film: it is larger than the limit of history.
      await untilEqual(source, target);
    },
  );
});

const exfatMissing = ["mkfs.exfat", "mount.exfat-fuse"].every((program) => which(program))
  ? undefined
  : "needs exfat-fuse and exfatprogs";

interopTest("a thin folder on exFAT", missing ?? exfatMissing, async (t) => {
  await using lab = await Lab.start([]);
  await using stack = new AsyncDisposableStack();
  const stick = `${lab.network.folder}/stick`;
  fs.mkdirSync(stick);
  await mustRun("truncate", ["-s", "300M", `${stick}.img`]);
  await mustRun("mkfs.exfat", [`${stick}.img`]);
  stack.use(guard('pkill -CONT -f "exfat-fuse.*$1"; umount -l "$1"', stick));
  await mustRun("mount", ["-t", "exfat-fuse", "-o", "loop", `${stick}.img`, stick]);
  stack.defer(async () => void await run("umount", ["-l", stick]));
  const { node } = await addOnCard(stack, lab, "alpha", 40);
  const film = randomBytes(15 * MB);
  fs.writeFileSync(`${stick}/film`, film);
  fs.writeFileSync(`${stick}/note`, "text");
  await node.run("folder", "add", stick, "/data/stick", "--thin");
  await using tree = await node.tree();

  await t.step("a disk that does not answer does not hold up the node", async () => {
    const signal = (name: string) => mustRun("pkill", [name, "-f", `exfat-fuse.*${stick}`]);
    await signal("-STOP");
    const reading = tree.readFile("/data/stick/film");
    try {
      assert.equal(await within(500, reading), undefined);
      const others = async () => {
        await tree.writeFile("/data/other", "written");
        await node.run("volume", "create", "second");
        await node.try("status");
        return await tree.readText("/data/other");
      };
      assert.equal(await within(30_000, others()), "written");
    } finally {
      await signal("-CONT");
    }
    assertBytes(await reading, film);
  });

  await t.step("without hard links an old version is copied, and a purge removes it", async () => {
    await node.run("snapshot", "create", "data", "before");
    await tree.remove("/data/stick/film");
    await node.run("folder", "scan", stick);
    assert.deepEqual(fs.readdirSync(stick).sort(), [KEPT_DIRECTORY, "note"]);
    assertBytes(await tree.readFile("/snap/data/before/stick/film"), film);
    await node.run("snapshot", "rm", "data", "before");
    await node.run("volume", "purge", "data", "--yes");
    assert.deepEqual(fs.readdirSync(stick), ["note"]);
  });
});
