/** Restore points as files: in `lux9 vault mount`, and in the node's tree. */
import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { promisify } from "node:util";
import { directSession, Errno, type User } from "../../9p/mod.ts";
import { fuseMissing } from "../../cli/mount/fuse_missing.ts";
import { findTool } from "../../cli/base/system_tools.ts";
import { listeners } from "../../services/base/listeners/service.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder, lux9, ok } from "../support/lux9_command.ts";
import { until } from "../support/slowness.ts";
import { startNode } from "./vault_node.ts";

interopTest("restore points are files", fuseMissing(), (t) =>
  inFolder(async (top) => {
    const sh = async (script: string) =>
      (await promisify(execFile)("sh", ["-ec", script], { cwd: top })).stdout;
    const listing = (folder: string) =>
      sh(`cd ${folder}; find . -type f -printf '%p %m %n %s %T@\\n' | sort`);
    await using node = await startNode();
    await using mounts = new AsyncDisposableStack();
    mounts.defer(async () => {
      await sh("for one in m plan9; do fusermount3 -uzq $one || :; done");
    });
    const { on, usb, key } = node;
    const inTree = `/restore-points/${usb.slice(1).replaceAll("/", "-").slice(-72)}/docs`;
    await sh(`mkdir -p m plan9 docs/empty docs/many; cd docs; echo good >text; chmod 750 text; ln -s text link
      echo twice >one; ln one other; echo latin >"$(printf 'gr\\366\\337e')"; : >nothing
      head -c 600000 /dev/urandom >figure; truncate -s 1M figure; for i in $(seq 300); do echo $i >many/$i; done
      cp -a . ../want`);
    await on("vault", "add", `${top}/docs`, usb, ...key);
    await on("snapshot", "create", "docs", "first");
    await on("vault", "sync");

    await t.step("the mount needs no node, is private, and gives the files back", async () => {
      const elsewhere = [...key, "--home", `${top}/new`];
      assert.match(
        (await lux9("vault", "mount", `${top}/m/usb`, `${top}/m`, ...elsewhere)).err,
        /would hide the vault/,
      );
      await ok("vault", "mount", usb, `${top}/m`, ...elsewhere);
      assert.match(await sh(`grep " ${top}/m " /proc/mounts`), / ro,nosuid,nodev(?!.*allow_other)/);
      await sh("cp -a m/docs/latest got; diff -r --no-dereference -x '.lux9*' want got; test ! -e new");
      assert.equal(await listing("got"), await listing("docs"));
    });

    await t.step("it shows later backups, and an open file keeps its contents", async () => {
      using open = await Deno.open(`${top}/m/docs/latest/text`);
      await sh("echo evil >docs/text; rm docs/nothing");
      await on("vault", "sync");
      assert.equal(await on("cat", `${inTree}/latest/text`), "evil\n");
      await until("latest has moved on", async () => await sh("cat m/docs/latest/text") === "evil\n");
      const bytes = new Uint8Array(4);
      await open.read(bytes);
      assert.equal(new TextDecoder().decode(bytes), "good");
      assert.equal(
        await sh(
          "cd m/docs; test first/figure -ef latest/figure; LC_ALL=C diff -rq --no-dereference first latest || :",
        ),
        "Only in first: nothing\nFiles first/text and latest/text differ\n",
      );
      await ok("umount", "--lazy", `${top}/m`);
    });

    await t.step(
      "the node's tree does not list them, and shows them only to the owner, also through a bind",
      async () => {
        assert.doesNotMatch(await on("ls", "--all", "/"), /restore-points/);
        await assert.rejects(node.write(`${inTree}/first/text`, "changed"), { errno: Errno.EROFS });
        await node.write("/ctl", `bind ${inTree}/first /old`);
        assert.equal(await node.read("/old/one"), "twice\n");
        for (const path of [`${inTree}/first/one`, "/old/one"]) {
          await assert.rejects(node.read(`/x/sha256${path}`));
        }
        const owner: User = { name: "owner", groups: new Set(), standing: "owner" };
        const others: User[] = [
          { ...owner, scopes: [{ path: "/data", write: false }] },
          { ...owner, standing: "claimed" },
          {
            ...owner,
            name: "node:beta",
            standing: "none",
            exports: [{ path: "/", write: true, compute: true }],
          },
        ];
        for (const user of [owner, ...others]) {
          await using session = directSession(node.tree.services.get(listeners).engine, user);
          for (const path of [inTree, "/old/one"]) {
            const walk = async () =>
              await session.server.attach(path, { user, signal: new AbortController().signal });
            await (user === owner ? walk() : assert.rejects(walk, { errno: Errno.EACCES }));
          }
        }
      },
    );

    await t.step({
      name: "9pfuse reads them",
      ignore: findTool("9pfuse") === undefined,
      async fn() {
        await on("mount", "--with", "9pfuse", `${top}/plan9`);
        // 9pfuse has no symlinks, and shows names in Latin-1 with escapes.
        await sh(`diff -r -x link -x 'gr*' -x '.lux9*' want plan9${inTree}/first >&2`);
      },
    });
  }));
