/** A first `subscribe --sync` writes the folder while the contents arrive. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { existsSync } from "node:fs";
import { foldersOf } from "../../services/jobs/folders/folder_files.ts";
import { mustRun } from "../interop/command.ts";
import { Lab } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { PREVIOUS_RELEASE, releaseMissing, unpackRelease } from "../released/program.ts";
import { until } from "../support/slowness.ts";

const PHOTOS = Array.from({ length: 200 }, (_, i) => `album/${i}.jpg`);
const PHOTO_BYTES = 300_000;
/** At this rate, the photos take far longer than the steps that need an incomplete folder. */
const SLOW_BYTES_PER_SECOND = 200_000;
const ALBUM_SEC = 1_000_000_000;
const WAIT_MS = 120_000;

for (const release of [undefined, PREVIOUS_RELEASE]) {
  const missing = await networkMissing() ?? (release && await releaseMissing(release));
  Deno.test({
    name: `a first copy into a folder, from ${release ?? "this version"}${missing ? ` (${missing})` : ""}`,
    ignore: missing !== undefined,
    fn: (t) => firstCopy(t, release),
  });
}

function fillFolders(source: string, target: string): void {
  Deno.mkdirSync(`${source}/album`, { recursive: true });
  for (const path of PHOTOS) Deno.writeFileSync(`${source}/${path}`, randomBytes(PHOTO_BYTES));
  Deno.utimeSync(`${source}/album`, ALBUM_SEC, ALBUM_SEC);
  Deno.mkdirSync(`${target}/late`, { recursive: true });
  for (const name of ["same", "differs", "own", "secret"]) {
    Deno.writeTextFileSync(`${target}/late/${name}`, name);
  }
}

/** These are added after the photos, so their contents come last. */
function addLateFiles(source: string): void {
  Deno.mkdirSync(`${source}/late`);
  Deno.mkdirSync(`${source}/unseen`);
  Deno.writeFileSync(`${source}/unseen/photo`, randomBytes(100_000));
  Deno.writeTextFileSync(`${source}/late/.lux9ignore`, "secret\n");
  Deno.writeTextFileSync(`${source}/late/same`, "same");
  Deno.writeTextFileSync(`${source}/late/differs`, "of alpha");
  Deno.writeFileSync(`${source}/late/video`, randomBytes(20_000_000));
}

