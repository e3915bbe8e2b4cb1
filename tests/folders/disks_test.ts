/** Plain folders on real file systems that fill, go away, fold case and share blocks. */
import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import { statfsSync } from "node:fs";
import { setTimeout as delay } from "node:timers/promises";
import { O } from "../../9p/mod.ts";
import { liveNode } from "../../services/testing/live_node.ts";
import { IS_SHORT } from "../support/form.ts";
import { assertBytes } from "../support/assert_bytes.ts";
import { mustRun, run, which } from "../interop/command.ts";
import { guard } from "../interop/guard.ts";
import { until } from "../support/slowness.ts";
import { add, CREATE, rowsIn, sql } from "./sqlite_user.ts";
import { mountSshfs, SSH_COMMANDS, sshfsMissing } from "../bench/mount/sshfs.ts";
import { type Files, FolderNode, plain, settle, SyncedFolder } from "./synced_folder.ts";

const MIB = 1 << 20;

async function mounted(at: string, ...words: string[]): Promise<AsyncDisposable> {
  const guarded = guard('umount -l "$1"', at);
  await mustRun("mount", [...words, at]);
  return {
    async [Symbol.asyncDispose]() {
      await run("umount", ["-l", at]);
      await guarded[Symbol.asyncDispose]();
    },
  };
}

function mountLayers(layers: string, upper: string): Promise<AsyncDisposable> {
  for (const name of [upper, `${upper}.work`, "root"]) {
    Deno.mkdirSync(`${layers}/${name}`, { recursive: true });
  }
  const options = `lowerdir=${layers}/lower,upperdir=${layers}/${upper},workdir=${layers}/${upper}.work`;
  return mounted(`${layers}/root`, "-t", "overlay", "-o", options, "overlay");
}

async function image(path: string, ...mkfs: string[]): Promise<string[]> {
  await mustRun("truncate", ["-s", "320M", path]);
  await mustRun(mkfs[0], [...mkfs.slice(1), path]);
  return ["-o", "loop", path];
}

