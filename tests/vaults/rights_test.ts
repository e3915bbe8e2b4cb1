/** A folder's owners, ACLs and gaps, through a vault and back. */
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { IS_SHORT, slow } from "../support/form.ts";
import { inFolder, lux9 } from "../support/lux9_command.ts";
import { startNode } from "./vault_node.ts";

const ignore = Deno.uid() !== 0 || spawnSync("setfacl", ["--version"]).status !== 0;

Deno.test("owners, mode bits and ACLs come back from a vault", { ignore }, (t) =>
  inFolder(async (top) => {
    const sh = (script: string) => execFileSync("sh", ["-ec", script], { cwd: top, encoding: "utf8" });
    const listing = (folder: string) =>
      sh(`cd ${folder}; find . -printf '%p %m %U:%G\\n' | sort; find . ! -type l | sort | xargs getfacl -ns`);
    await using node = await startNode();
    const { on, usb, key } = node;
    const vault = async (...words: string[]) => {
      const result = await lux9("vault", ...words, usb, ...key, "--home", node.home);
      assert.equal(result.code, 0, result.err);
      return result;
    };
    sh(`mkdir -p srv/team; cd srv; echo a >team/plain; echo b >secret; ln secret again; ln -s secret link
      head -c 2000000 /dev/urandom >tool; chown 33:34 tool; chmod 6755 tool; chown -h 35:36 link
      chmod 600 secret; setfacl -m u:1234:rw secret; chgrp 50 team; chmod 3770 team; setfacl -dm g:60:rwx team
      chown 37:38 .; chmod 750 .; setfacl -m u:1235:rx .`);
    await on("vault", "add", `${top}/srv`, usb, "--thin", ...key);

    await t.step("--to restores them, and inherits no ACL", async () => {
      sh("mkdir shared; setfacl -dm u:999:rwx shared");
      assert.equal((await vault("restore", "--to", `${top}/shared/out`)).err, "");
      assert.equal(listing("shared/out"), listing("srv"));
    });

    await t.step("the tree of points shows no ACL's mask as the group's access", async () => {
      const name = (await on("ls", "/restore-points")).trim();
      assert.match(await on("ls", "-l", `/restore-points/${name}/srv/latest`), /^-rw------- .* secret$/m);
    });

    await t.step("a target with other files keeps its own rights", async () => {
      sh("mkdir -m 1777 busy; : >busy/other");
      assert.match((await vault("restore", "--to", `${top}/busy`)).err, /has other files too/);
      assert.equal(sh("stat -c '%a %u' busy"), "1777 0\n");
    });

    if (IS_SHORT) return;

    await t.step("a mere chown, chmod or setfacl reaches the next point", async () => {
      sh(
        "cd srv; chown -h 40 . link team/plain; chmod u-s tool; setfacl -m u:1236:r secret; setfacl -dm u:7:r team",
      );
      await on("vault", "sync");
      await vault("restore", "--to", `${top}/changed`);
      assert.equal(listing("changed"), listing("srv"));
      const { out } = await vault("history");
      await on("vault", "sync");
      assert.equal((await vault("history")).out, out);
    });

    await t.step("the folder of a restored volume gets all but setuid and setgid", async () => {
      for (const [name, ...words] of [["whole"], ["point", "--path", "/"]]) {
        assert.match(
          (await vault("restore", "--as", name, ...words)).err,
          /never gets setuid.* 1 of the files/,
        );
        await on("folder", "add", `${top}/${name}`, `/vol/${name}`);
        assert.equal(listing(name), listing("srv").replace("tool 2755", "tool 755"));
      }
    });

    await t.step("with damaged rights, the folder's files are private", async () => {
      Deno.writeTextFileSync(`${node.home}/volumes/point/restored-rights.sqlite`, "damaged".repeat(100));
      const { err } = await lux9("folder", "add", `${top}/private`, "/vol/point", "--home", node.home);
      assert.match(err, /restored files is unknown/);
      assert.equal(sh("stat -c %a private/secret"), "600\n");
    });

    await t.step("a file that sync replaces keeps its ACL", async () => {
      sh("echo new >new");
      await on("put", `${top}/new`, "/vol/whole/secret");
      await on("folder", "scan", `${top}/whole`);
      assert.equal(sh("cat whole/secret; getfacl -nc whole/secret"), sh("cat new; getfacl -nc srv/secret"));
    });
  }));

slow.test("a point stores its gaps, and history and restore show them", (t) =>
  inFolder(async (top) => {
    const sh = (script: string) => execFileSync("sh", ["-ec", script], { cwd: top });
    await using node = await startNode();
    const { on, usb, key } = node;
    const vault = (...words: string[]) => lux9("vault", ...words, usb, ...key, "--home", node.home);
    const nextGaps = async () => {
      await lux9("vault", "sync", "--home", node.home);
      return JSON.parse((await vault("history", "--json")).out).at(-1).gaps;
    };
    sh("mkdir -p papers/closed; echo a >papers/closed/a");
    await on("vault", "add", `${top}/papers`, usb, "--thin", ...key);

    await t.step("a special file, and a directory that cannot be synced", async () => {
      // Unlike a mode, rules behind a symlink keep root out too.
      sh("mkfifo papers/pipe; ln -s nowhere papers/closed/.lux9ignore");
      assert.deepEqual(await nextGaps(), [
        { kind: "unreadable", count: 1, paths: ["/closed"] },
        { kind: "special", count: 1, paths: ["/pipe"] },
      ]);
      assert.match((await vault("history")).out, /1 unreadable, 1 special left out/);
      for (const words of [["--to", `${top}/out`], ["--as", "again"]]) {
        assert.match((await vault("restore", ...words)).err, /could not be read.*: closed\n.*fifos.*: pipe/);
      }
      sh("rm -r papers/pipe papers/closed");
      assert.equal(await nextGaps(), undefined);
    });

    await t.step("a thin folder's file that was overwritten before its upload", async () => {
      await on("vault", "rm", "papers", usb);
      for (const snapshot of ["first", "second"]) {
        sh("head -c 2000000 /dev/urandom >papers/video");
        await on("folder", "scan", `${top}/papers`);
        await on("snapshot", "create", "papers", snapshot);
      }
      await on("vault", "add", "papers", usb);
      const { out } = await vault("history");
      assert.match(out, /snapshot first, 1 without contents/);
      assert.match(out, /snapshot second$/m);
      assert.equal(await nextGaps(), undefined);
    });
  }));