async function firstCopy(t: Deno.TestContext, release: string | undefined): Promise<void> {
  await using lab = await Lab.start(["beta"]);
  const { network } = lab;
  await network.add("alpha");
  const alpha = await lab.add("alpha", { launcher: release && await unpackRelease(release, network.folder) });
  const beta = lab.node("beta");
  const source = `${network.folder}/source`;
  const target = `${network.folder}/target`;
  fillFolders(source, target);
  await alpha.run("mesh", "init", "lab", "--name", "alpha");
  await beta.run("join", (await alpha.run("invite")).trim(), "--name", "beta");
  await alpha.run("share", source, "--sync", "--as", "v");
  addLateFiles(source);
  for (const dir of ["deleted before", "deleted during"]) {
    const bytes = randomBytes(100_000);
    for (const folder of [source, target]) {
      Deno.mkdirSync(`${folder}/${dir}`);
      Deno.writeFileSync(`${folder}/${dir}/photo`, bytes);
    }
  }
  await alpha.run("folder", "scan", source);
  Deno.removeSync(`${source}/deleted before`, { recursive: true });
  await alpha.run("folder", "scan", source);
  const config = `${alpha.home}/lux9.yaml`;
  const unlimited = Deno.readTextFileSync(config);
  Deno.writeTextFileSync(config, `${unlimited}\nmesh: {bytesPerSecond: ${SLOW_BYTES_PER_SECOND}}\n`);
  await alpha.run("apply");
  await until("beta hears of it", async () => (await beta.status()).volumes.length > 0, WAIT_MS);

  const subscribe = ["subscribe", "v", "--sync", target];
  const photosIn = (folder: string) => PHOTOS.filter((path) => existsSync(`${folder}/${path}`)).length;
  function spawnSubscribe(): Deno.ChildProcess {
    const [program, ...args] = [...network.on("beta"), beta.launcher, "--home", beta.home, ...subscribe];
    return new Deno.Command(program, { args, stdout: "null", stderr: "piped" }).spawn();
  }
  async function morePhotosAppear(): Promise<void> {
    const before = photosIn(target);
    await until("more photos appear", () => photosIn(target) > before, WAIT_MS);
  }
  async function folderState(): Promise<string> {
    await using tree = await beta.tree();
    return (await foldersOf(tree))[0].state;
  }
  async function checkIncomplete(): Promise<void> {
    assert.notEqual(await folderState(), "synced");
    assert.match(await beta.run("mesh", "status"), /arriving \d+ %, .* of 80/);
    assert.equal((await alpha.status()).volumes[0].here?.isEqual, false);
    assert.ok(photosIn(target) < PHOTOS.length);
    assert.equal(photosIn(source), PHOTOS.length);
  }

  await t.step("files appear during the transfer, which goes on after ^C", async () => {
    await using command = spawnSubscribe();
    await morePhotosAppear();
    command.kill("SIGINT");
    assert.equal((await command.output()).success, false);
    await morePhotosAppear();
    await checkIncomplete();
  });

  await t.step("files that were deleted before or during the transfer are held", async () => {
    Deno.removeSync(`${source}/deleted during`, { recursive: true });
    await using tree = await beta.tree();
    await until("both are held", async () => (await foldersOf(tree))[0].unconfirmed === 2, WAIT_MS);
    assert.doesNotMatch(await beta.run("ls", "/vol/v"), /deleted/);
    for (const dir of ["deleted before", "deleted during"]) {
      Deno.removeSync(`${target}/${dir}`, { recursive: true });
    }
    await until("none is held", async () => !(await foldersOf(tree))[0].unconfirmed, WAIT_MS);
  });

  await t.step("moving an incomplete directory moves only the files that it shows", async () => {
    Deno.renameSync(`${target}/unseen`, `${target}/trash`);
    await until("the move is noticed", async () => /trash/.test(await beta.run("ls", "/vol/v")), WAIT_MS);
    assert.match(await beta.run("ls", "/vol/v/unseen"), /photo/);
  });

  await t.step("a killed node goes on", async () => {
    await beta.stop("SIGKILL");
    await beta.start();
    await morePhotosAppear();
    await checkIncomplete();
  });

  // This takes a minute, and the sender plays no part in it.
  if (release === undefined) {
    await t.step("with the link cut, commands that wait for the folder fail", async () => {
      await network.isolate("alpha");
      const waited = await Promise.all([beta.try("status", "--wait"), beta.try("folder", "scan", target)]);
      assert.deepEqual(waited.map(({ code }) => code), [1, 1], JSON.stringify(waited));
      assert.equal(await folderState(), "incomplete");
      await using command = spawnSubscribe();
      let said = "";
      const reading = command.stderr.pipeThrough(new TextDecoderStream())
        .pipeTo(new WritableStream({ write: (text) => void (said += text) }));
      await until("subscribe says why it waits", () => said.includes("No connected node has"), WAIT_MS);
      command.kill("SIGINT");
      await reading;
      await network.heal();
      await morePhotosAppear();
    });
  }

  await t.step("the same command waits for the rest, and both folders keep their files", async () => {
    Deno.writeTextFileSync(config, unlimited);
    await Promise.all([
      beta.run(...subscribe).then(() => assert.equal(photosIn(target), PHOTOS.length)),
      beta.run("status", "--wait").then(() => assert.equal(photosIn(target), PHOTOS.length)),
      alpha.run("apply"),
    ]);
    await alpha.run("folder", "scan", source);
    await mustRun("diff", ["-r", "-x", "secret", source, target]);
    const names = Array.from(Deno.readDirSync(`${source}/late`), ({ name }) => name.split("-")[0]).sort();
    assert.deepEqual(names, [".lux9ignore", "differs", "differs.conflict", "own", "same", "video"]);
    assert.doesNotMatch(await beta.run("ls", "/vol/v/late"), /secret/);
    assert.equal(Deno.statSync(`${target}/album`).mtime?.getTime(), ALBUM_SEC * 1000);
    assert.equal((await beta.status()).volumes[0].here?.state, "whole");
    await beta.run("volume", "verify", "v");
  });
}
