/** From a folder to a vault and back, as after malware and a lost machine. */
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { cpSync, existsSync, globSync, rmSync, statSync } from "node:fs";
import { IS_SHORT, slow } from "../support/form.ts";
import { inFolder, lux9, ok } from "../support/lux9_command.ts";
import { startNode } from "./vault_node.ts";
import { randomBytes } from "node:crypto";

Deno.test("a folder comes back from a restore point without a node", (t) =>
  inFolder(async (top) => {
    const sh = (script: string) => execFileSync("sh", ["-ec", script], { cwd: top, encoding: "utf8" });
    const listing = (folder: string) =>
      sh(`cd ${folder}; find . ! -type d ! -type l -printf '%p %m %s %T@\\n' | sort`);
    await using node = await startNode();
    const { on, usb, key } = node;
    const elsewhere = (...words: string[]) => lux9("vault", ...words, usb, ...key, "--home", `${top}/new`);
    sh(
      `mkdir -p papers/thesis/empty; cd papers/thesis; echo good >text; chmod 750 text; ln -s text link; : >nothing
      echo latin >"$(printf 'gr\\366\\337e')"; head -c 3000000 /dev/urandom >figure; truncate -s 9M figure
      echo other >../thesis-notes; cp -a .. ../../want`,
    );

    await node.fails(/no folder/, "vault", "add", `${top}/papers`, `${usb}/typo/vault`, ...key);
    assert.match(await on("vault", "add", `${top}/papers`, usb, ...key), /^papers in .* is up to date/m);
    await on("volume", "retention", "papers", "--daily", "3650");
    sh("echo scrambled | tee papers/thesis/text >papers/thesis/figure");
    await on("vault", "sync");
    await on("vault", "rm", "papers", usb);
    const [good] = JSON.parse((await elsewhere("history", "--json")).out);

    await t.step(
      "--to writes the chosen files, goes on after an interruption, and replaces nothing",
      async () => {
        const restore = () =>
          elsewhere("restore", "--at", good.time, "--path", "thesis", "--to", `${top}/got`);
        assert.match((await restore()).out, new RegExp(`${good.id}.* 5 files`));
        sh("rm got/thesis/text");
        assert.equal((await restore()).code, 0);
        assert.equal(sh("diff -r --no-dereference want/thesis got/thesis; ls -A got"), "thesis\n");
        assert.equal(listing("got/thesis"), listing("want/thesis"));
        sh("echo mine >got/thesis/text; rm got/thesis/nothing");
        const { code, err } = await restore();
        assert.equal(code, 1);
        assert.match(err, /thesis\/text exists and differs/);
        assert.equal(sh("cat got/thesis/text; test ! -e got/thesis/nothing"), "mine\n");
        assert.ok(!existsSync(`${top}/new`));
      },
    );

    await t.step("--path can be repeated", async () => {
      const paths = ["--path", "thesis/text", "--path", "thesis-notes"];
      const { err } = await elsewhere("restore", "--at", "latest", ...paths, "--to", `${top}/two`);
      assert.doesNotMatch(err, /more than once/);
      assert.equal(sh("find two -type f | LC_ALL=C sort | xargs cat"), "other\nscrambled\n");
    });

    await t.step("a wrong path, a time that is too early and a link in the way fail", async () => {
      sh("mkdir trap outside; ln -s ../outside trap/thesis; : >trap/thesis-notes-wal");
      for (
        const [reason, ...words] of [
          ["which has thesis, thesis-notes", "--path", "Thesis", "--path", "thesis-notes"],
          ["does not reach back", "--at", "3d ago"],
          ["thesis exists and differs", "--path", "thesis/text"],
          ["notes-wal is no part", "--path", "thesis-notes"],
        ]
      ) {
        const { code, err } = await elsewhere("restore", ...words, "--to", `${top}/trap`);
        assert.ok(code === 1 && err.includes(reason), err);
      }
      assert.equal(sh("ls -A outside"), "");
    });

    if (IS_SHORT) return;

    await t.step("a restored volume has the point's files, or the vault's retention", async () => {
      await on("vault", "restore", usb, "--at", good.id, "--as", "earlier", ...key);
      assert.equal(await node.read("/vol/earlier/thesis/text"), "good\n");
      await on("vault", "restore", usb, "--as", "again", ...key);
      assert.match(await on("volume", "retention", "again"), /3650/);
    });

    await t.step("prune deletes a point on purpose", async () => {
      await on("vault", "add", "papers", usb);
      const preview = ["vault", "prune", "papers", usb, "--dry-run"];
      assert.match(await on(...preview), /delete 0 restore points/);
      assert.match(await on(...preview, "--point", good.id), new RegExp(`point ${good.id} .*6 files`));
      await node.fails(/no restore point abc/, ...preview, "--point", "abc");
      await on("volume", "retention", "papers", "--everything", "0", "--hourly", "0", "--daily", "0");
      assert.match(await on(...preview), /delete 0 restore points/);
      assert.match(await on(...preview, "--shorten"), new RegExp(`point ${good.id}`));
      await on("vault", "prune", "papers", usb, "--point", good.id, "--yes", ...key);
      assert.match(
        (await elsewhere("restore", "--at", good.id, "--to", `${top}/gone`)).err,
        /no restore point/,
      );
    });
  }));

