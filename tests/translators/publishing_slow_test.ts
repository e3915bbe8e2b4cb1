/** How outputs reach other programs: by their length, by events, and by `compute --to`. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { INVALIDATIONS_PATH, Tree, WATCHED_XATTR } from "../../9p/mod.ts";
import { ignoreErrno } from "../../os/mod.ts";
import { startLux9 } from "../interop/fuse/rig.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { lux9, ok } from "../support/lux9_command.ts";
import { eventually } from "../support/slowness.ts";
import { computingNode, whyNot } from "./computing_node.ts";

/** Takes longer than a listing waits. */
const SLOW = "js:for (let i = 0; i < 2e7; i++); input";

interopTest("outputs, as other programs get them", whyNot(), async (t) => {
  await using computing = await computingNode([], { data: "folder" });
  const { tree, node } = computing;
  const home = ["--home", node.home];
  const copies = `${node.home}/public`;
  for (const dir of ["in", "site"]) await tree.mkdir(`/data/${dir}`);
  await tree.writeFile("/data/in/a", "a\n");
  await tree.writeFile("/data/site/out.fn", 'each: ../in/*\nas: "{name}.txt"\npipe: grep:.\n');

  await t.step("stat by 9P2000 waits for the length, and never shows a failed output as empty", async () => {
    await using classic = await Tree.dial(node.socket, { dialects: ["9P2000"] });
    assert.equal((await classic.stat(`/x/${SLOW}/data/in/a`)).size, 2);
    assert.equal((await classic.stat("/x/gunzip/data/in/a")).size, 1);
    await Deno.writeTextFile(`${node.home}/lux9.yaml`, "\ncomputed: {stat: quick}\n", { append: true });
    await ok(...home, "apply");
    assert.equal((await classic.stat("/x/gunzip/data/in/a")).size, 0);
  });

  await t.step("a mount hears of an output whose input another program changes on the disk", async () => {
    await using mount = await Tree.dial(node.socket);
    const lines = await mount.open(INVALIDATIONS_PATH);
    await ignoreErrno(["ENODATA"], (await mount.walk("/data/site/out")).getxattr(WATCHED_XATTR));
    let heard = "";
    const listen = async () => {
      for (;;) heard += new TextDecoder().decode(await lines.readBytes(heard.length, 8192));
    };
    Promise.allSettled([listen()]);
    await eventually(async () => {
      await Deno.writeTextFile(node.data("in", "a"), "changed\n");
      return heard.includes('"a.txt"');
    }, "the change is reported");
    await Deno.writeTextFile(node.data("in", "b"), "b\n");
    await eventually(() => heard.includes('"b.txt","isNew":true'), "the new output is reported");
  });

  await t.step("compute prints notes, also cached ones, and --strict withholds their outputs", async () => {
    await tree.writeFile("/data/in/latin", Uint8Array.of(0x4b, 0xf6, 0x6c, 0x6e, 0x0a));
    const lenient = await lux9(...home, "compute", "/data/site");
    const strict = await lux9(...home, "compute", "/data/site", "--strict", "--to", copies);
    assert.deepEqual([lenient.code, strict.code], [0, 1]);
    for (const { err } of [lenient, strict]) assert.match(err, /latin.txt: grep: .*windows-1252/);
    assert.deepEqual(["a", "latin"].map((name) => existsSync(`${copies}/out/${name}.txt`)), [true, false]);
  });

  await t.step("a project without any output keeps its copies", async () => {
    const publish = () => lux9(...home, "compute", "/data/lost", "--to", `${copies}-lost`);
    await tree.mkdir("/data/lost");
    await tree.writeFile("/data/lost/page.fn", "from: ../in/b\npipe: grep:.\n");
    await publish();
    await tree.remove("/data/lost/page.fn");
    assert.equal((await publish()).code, 1);
    assert.equal(await Deno.readTextFile(`${copies}-lost/page`), "b\n");
    await Deno.remove(`${copies}-lost/page`);
    assert.equal((await publish()).code, 0);
  });

  await t.step("a mistyped exclude is reported, and --strict publishes nothing of its recipe", async () => {
    await tree.mkdir("/data/typo");
    for (const key of ["each", "from"]) {
      await tree.writeFile(`/data/typo/${key}.fn`, `${key}: ../in/*\nexclude: [latin, bb]\npipe: grep:.\n`);
    }
    const { code, err } = await lux9(...home, "compute", "/data/typo", "--strict", "--to", copies);
    assert.equal(code, 1);
    assert.deepEqual(err.match(/\w+\.fn: \w+(?= under exclude)/g), ["each.fn: bb", "from.fn: bb"]);
    assert.deepEqual(["each", "from"].filter((name) => existsSync(`${copies}/${name}`)), []);
  });

  await t.step("the note of a recipe reaches the outputs that are made from its outputs", async () => {
    await tree.mkdir("/data/chain");
    await tree.writeFile("/data/chain/pages.fn", "each: ../typo/each/**\npipe: grep:.\n");
    await tree.writeFile("/data/chain/all.fn", "from: pages/**\npipe: grep:.\n");
    const { code, err } = await lux9(...home, "compute", "/data/chain", "--strict", "--to", copies);
    assert.equal(code, 1);
    for (const name of ["pages/b", "all"]) {
      assert.ok(err.includes(`${name}: /data/typo/each.fn: bb under exclude`), err);
      assert.ok(!existsSync(`${copies}/${name}`));
    }
  });

  await t.step("an emptied recipe fails, and keeps its copies", async () => {
    await ok(...home, "compute", "/data/typo", "--to", copies);
    await tree.writeFile("/data/typo/each.fn", "");
    const { code, err } = await lux9(...home, "compute", "/data/typo", "--to", copies);
    assert.equal(code, 1);
    assert.match(err, /typo\/each: Its .fn file is empty/);
    assert.ok(existsSync(`${copies}/each/a`));
  });

  await t.step("--watch follows changes through the node and on the disk", async () => {
    await using _watcher = await startLux9(
      [...home, "compute", "/data/site", "--to", copies, "--watch"],
      "written",
    );
    await tree.writeFile("/data/in/a", "again\n");
    await eventually(() => Deno.readTextFileSync(`${copies}/out/a.txt`) === "again\n", "the copy changes");
    await Deno.remove(node.data("in", "b"));
    await eventually(() => !existsSync(`${copies}/out/b.txt`), "the copy goes");
  });

  await t.step(
    "cat, compute and advise name a stored file that hides an output, and their remedy works",
    async () => {
      await tree.writeFile("/data/site/sum", "frozen\n");
      await tree.writeFile("/data/site/sum.fn", "from: ../in/a\npipe: grep:.\n");
      const remedy = ["mv", "/data/site/sum", "/data/site/sum.stored"];
      for (const words of [["cat", "/data/site/sum"], ["compute", "/data/site"], ["advise"]]) {
        const { out, err } = await lux9(...home, ...words);
        assert.ok((out + err).includes(remedy.join(" ")), out + err);
      }
      await ok(...home, ...remedy);
      await eventually(
        async () => await ignoreErrno(["ENOENT"], tree.readText("/data/site/sum")) === "again\n",
        "the output returns",
      );
    },
  );
});
