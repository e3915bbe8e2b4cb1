/** Commands that start a copy on a node whose disk is too small for it. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { roomAt } from "../../state/disk/mod.ts";
import { mustRun, run } from "../interop/command.ts";
import { guard } from "../interop/guard.ts";
import { Lab, type LabNode } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { until } from "../support/slowness.ts";

const PHOTO_BYTES = 4_000_000;
const missing = Deno.uid() === 0 ? await networkMissing() : "needs root";

Deno.test({
  name: `copies onto small disks${missing ? ` (${missing})` : ""}`,
  ignore: missing !== undefined,
  fn: smallDisks,
});

function photos(folder: string, count: number): string {
  Deno.mkdirSync(folder, { recursive: true });
  for (let i = 0; i < count; i++) Deno.writeFileSync(`${folder}/${i}.jpg`, randomBytes(PHOTO_BYTES));
  return folder;
}

async function mountDisk(stack: AsyncDisposableStack, at: string, megabytes: number): Promise<string> {
  Deno.mkdirSync(at);
  stack.use(guard('umount -l "$1"', at));
  await mustRun("mount", ["-t", "tmpfs", "-o", `size=${megabytes}m,mode=700`, "tmpfs", at]);
  stack.defer(async () => void await run("umount", ["-l", at]));
  return at;
}

/** The command must name the disk and both sizes, and leave the space and the volumes as they were. */
async function refused(node: LabNode, disk: string, ...words: string[]): Promise<string> {
  const volumes = () => [...Deno.readDirSync(`${node.home}/volumes`)].map(({ name }) => name).sort();
  const before = { free: roomAt(disk).free, volumes: volumes() };
  const { code, err } = await node.try(...words);
  assert.match(
    err,
    new RegExp(`does not fit: it needs about [\\d.]+ MB on the disk at ${disk}, which has [\\d.]+ MB free`),
  );
  assert.equal(code, 1);
  assert.ok(roomAt(disk).free > before.free - PHOTO_BYTES, words.join(" "));
  assert.deepEqual(volumes(), before.volumes);
  return err;
}

