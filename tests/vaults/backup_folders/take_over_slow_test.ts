import assert from "node:assert/strict";
import { inFolder, lux9 } from "../../support/lux9_command.ts";
import { startNode } from "../vault_node.ts";
import { latest, shellIn, textsIn } from "./files.ts";

Deno.test("a backup is continued from its folder as it is", (t) =>
  inFolder(async (top) => {
    const sh = shellIn(top);
    await using old = await startNode();
    await using heir = await startNode();
    const { usb, key } = old;
    const docs = `${top}/new/docs`;
    const takeOver = ["vault", "add", docs, usb, ...key, "--take-over"];
    async function isRecordedAfter(act: () => Promise<unknown>): Promise<void> {
      const texts = textsIn(docs);
      await act();
      assert.match(await heir.on("folder", "scan", docs), new RegExp(`: ${Object.keys(texts).length} files`));
      assert.deepEqual(textsIn(docs), texts);
      assert.equal((await heir.on("cat", "/vol/docs/thesis")).trim(), texts.thesis);
    }
    sh(`mkdir -p docs/many new; cd docs; for n in $(seq 12); do echo $n >many/$n; done
      echo old >thesis; echo x >gone; seq 300000 >large; seq 300000 >retagged`);
    await old.on("vault", "add", `${top}/docs`, usb, ...key, "--exclude", "*.key");

    await t.step(
      "a large loss waits, and a revert keeps both versions",
      async () => {
        sh(`cp -a docs new; cd new/docs; rm -r many; echo new >thesis; chmod 600 gone
        printf X | dd of=retagged conv=notrunc status=none; touch -r ../../docs/retagged retagged`);
        const texts = textsIn(docs);
        await heir.fails(
          /lacks 12 of the backup's files.*folder confirm.*folder revert/,
          ...takeOver,
          "--thin",
        );
        assert.deepEqual(textsIn(docs), texts);
        await heir.on("folder", "pause", docs);
        await heir.on("folder", "resume", docs);
        await heir.fails(/other contents for 1 of the backup's files \(thesis\)/, "folder", "scan", docs);
        assert.equal(await heir.on("cat", "/vol/docs/thesis"), "old\n");
        await heir.on("folder", "revert", docs);
        assert.match(await heir.on("folder", "ls"), /other contents for 2 .*retagged.*conflict files/);
        const restored = textsIn(docs);
        for (const name of ["thesis", "retagged"]) {
          const conflict = Object.keys(restored).find((one) => one.startsWith(`${name}.conflict-`))!;
          assert.equal(restored[conflict], texts[name]);
          Deno.removeSync(`${docs}/${conflict}`);
        }
        assert.deepEqual(textsIn(docs), textsIn(`${top}/docs`));
        assert.equal(Deno.statSync(`${docs}/gone`).mode! & 0o777, 0o600);
        await heir.on("vault", "sync");
        assert.deepEqual(await latest(old, "docs"), textsIn(docs));
      },
    );

    await t.step("the earlier backup's exclusions still hold", async () => {
      sh("echo secret >new/docs/private.key");
      await heir.on("vault", "sync");
      assert.equal((await latest(old, "docs"))["private.key"], undefined);
      assert.match(await heir.on("status", "--check"), /; excludes \*\.key/);
      sh("rm new/docs/private.key");
    });

    await t.step("the old machine stops, also while the vault is away", async () => {
      sh("echo stale >docs/thesis");
      await old.fails(/has taken over/, "vault", "sync");
      await old.fails(/may not delete/, "vault", "rm", "docs", usb, "--drop", "--yes");
      Deno.renameSync(usb, `${usb}.away`);
      const { code, out } = await lux9("status", "--check", "--home", old.home);
      Deno.renameSync(`${usb}.away`, usb);
      assert.match(out, /has taken over/);
      assert.equal(code, 1);
    });

    await t.step("writes through the tree reach the folder", async () => {
      await heir.on("rm", "/vol/docs/many/1");
      await heir.on("folder", "scan", docs);
      assert.equal(textsIn(docs)["many/1"], undefined);
    });

    await t.step("an older copy in the folder's place is recorded once it is confirmed", async () => {
      await heir.on("folder", "pause", docs);
      sh(
        "cd new; cp -a docs copy; rm -r docs copy/gone; echo older >copy/thesis; touch -d 2001-01-01 copy/thesis",
      );
      sh("mv new/copy new/docs");
      await heir.on("folder", "resume", docs);
      await heir.fails(/looks like an older copy/, "folder", "scan", docs);
      sh("echo saved >new/docs/recent");
      await heir.fails(/looks like an older copy/, "folder", "scan", docs);
      await isRecordedAfter(() => heir.on("folder", "confirm", docs));
      const notice = await heir.on("folder", "ls");
      assert.match(notice, /deletes 1 .*\(gone\), and replaces 1 .*\(thesis\).*lux9 restore/);
    });

    await t.step("the end of an ignore rule, or of a fifo, brings nothing back", async () => {
      sh("printf 'thesis\\n2\\n' >new/docs/.lux9ignore; mkfifo fifo; mv fifo new/docs/many/4");
      await heir.on("folder", "scan", docs);
      sh("cd new/docs; echo ignored >thesis; rm many/2 many/4");
      await heir.on("folder", "scan", docs);
      sh(": >new/docs/.lux9ignore");
      await isRecordedAfter(async () => {});
    });

    await t.step(
      "a folder that is removed and added again is recorded, and the old machine stays out",
      async () => {
        await heir.on("folder", "rm", docs, "--force");
        await heir.fails(/no longer gets the changes/, "vault", "sync");
        await old.fails(/has taken over/, "vault", "sync");
        sh("cd new/docs; echo later >thesis; rm many/3; mv many moved");
        await isRecordedAfter(() => heir.on("folder", "add", docs, "/vol/docs", "--thin"));
        await heir.on("vault", "sync");
      },
    );

    await t.step("the old machine takes the backup back, and keeps its files", async () => {
      const texts = textsIn(`${top}/docs`);
      await old.on("vault", "add", `${top}/docs`, usb, "--take-over");
      await old.on("status", "--check");
      assert.deepEqual(textsIn(`${top}/docs`), texts);
      assert.deepEqual(await latest(old, "docs"), texts);
      await heir.fails(/has taken over/, "vault", "sync");
    });
  }));