slow.test("vault commands in a home whose node is stopped", (t) =>
  inFolder(async (top) => {
    const home = ["--home", `${top}/home`];
    const add = async (...words: string[]): Promise<string | undefined> =>
      JSON.parse(await ok("vault", "add", ...words, "--json", ...home)).paperKey;
    const check = (at = home) => lux9("vault", "check", "papers", `${top}/usb`, "--key", `${top}/key`, ...at);
    await Deno.mkdir(`${top}/papers`);
    for (let i = 0; i < 25; i++) await Deno.writeFile(`${top}/papers/scan${i}`, randomBytes(10_000));
    await add(`${top}/papers`, `${top}/usb`);

    await t.step(
      "a home that learns of a replaced paper key seals no new vault with the old one",
      async () => {
        cpSync(`${top}/home/vaults`, `${top}/before`, { recursive: true });
        await Deno.writeTextFile(`${top}/key`, (await add("papers", `${top}/usb`, "--new-key"))!);
        rmSync(`${top}/home/vaults`, { recursive: true });
        await Deno.rename(`${top}/before`, `${top}/home/vaults`);
        assert.match((await lux9("vault", "sync", ...home)).err, /changed the vault's paper key/);
        assert.match(await add("papers", `${top}/second`) ?? "the old key", /^AGE-SECRET-KEY/);
      },
    );

    await t.step("check has no warning about an unchanged folder", async () => {
      const { code, err } = await check();
      assert.deepEqual({ code, err }, { code: 0, err: "" });
    });

    await t.step(
      "a new key is refused before it is printed, and names the volumes that it leaves out",
      async () => {
        const disk = `${top}/both`;
        const other = ["--home", `${top}/other`];
        await add("data", disk);
        await ok("vault", "rm", "data", disk, ...home);
        const { err } = await lux9("vault", "add", "papers", disk, "--new-key", ...home);
        assert.match(err, /Keep the old paper.*1 other volume in \S+ \(data\)/);
        await ok("vault", "restore", "papers", `${top}/usb`, "--key", `${top}/key`, ...other);
        const refused = await lux9("vault", "add", "papers", `${top}/usb`, "--new-key", ...other);
        assert.match(refused.err, /No new key was made.*--key -/);
        assert.equal(refused.out, "");
      },
    );

    await t.step("check names every file that the vault lacks", async () => {
      rmSync(globSync(`${top}/usb/**`).find((path) => statSync(path).size > 250_000)!);
      // The vault's own node would store the files again first.
      const { out, err } = await check(["--home", `${top}/stranger`]);
      assert.match(out, /vault sync --heal/);
      assert.equal(err.match(/ lacks \S*scan\d+$/gm)?.length, 25, err);
    });
  }));
