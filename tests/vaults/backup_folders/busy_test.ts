/** A backup of files that programs keep writing. */
import assert from "node:assert/strict";
import { randomBytes, randomInt } from "node:crypto";
import { closeSync, openSync, readFileSync, writeFileSync, writeSync } from "node:fs";
import { dirname } from "node:path";
import { Files } from "../../../faces/client/files/mod.ts";
import { restoreItems } from "../../../faces/client/restore/mod.ts";
import { restorePointsOf } from "../../../faces/client/history/mod.ts";
import { Errno } from "../../../os/mod.ts";
import { which } from "../../interop/command.ts";
import { slow } from "../../support/form.ts";
import { skipUnless } from "../../support/skip.ts";
import { inFolder, lux9 } from "../../support/lux9_command.ts";
import { startNode } from "../vault_node.ts";

/** Large enough that a write falls between two reads, even on a busy machine. */
const SIZE = 16_000_000;

slow.test("a backup has a growing log, an unfinished copy, and its last complete version", () =>
  inFolder(async (top) => {
    await using node = await startNode();
    const { on, usb, key, home } = node;
    const attempt = (...words: string[]) => lux9(...words, "--home", home);
    const restore = (volume: string, ...words: string[]) =>
      attempt("vault", "restore", volume, usb, ...key, ...words);
    const complete = randomBytes(SIZE);

    Deno.mkdirSync(`${top}/busy`);
    for (const name of ["disk.img", "app.log"]) writeFileSync(`${top}/busy/${name}`, complete);
    await on("vault", "add", `${top}/busy`, usb, ...key);
    {
      using stack = new DisposableStack();
      const image = stack.adopt(openSync(`${top}/busy/disk.img`, "r+"), closeSync);
      const log = stack.adopt(openSync(`${top}/busy/app.log`, "a"), closeSync);
      const write = () => {
        writeSync(image, randomBytes(16), 0, 16, randomInt(SIZE - 16));
        writeSync(log, "a line\n");
      };
      write();
      stack.adopt(setInterval(write, 1), clearInterval);

      const synced = await attempt("vault", "sync");
      assert.equal(synced.code, 0, synced.err);
      assert.match(synced.err, /disk.img is unfinished/);
      assert.doesNotMatch(synced.err, /app.log/);
      const { code, err } = await restore("busy", "--to", `${top}/latest`);
      assert.equal(code, 1, err);
      const restoredLog = readFileSync(`${top}/latest/app.log`);
      assert.ok(restoredLog.length > SIZE);
      assert.ok(restoredLog.equals(readFileSync(`${top}/busy/app.log`).subarray(0, restoredLog.length)));
      assert.ok(!readFileSync(`${top}/latest/disk.img`).equals(complete));
      const [, id] = err.match(/disk.img is unfinished.*--at (\w+)/)!;
      await restore("busy", "--at", id, "--to", `${top}/earlier`);
      assert.ok(readFileSync(`${top}/earlier/disk.img`).equals(complete));
      const whole = await restore("busy", "--as", "again");
      assert.equal(whole.code, 1, whole.err);
      assert.match(whole.err, new RegExp(`disk.img is unfinished.*--at ${id}`));

      const { points } = await restorePointsOf(node.client, "/vol/busy/disk.img");
      const { source } = points.find(({ isTorn }) => isTorn)!;
      await assert.rejects(node.client.readFile(source), { errno: Errno.EIO });
      assert.match(await node.client.readText("/log/errors"), new RegExp(`disk.img is torn.*Z-${id}`));
      const { skipped } = await restoreItems(
        { files: new Files(node.client), isOwner: true },
        { items: [{ path: "/data/copy", source: dirname(source) }] },
      );
      assert.deepEqual(skipped.map(({ path }) => path), ["/data/copy/disk.img"]);
      assert.match(skipped[0].reason, /torn.*last complete version/);
      assert.equal(await on("ls", "/data/copy"), "app.log\n");

      const findings = async () => {
        const { findings } = JSON.parse(await node.client.readText("/advice.json"));
        return findings.map(({ id }) => id).filter((id) => id.startsWith("unfinished-copy"));
      };
      assert.deepEqual(await findings(), []);
      // Only this isolate's clock goes ahead, so the folder's Worker keeps its times.
      const { now } = Date;
      stack.defer(() => void (Date.now = now));
      Date.now = () => now() + 25 * 3600_000;
      const finding = `unfinished-copy:${top}/busy/disk.img`;
      assert.deepEqual(await findings(), [finding]);
      assert.match((await attempt("status", "--check")).out, /! advice.*no complete copy of \S+disk.img/);
      await on("advise", "--mute", finding);
      assert.deepEqual(await findings(), []);
    }
    assert.equal((await attempt("vault", "sync")).err, "");
    assert.equal(await on("ls", "-a", "/vol/busy").then((names) => names.includes(".lux9-part")), false);
  }));