async function smallDisks(t: Deno.TestContext): Promise<void> {
  await using lab = await Lab.start([]);
  const { network, network: { folder: top } } = lab;
  await using disks = new AsyncDisposableStack();
  const card = await mountDisk(disks, `${top}/beta`, 61);
  const stick = await mountDisk(disks, `${top}/stick`, 14);
  for (const name of ["alpha", "beta"]) await network.add(name);
  const alpha = await lab.add("alpha");
  const beta = await lab.add("beta");
  disks.defer(() => beta.stop());
  const source = photos(`${top}/Photos`, 12);
  photos(`${source}/2025`, 1);
  photos(`${source}/2026`, 2);
  await alpha.run("mesh", "init", "lab", "--name", "alpha");
  await alpha.run("share", source, "--sync");
  await beta.run("join", (await alpha.run("invite")).trim(), "--name", "beta");
  await beta.run("mkdir", "/data/in");
  await lab.allMeet();

  await t.step("a folder that does not fit the home is refused", async () => {
    assert.match(
      await refused(beta, card, "share", source, "--sync", "--as", "other"),
      /To use one: lux9 .*share .* --thin$/m,
    );
    await refused(beta, card, "share", source, "--as", "other");
    await refused(beta, card, "folder", "add", source, "/data/in");
    await refused(beta, card, "vault", "add", source, `${top}/vault`);
    await refused(beta, card, "put", "-r", source, "/data/in");
  });

  await t.step("a volume that does not fit the home, a folder or a vault is refused", async () => {
    assert.match(await refused(beta, card, "subscribe", "Photos"), /--contents on-demand/);
    await refused(beta, card, "subscribe", "Photos", "--sync", `${top}/target`);
    await refused(beta, card, "volume", "clone", alpha.home, "Photos");
    await refused(alpha, stick, "folder", "add", `${stick}/out`, "/vol/Photos");
    await refused(alpha, stick, "get", "-r", "/vol/Photos", stick);
    await refused(alpha, stick, "vault", "add", "Photos", stick);
    await refused(alpha, stick, "vault", "add", photos(`${top}/more`, 4), stick);
  });

  await t.step("a restore that does not fit is refused", async () => {
    Deno.writeTextFileSync(
      `${top}/key`,
      /AGE-SECRET\S+/.exec(await alpha.run("vault", "add", "Photos", `${top}/vault`))![0],
    );
    const restore = ["vault", "restore", `${top}/vault`, "--key", `${top}/key`];
    await refused(beta, card, ...restore);
    await refused(beta, stick, ...restore, "--to", `${stick}/out`);
  });

  await t.step("text that fits a vault only when compressed is backed up", async () => {
    const logs = `${top}/logs`;
    Deno.mkdirSync(logs);
    Deno.writeTextFileSync(
      `${logs}/log`,
      Array.from({ length: 200_000 }, (_, i) => `${i}`.padEnd(100)).join("\n"),
    );
    const vault = `${stick}/vault`;
    await refused(alpha, stick, "vault", "add", logs, vault, "--no-compress");
    await alpha.run("vault", "add", logs, vault);
    await alpha.run("vault", "rm", "logs", vault, "--drop", "--yes");
  });

  await t.step("duplicates, hard links, holes and ignored files are not refused", async () => {
    const folder = photos(`${top}/alike`, 1);
    for (let i = 0; i < 15; i++) {
      (i % 2 ? Deno.linkSync : Deno.copyFileSync)(`${folder}/0.jpg`, `${folder}/copy${i}`);
    }
    await mustRun("truncate", ["-s", "100M", `${folder}/sparse`]);
    await mustRun("cp", ["-rl", source, `${folder}/ignored`]);
    Deno.writeTextFileSync(`${folder}/.lux9ignore`, "ignored\n");
    const { code, err } = await beta.try("folder", "add", folder, "/data/alike");
    assert.deepEqual([code, /may not fit/.test(err)], [0, true], err);
  });

  await t.step("subfolders sync alone, and files that both sides have need no space", async () => {
    assert.match(
      (await beta.try("subscribe", "Photos/2062", "--sync", `${top}/typo`)).err,
      /has no folder 2062/,
    );
    assert.ok(!existsSync(`${card}/volumes/Photos`));
    await mustRun("cp", ["-a", `${source}/2026`, stick]);
    const { code, err } = await beta.try("subscribe", "Photos/2026", "--sync", `${stick}/2026`);
    assert.deepEqual([code, err], [0, ""]);
    await beta.run("subscribe", "Photos/2025/", "--sync", `${top}/2025`);
    await mustRun("diff", ["-r", `${source}/2025`, `${top}/2025`]);
    await refused(beta, card, "subscribe", "Photos", "--contents", "whole");
  });

  await t.step("a subfolder that was renamed elsewhere says how to follow it", async () => {
    await alpha.run("mv", "/vol/Photos/2025", "/vol/Photos/old");
    assert.match((await beta.try("folder", "scan", `${top}/2025`)).err, /renamed to NEW, run lux9 folder rm/);
    await beta.run("folder", "rm", `${top}/2025`);
    assert.match(await beta.run("folder", "add", `${top}/2025`, "/vol/Photos/old"), /in sync.*1 file/);
  });

  await t.step("a folder whose disk fills later is in sync on neither node", async () => {
    photos(`${source}/2026/late`, 2);
    await alpha.run("folder", "scan", source);
    const { code, err } = await beta.try("folder", "scan", `${stick}/2026`);
    assert.deepEqual([code, err.includes(`The disk at ${stick} has only`)], [1, true], err);
    const said = await alpha.try("folder", "scan", source);
    assert.match(said.err, /folder on beta is incomplete/);
    assert.doesNotMatch(said.out, /in sync/);
  });

  await t.step(
    "a full home gets the advice to make a folder thin, and none to remove its files",
    async () => {
      Deno.writeFileSync(`${card}/other`, new Uint8Array(roomAt(card).free));
      await until(
        "it is advised",
        async () => /lux9 folder add \S+ --thin/.test((await beta.try("advise")).out),
      );
      const purged = await beta.run("volume", "purge", "/data/alike", "--yes");
      assert.match(purged, /--thin/);
      assert.doesNotMatch(purged, /lux9 rm/);
      Deno.removeSync(`${card}/other`);
    },
  );

  await t.step("a subscription ends with advice if the disk fills while it waits", async () => {
    await alpha.run("share", `${top}/more`);
    await alpha.run("mesh", "pause", "more");
    const waiting = beta.try("subscribe", "more");
    await until(
      "it waits",
      async () => (await beta.status()).volumes.some(({ here }) => here?.name === "more"),
    );
    Deno.writeFileSync(`${card}/other`, new Uint8Array(roomAt(card).free - 2 * PHOTO_BYTES));
    await alpha.run("mesh", "resume", "more");
    const { code, err } = await waiting;
    assert.deepEqual([code, /is full, and the node goes on.*on-demand/.test(err)], [1, true], err);
    await beta.run("subscribe", "more", "--contents", "on-demand");
    Deno.removeSync(`${card}/other`);
  });

  await t.step("a folder that was refused fits as a thin one, and --thin keeps a direction", async () => {
    await beta.run("folder", "add", source, "/data/in", "--send-only", "--thin");
    assert.match(await beta.run("folder", "add", source, "--thin"), /is in sync.*\nThe folder is thin/);
    assert.match(await beta.run("folder", "ls", source), /synced, send-only, thin/);
  });
}