Deno.test({
  name: "plain folders on disks of their own (needs root)",
  ignore: Deno.uid() !== 0,
  async fn(t) {
    await using lab = await FolderNode.start();
    const hasLoop = (await run("losetup", ["-f"]).catch(() => undefined))?.code === 0;

    await t.step("a full disk keeps the old file, and the change comes when there is room", async () => {
      const f = lab.folder();
      await using _disk = await mounted(f.folder, "-t", "tmpfs", "-o", "size=2m", "tmpfs");
      f.write("a", "old");
      await f.add();
      await run("sh", ["-c", 'echo ballast >"$0/.lux9ignore"; cat /dev/zero >"$0/ballast"', f.folder]);
      await f.put("a", "new");
      assert.match((await f.order("wait")).reason!, /^a: .*disk is full/);
      assert.equal(Deno.readTextFileSync(f.at("a")), "old");
      Deno.removeSync(f.at("ballast"));
      await until("the change has come", () => Deno.readTextFileSync(f.at("a")) === "new", 20_000);
      await f.has({ a: "new", ".lux9ignore": "ballast\n" });
    });

    await t.step({
      name: "a database in conflict keeps its name until its replacement has room (needs sqlite3)",
      ignore: !which("sqlite3"),
      async fn() {
        const f = lab.folder();
        await using _disk = await mounted(f.folder, "-t", "tmpfs", "-o", "size=2m", "tmpfs");
        f.write(".lux9ignore", "ballast");
        await sql(f.at("db"), `${CREATE} ${add(5)}`);
        await f.add();
        const g = await lab.folder({}, f.path).add();
        await f.whilePaused(async () => {
          await sql(f.at("db"), add(1));
          await sql(g.at("db"), add(2));
          await g.order("wait");
          await run("sh", ["-c", 'cat /dev/zero >"$0/ballast"', f.folder]);
        });
        assert.match((await f.order("wait")).reason!, /disk is full/);
        assert.ok(Deno.statSync(f.at("db")).size > 0);
        Deno.removeSync(f.at("ballast"));
        await f.order("scan");
        assert.deepEqual(await rowsIn(f.folder), [6, 7]);
      },
    });

    await t.step("a folder on overlayfs syncs after its copy-up, but not in a new container", async () => {
      const { folder: layers } = lab.folder({ "lower/notes/a": "one" });
      await using stack = new AsyncDisposableStack();
      const first = await mountLayers(layers, "first");
      const f = await new SyncedFolder(lab.node, `${layers}/root/notes`, "/data/overlay").add();
      await f.whilePaused(() => Deno.writeTextFileSync(f.at("a"), " two", { append: true }));
      f.write("b", "new");
      await f.has({ a: "one two", b: "new" });
      const { state } = await f.whilePaused(async () => {
        await first[Symbol.asyncDispose]();
        stack.use(await mountLayers(layers, "second"));
        f.write("c", "other");
      });
      assert.equal(state, "missing");
      assert.deepEqual(await f.inTree(), { a: "one two", b: "new" });
    });

    await t.step("a new container with most of the files is a copy, and undoes no change", async () => {
      const { folder: layers } = lab.folder({ "lower/app/a": "1", "lower/app/b": "2", "lower/app/c": "3" });
      await using stack = new AsyncDisposableStack();
      const first = await mountLayers(layers, "first");
      const f = await new SyncedFolder(lab.node, `${layers}/root/app`, "/data/container").add();
      f.write("a", "edited");
      f.write("new", "4");
      await f.has({ a: "edited", b: "2", c: "3", new: "4" });
      const { notice } = await f.whilePaused(async () => {
        await first[Symbol.asyncDispose]();
        stack.use(await mountLayers(layers, "second"));
      });
      await f.has({ a: "edited", "a.conflict": "1", b: "2", c: "3", new: "4" });
      assert.match(notice!, /is a copy/);
    });

    await t.step({
      name: "an earlier image of the disk is a copy, and undoes no change",
      ignore: !hasLoop || which("mkfs.ext4") === undefined,
      async fn() {
        const f = lab.folder();
        let disk = `${lab.scratch}/disk.img`;
        await mustRun("mkfs.ext4", ["-q", disk, "8M"]);
        await using _disk = await mounted(f.folder, "-o", "loop", disk);
        // Another test's mount namespace can keep an image mounted after umount, so no image is overwritten or mounted twice.
        const copyDisk = (image: string) =>
          f.whilePaused(async () => {
            const script = 'mount -o remount,ro "$0"; cp "$1" "$2"; mount -o remount,rw "$0"';
            await mustRun("sh", ["-ec", script, f.folder, disk, image]);
            // The next changes must be clearly later than the image.
            await delay(100);
          });
        const replaceDisk = (image: string) =>
          f.whilePaused(async () => {
            await mustRun("sh", ["-ec", 'umount "$0"; mount -o loop "$1" "$0"', f.folder, image]);
            disk = image;
          });
        let files: Files = { a: "1", "sub/b": "2", "sub/deleted": "3" };
        for (const [name, text] of Object.entries(files)) f.write(name, text);
        await f.add();
        assert.equal((await f.whilePaused(() => Deno.removeSync(f.at("sub/deleted")))).notice, undefined);
        await f.has(files = { a: "1", "sub/b": "2" });
        for (const [name, kept] of [["new", {}], ["sub/new", {}], ["a", { "a.conflict": "1" }]] as const) {
          const earlier = `${disk}.earlier`;
          await copyDisk(earlier);
          f.write(name, "later");
          await f.has(files = { ...files, [name]: "later" });
          await settle(f);
          const { notice } = await replaceDisk(earlier);
          await f.has({ ...files, ...kept });
          assert.match(notice!, /is a copy/);
        }
      },
    });

    await t.step("a file system that is mounted over a directory hides no file from the others", async () => {
      const f = await lab.folder({ "sub/a": "1" }).add();
      {
        await using _disk = await mounted(f.at("sub"), "-t", "tmpfs", "tmpfs");
        f.write("sub/other", "2");
        assert.match((await f.order("scan")).reason!, /Another file system/);
        assert.deepEqual((await f.order("scan")).skippedMounts, ["sub"]);
        f.write(".lux9ignore", "/sub/\n");
        assert.equal((await f.order("wait")).skippedMounts, undefined);
      }
      Deno.removeSync(f.at(".lux9ignore"));
      await f.order("scan");
      await f.has({ "sub/a": "1" });
    });

    await t.step({
      name: "a disk can be unmounted, which deletes nothing, and syncs again when it is back",
      ignore: !hasLoop || which("mkfs.ext4") === undefined,
      async fn() {
        const f = lab.folder();
        const disk = await image(`${lab.scratch}/ext4`, "mkfs.ext4", "-q");
        await using _disk = await mounted(f.folder, ...disk);
        f.write("a", "1");
        await f.add();
        await until("the node lets go", async () => (await run("umount", [f.folder])).code === 0);
        await f.put("b", "2");
        assert.equal((await f.order("wait")).state, "missing");
        assert.deepEqual([f.onDisk(), await f.inTree()], [{}, { a: "1", b: "2" }]);
        await mustRun("mount", [...disk, f.folder]);
        await until("the folder has caught up", () => f.onDisk().b === "2", 20_000);
      },
    });

    if (IS_SHORT) return;

    await t.step({
      name:
        "on exFAT, names and modes that it cannot hold stay in the tree (needs exfat-fuse and exfatprogs)",
      ignore: !hasLoop || ["mkfs.exfat", "mount.exfat-fuse"].some((program) => which(program) === undefined),
      async fn() {
        const f = lab.folder();
        const disk = ["-t", "exfat-fuse", ...await image(`${lab.scratch}/exfat`, "mkfs.exfat")];
        await using _disk = await mounted(f.folder, ...disk);
        f.write("Readme", "1");
        await f.add();
        const refused = { README: "2", "a:b": "3" };
        for (const [name, text] of Object.entries({ ...refused, script: "4", Readme: "5" })) {
          await f.put(name, text);
        }
        await lab.node.client.setattr(`${f.path}/script`, { mode: 0o700 });
        await lab.node.client.symlink("script", `${f.path}/link`);
        await until("all are reported", async () => (await f.order("wait")).problems.count === 3, 20_000);
        // Its inode numbers last only as long as the mount.
        await f.whilePaused(async () => {
          await mustRun("umount", [f.folder]);
          await mustRun("mount", [...disk, f.folder]);
        });
        f.write("script", "6");
        const { problems } = await f.order("scan");
        for (const name of Object.keys(refused)) {
          assert.match(problems.first.find(({ path }) => path === name)!.reason, /cannot hold the name/);
        }
        assert.match(problems.first.find(({ path }) => path === "link")!.reason, /no symlinks/);
        assert.equal((await lab.node.client.stat(`${f.path}/Readme`)).mode & 0o777, 0o755);
        assert.deepEqual(await f.onDiskBetweenRetries(), { Readme: "5", script: "6" });
        assert.deepEqual(await f.inTree(), { ...refused, Readme: "5", script: "6" });
        assert.equal((await lab.node.client.stat(`${f.path}/script`)).mode & 0o777, 0o700);
        assert.equal(await lab.node.client.readlink(`${f.path}/link`), "script");

        // exFAT has no change time, so this copy leaves no trace in the file's attributes.
        const overwrite = (text: string) =>
          mustRun("sh", [
            "-ec",
            'printf $0 >"$1"; touch -r "$2" "$1"; cp -p "$1" "$2"',
            text,
            `${lab.scratch}/twin`,
            f.at("script"),
          ]);
        await f.whilePaused(() => overwrite("7"));
        assert.equal((await f.inTree()).script, "7");
        await overwrite("8");
        await until("the write is noticed", async () => (await f.inTree()).script === "8");

        // A stick that lacks a file may be a clone of the one that was synced.
        const { state, reason } = await f.whilePaused(() => Deno.removeSync(f.at("script")));
        assert.equal(state, "held");
        assert.match(reason!, /clone/);
        await f.order("confirm");
        assert.equal((await f.inTree()).script, undefined);
      },
    });

    await t.step({
      name: "on sshfs, a second listing is whole, and an edit without a trace is not destroyed (needs sshfs)",
      ignore: sshfsMissing() !== undefined,
      async fn() {
        await using stack = new AsyncDisposableStack();
        const mount = await mountSshfs(SSH_COMMANDS["sshfs without ssh"], lab.scratch, stack);
        const f = new SyncedFolder(lab.node, mount, "/data/sshfs");
        const { client } = lab.node;
        const writeOnServer = (text: string) => {
          for (const [name, count] of [["deleted", 1], ["large", MIB]] as const) {
            Deno.writeTextFileSync(`${mount}/../served/${name}`, text.repeat(count));
            Deno.utimeSync(`${mount}/../served/${name}`, 1e9, 1e9);
          }
        };
        writeOnServer("old");
        await f.add();
        stack.defer(async () => void await f.order("rm"));
        assert.equal((await f.status()).lacksChangeTimes, true);
        writeOnServer("new");
        await client.remove(`${f.path}/deleted`);
        await f.put("large", "replaced");
        await f.order("wait");
        const starts = Object.entries(plain(await f.inTree())).map(([name, text]) =>
          `${name} ${text.slice(0, 3)}`
        );
        assert.deepEqual(starts.sort(), ["deleted new", "large rep", "large.conflict new"]);

        await f.order("pause");
        await using server = await liveNode(`mounts: [{at: /nas, host: ${mount}}]`);
        await using directory = await server.client.open("/nas", O.RDONLY);
        for (const count of [4, 5]) {
          f.write(`file ${count}`, "");
          assert.equal((await Array.fromAsync(directory.list())).length, count);
        }
      },
    });

    await t.step({
      name: "a changed large file shares its other blocks with the old one",
      ignore: !hasLoop || which("mkfs.xfs") === undefined,
      async fn() {
        const bytes = new Uint8Array(randomBytes(12 * MIB));
        const f = lab.folder();
        f.write("big", bytes);
        await f.add();
        const g = lab.folder({}, f.path);
        await using _disk = await mounted(g.folder, ...await image(`${lab.scratch}/xfs`, "mkfs.xfs", "-q"));
        await g.add();
        // It keeps the old file's blocks in use.
        using _old = Deno.openSync(g.at("big"));
        const free = () => statfsSync(g.folder).bfree * statfsSync(g.folder).bsize;
        const before = free();
        f.write("big", bytes.fill(7, 5.5 * MIB, 5.6 * MIB));
        await f.order("wait");
        await g.order("wait");
        assertBytes(Deno.readFileSync(g.at("big")), bytes);
        assert.ok(before - free() < 6 * MIB, `${before - free()} bytes were taken`);
      },
    });
  },
});
