import assert from "node:assert/strict";
import { IS_SHORT, slow } from "../../support/form.ts";
import { inFolder, lux9 } from "../../support/lux9_command.ts";
import { startNode } from "../vault_node.ts";
import { latest, shellIn, textsIn } from "./files.ts";

slow.test("a restore tells two backups of one name apart by machine and date", () =>
  inFolder(async (top) => {
    await using first = await startNode();
    await using second = await startNode();
    const { usb, key } = first;
    shellIn(top)("mkdir -p a/papers b/papers; echo a >a/papers/text; echo b >b/papers/text");
    await first.on("vault", "add", `${top}/a/papers`, usb, ...key);
    await second.on("vault", "add", `${top}/b/papers`, usb, ...key);
    for (const target of [["--to", `${top}/out`], ["--as", "again"]]) {
      const { code, err } = await lux9(
        "vault",
        "restore",
        "papers",
        usb,
        ...key,
        ...target,
        "--home",
        first.home,
      );
      assert.notEqual(code, 0);
      assert.equal(err.match(/\w+ \(papers from \S+, \d{4}-\d\d-\d\dT[^)]*\)/g)?.length, 2, err);
    }
  }));

Deno.test("a second machine changes a backup folder only with consent", (t) =>
  inFolder(async (top) => {
    const sh = shellIn(top);
    await using first = await startNode();
    await using second = await startNode();
    const { usb, key } = first;
    const add = ["vault", "add", "papers", usb, ...key];
    sh("mkdir papers; echo thesis >papers/thesis; echo tax >papers/tax; seq 300000 >papers/large");
    const original = textsIn(`${top}/papers`);
    await first.on("vault", "add", `${top}/papers`, usb, ...key, "--thin");

    await t.step("a rehearsal cannot write to the vault", async () => {
      await second.fails(/--take-over/, "vault", "restore", usb, ...key, "--cache", "10MB");
      assert.match(await second.on("vault", "restore", usb, ...key), /--take-over # only if/);
      await second.on("folder", "add", `${top}/copy`, "/vol/papers");
      sh("rm copy/thesis copy/large; echo spoiled >copy/tax");
      await second.fails(/Another machine.*--take-over.*--two-way/, ...add);
      assert.match(await second.on("vault", "ls"), /uses no vault/);
      assert.match(
        (await lux9("status", "--short", "--home", first.home)).out,
        /vault\s+add\s+papers\s+\S+\s+--two-way/,
      );
    });

    if (IS_SHORT) return;

    await t.step(
      "a machine that takes over continues the backup, until the first one takes it back",
      async () => {
        await first.on("vault", "rm", "papers", usb);
        await second.on(...add, "--take-over");
        assert.deepEqual(await latest(first, "papers"), { tax: "spoiled" });
        await first.fails(/has taken over/, ...add);
        assert.deepEqual(await latest(first, "papers"), { tax: "spoiled" });
        await first.on(...add, "--take-over");
        await second.fails(/has taken over/, "vault", "sync");
        await first.on("vault", "sync");
        assert.deepEqual(textsIn(`${top}/papers`), original);
        assert.deepEqual(await latest(first, "papers"), original);
        assert.match(await first.on("vault", "history", usb, ...key), /untrusted/);
      },
    );

    await t.step("after --two-way they sync, and the second machine is warned", async () => {
      await first.on(...add, "--two-way");
      await second.on("vault", "rm", "papers", usb);
      assert.match((await lux9(...add, "--two-way", "--home", second.home)).err, /the two will sync/);
      await first.on("vault", "sync");
      await first.on("folder", "scan", `${top}/papers`);
      assert.deepEqual(textsIn(`${top}/papers`), { tax: "spoiled" });
    });
  }));

slow.test("a backup that is taken over before its folder is added stays protected", () =>
  inFolder(async (top) => {
    await using heir = await startNode();
    await using other = await startNode();
    const { usb, key } = heir;
    shellIn(top)("mkdir papers; seq 300000 >papers/large");
    await lux9("vault", "add", `${top}/papers`, usb, ...key, "--home", `${top}/lost`);
    const restore = ["vault", "restore", usb, ...key, "--cache", "10MB"];
    await heir.on(...restore, "--take-over");
    await other.fails(/Another machine/, ...restore);
    await heir.on("folder", "add", `${top}/again`, "/vol/papers", "--thin");
    await heir.on("vault", "sync");
    await other.fails(/Another machine/, ...restore);
    assert.deepEqual(JSON.parse(await heir.on("folder", "ls", "--json"))[0].backup, {});
    assert.deepEqual(textsIn(`${top}/again`), textsIn(`${top}/papers`));

    // The lost machine comes back, and leaves the backup alone.
    await heir.on("mkdir", "/vol/papers/later");
    await heir.on("vault", "sync");
    assert.match((await lux9("vault", "sync", "--home", `${top}/lost`)).err, /has taken over/);
    await heir.on("vault", "sync");
  }));
