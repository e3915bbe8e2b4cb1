import assert from "node:assert/strict";
import { IS_SHORT } from "../../support/form.ts";
import { inFolder, lux9 } from "../../support/lux9_command.ts";
import { startNode } from "../vault_node.ts";
import { latest, shellIn, textsIn } from "./files.ts";
import { existsSync } from "node:fs";

const TAG = "Signature: 8a477f597d28d172789f06886806bc55";

Deno.test("a backup records its folder", (t) =>
  inFolder(async (top) => {
    const sh = shellIn(top);
    await using node = await startNode();
    const { on, usb, key, home } = node;
    const ada = `${top}/ada`;
    const add = ["vault", "add", ada, usb, ...key];
    const exclusions = ["--exclude", "*.iso", "--exclude", `${ada}/Downloads`, "--exclude-caches"];
    const status = async () => (await lux9("status", "--wait", "--home", home)).out.replace(/\s+/g, " ");
    async function stored(): Promise<string[]> {
      await on("vault", "sync");
      return Object.keys(await latest(node, "ada")).sort();
    }
    sh(`mkdir ada; cd ada; mkdir notes Downloads cache fake; mkfifo pipe
      for name in text a.iso notes/today Downloads/x cache/x fake/x fake/CACHEDIR.TAG; do echo 1 >$name; done
      echo '${TAG}' >cache/CACHEDIR.TAG`);
    await on("folder", "add", `${ada}/notes`, "/data/notes");

    await t.step("a dry run counts the files, names the rest, and changes nothing", async () => {
      const { files, bytes, leftOut } = JSON.parse(await on(...add, ...exclusions, "--dry-run", "--json"));
      assert.deepEqual([files, bytes], [5, 52]);
      assert.deepEqual(leftOut.map(({ path }: { path: string }) => path), [
        "Downloads",
        "a.iso",
        "cache",
        "pipe",
      ]);
      assert.ok(!existsSync(usb) && !existsSync(`${home}/volumes/ada`));
    });

    if (IS_SHORT) return;

    await t.step("the command ends with the folder, its files and what is not covered", async () => {
      const out = await on(...add, ...exclusions);
      assert.match(
        out,
        /Backed up \S+ada: 5 files, 52 B\nNot covered: Downloads, a.iso .*\n.*cache.*\n.*pipe.*\n$/,
      );
      assert.deepEqual(await stored(), [
        "cache/CACHEDIR.TAG",
        "fake/CACHEDIR.TAG",
        "fake/x",
        "notes/today",
        "text",
      ]);
      assert.match(await status(), /\(52 B\); leaves out 1 special file/);
    });

    await t.step("a symlink to a folder outside is named, and fails nothing", async () => {
      Deno.mkdirSync(`${top}/disk`);
      Deno.symlinkSync("../disk", `${ada}/my\x1bphotos`);
      for (const out of [await on(...add, "--dry-run"), await on(...add)]) {
        assert.match(out, /\/disk \(outside the backup, which stores only the symlink my\S+photos\)/);
        assert.ok(!out.includes("\x1b"));
      }
      Deno.removeSync(`${ada}/my\x1bphotos`);
    });

    await t.step("later exclusions add up, and leave the backup but not the folder", async () => {
      const many = (length: number) =>
        Array.from({ length: 900 }, (_, i) => `--exclude=${i}${"'".repeat(length)}`);
      await on(...add, "--exclude", "/cache", ...many(100));
      assert.match((await lux9(...add, ...many(10), "--home", home)).err, /1803 patterns.*\.lux9ignore/);
      sh(`echo '${TAG}' >ada/fake/CACHEDIR.TAG; echo '!a.iso' >ada/.lux9ignore`);
      assert.deepEqual(await stored(), [".lux9ignore", "fake/CACHEDIR.TAG", "notes/today", "text"]);
      assert.equal(sh("cat ada/fake/x ada/cache/x"), "1\n1\n");
      await node.fails(/Only the volume has.*exclusion/, "restore", `${ada}/fake/x`);
    });

    await t.step("synced folders inside it go on syncing, whichever came first", async () => {
      await node.fails(/both would write/, "folder", "add", `${ada}/loop`, "/vol/ada/other");
      await on("folder", "add", `${ada}/later`, "/data/later");
      for (const name of ["notes", "later"]) {
        await on("put", `${ada}/text`, `/data/${name}/new`);
        await on("folder", "scan", `${ada}/${name}`);
      }
      assert.deepEqual((await stored()).filter((path) => path.endsWith("/new")), ["later/new", "notes/new"]);
    });

    const named = async () => /also keep (.*) out of the backup/.exec(await status())?.[1];
    const inNotes = async () => (await stored()).filter((path) => path.startsWith("notes/"));

    await t.step("what only a synced folder's rules keep out is named, and not uploaded", async () => {
      await on("vault", "add", "data", usb, ...key);
      sh(
        "cd ada; mkdir own; echo '*.o' >own/.lux9ignore; touch own/a.o; cd notes; echo 1 | tee old.raw gone.raw",
      );
      await on("vault", "sync");
      assert.match(await status(), /^All is in sync and backed up/);
      sh("cd ada/notes; mkdir a; printf '*.raw\\n*.iso\\n' >.lux9ignore; touch a/new.raw b.iso");
      assert.equal(await named(), "notes/a/new.raw, notes/gone.raw, notes/old.raw");
      sh("cd ada/notes; mv a b; rm gone.raw; echo 2 >old.raw");
      assert.equal(await named(), "notes/b/new.raw, notes/old.raw");
      const check = await lux9("status", "--wait", "--check", "--home", home);
      assert.equal(check.code, 1);
      assert.match(check.out, /ignored files in \S+notes are not backed up/);
      await node.fails(/also keep notes/, "vault", "sync", "ada");
      for (const what of [ada, "ada"]) {
        const { code, err } = await lux9("vault", "add", what, usb, "--home", home);
        assert.equal(code, 0);
        assert.ok(err.includes(`lux9 vault add ${ada} ${usb} --include-ignored ${ada}/notes\n`), err);
      }
      assert.equal((await latest(node, "ada"))["notes/b/new.raw"], undefined);
      assert.doesNotMatch(Deno.readTextFileSync(`${home}/lux9.yaml`), /includeIgnored/);
    });

    await t.step("the command that status gives includes them, and changes no file", async () => {
      const before = textsIn(ada);
      await on(...(await status()).match(/lux9 (vault add \S+ \S+ --include-ignored \S+)/)![1].split(" "));
      assert.match(await status(), /^All is in sync and backed up/);
      assert.deepEqual(textsIn(ada), before);
      assert.deepEqual((await inNotes()).filter((path) => /raw|iso/.test(path)), [
        "notes/b/new.raw",
        "notes/old.raw",
      ]);
      assert.equal((await latest(node, "ada"))["notes/old.raw"], "2");
      assert.doesNotMatch(await on("ls", "/data/notes/b"), /raw/);
      await on("restore", "/vol/ada/notes/gone.raw");
      assert.equal(textsIn(ada)["notes/gone.raw"], "1");
    });

    await t.step("this node's tree changes it", async () => {
      await on("rm", "/vol/ada/text");
      await on("folder", "scan", ada);
      assert.equal(textsIn(ada).text, undefined);
      await on("restore", `${ada}/text`);
      assert.equal(textsIn(ada).text, "1");
    });

    await t.step("a large deletion is recorded and reported, but a missing folder is none", async () => {
      sh("mkdir ada/build; cd ada/build; touch $(seq 30)");
      const before = await stored();
      sh("mv ada away; mkdir ada");
      await node.fails(/is its disk mounted/, "vault", "sync");
      assert.equal(Object.keys(await latest(node, "ada")).length, before.length);
      sh("rm -r away/build; rmdir ada; mv away ada");
      assert.equal((await stored()).length, before.length - 30);
      assert.match(await status(), /large deletion removed at least 30 files/);
      await on("folder", "confirm", ada);
      assert.doesNotMatch(await on("folder", "ls"), /large deletion/);
    });
  }));