/** Keeps both ends of a file equal, through a mapping. */
const MAPPER = `
import mmap, sys, time
with open(sys.argv[1], "r+b") as file:
    mapped = mmap.mmap(file.fileno(), 0)
for count in range(10**8):
    mapped[:8] = mapped[-8:] = b"%08d" % count
    if count == 0: print(flush=True)
    time.sleep(0.0005)`;

Deno.test("a file that changes through a mapping does not pass for complete", ({ name }) =>
  inFolder(async (top) => {
    if (!skipUnless(name, { reason: "python3 is not installed", isThere: () => Boolean(which("python3")) })) {
      return;
    }
    await using node = await startNode();
    const { usb, key, home } = node;
    Deno.mkdirSync(`${top}/mapped`);
    writeFileSync(`${top}/mapped/disk.img`, new Uint8Array(SIZE).fill(48));
    await using mapper = new Deno.Command("python3", {
      args: ["-c", MAPPER, `${top}/mapped/disk.img`],
      stdout: "piped",
    }).spawn();
    for await (const _ of mapper.stdout) break;
    await lux9("vault", "add", `${top}/mapped`, usb, ...key, "--home", home);
    const synced = await lux9("vault", "sync", "--home", home);
    const restored = await lux9(
      "vault",
      "restore",
      "mapped",
      usb,
      ...key,
      "--to",
      `${top}/back`,
      "--home",
      home,
    );
    if (synced.code !== 0 || restored.code !== 0) return assert.match(synced.err + restored.err, /disk.img/);
    // The program may have had to wait for a processor during both reads.
    const bytes = readFileSync(`${top}/back/disk.img`);
    assert.ok(Math.abs(Number(`${bytes.subarray(0, 8)}`) - Number(`${bytes.subarray(-8)}`)) <= 1);
  }));

for (const flags of [[], ["--thin"]]) {
  slow.test(`a restore names a half-written file, and its last complete version ${flags}`, () =>
    inFolder(async (top) => {
      await using node = await startNode();
      const { on, usb, key, home } = node;
      const restore = (...words: string[]) =>
        lux9("vault", "restore", "work", usb, ...key, ...words, "--home", home);
      const film = `${top}/work/film.mp4`;
      const complete = randomBytes(3_000_000);
      Deno.mkdirSync(`${top}/work`);
      writeFileSync(film, complete);
      await on("vault", "add", `${top}/work`, usb, ...key, ...flags);
      {
        using stack = new DisposableStack();
        const fd = stack.adopt(openSync(film, "w"), closeSync);
        writeSync(fd, randomBytes(1_500_000));
        stack.adopt(setInterval(() => writeSync(fd, randomBytes(10)), 20), clearInterval);
        await on("vault", "sync");
        assert.match(
          await on("folder", "ls"),
          /film.mp4: (It was still being written|A program is writing it)/,
        );

        const { code, err } = await restore("--to", `${top}/latest`);
        assert.equal(code, 0, err);
        const beginning = readFileSync(`${top}/latest/film.mp4`);
        assert.ok(beginning.length >= 1_500_000);
        assert.ok(beginning.equals(readFileSync(film).subarray(0, beginning.length)));
        const [, id] = err.match(/film.mp4 is unfinished: it was still being written.*--at (\w+)/)!;
        await restore("--at", id, "--to", `${top}/earlier`);
        assert.ok(readFileSync(`${top}/earlier/film.mp4`).equals(complete));

        const whole = await restore("--as", "again");
        assert.equal(whole.code, 0, whole.err);
        assert.match(whole.err, new RegExp(`film.mp4 is unfinished.*--at ${id}`));
        const { points } = await restorePointsOf(node.client, "/vol/work/film.mp4");
        assert.equal(points.find(({ source }) => source.includes(id))!.isUnfinished, undefined);
        const { source } = points.find(({ isUnfinished }) => isUnfinished)!;
        assert.ok((await node.client.readFile(source)).length >= 1_500_000);
        const { notes } = await restoreItems(
          { files: new Files(node.client), isOwner: true },
          { items: [{ path: "/data", source: dirname(source) }], mode: "exact", dryRun: true },
        );
        assert.match(notes.join(), /film.mp4 is unfinished in this backup/);
      }
      await on("vault", "sync");
      assert.equal((await restore("--to", `${top}/finished`)).err, "");
      assert.ok(readFileSync(`${top}/finished/film.mp4`).equals(readFileSync(film)));
    }));
}
