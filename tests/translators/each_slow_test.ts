import assert from "node:assert/strict";
import { dirname } from "node:path";
import { gzipSync } from "node:zlib";
import { run } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { computingNode, names, whyNot } from "./computing_node.ts";
import { Qt } from "../../9p/mod.ts";
import { LAUNCHER } from "../../os/mod.ts";
import { text } from "../support/read_tree.ts";

interopTest("a recipe with each, and lux9 compute", whyNot(), async (t) => {
  await using computing = await computingNode([], { data: "volume" });
  const { tree, node } = computing;
  async function put(name: string, data: string | Uint8Array): Promise<void> {
    let dir = "/data";
    for (const part of dirname(name).split("/")) await tree.mkdir(dir += `/${part}`).catch(() => {});
    await tree.writeFile(`/data/${name}`, data);
  }
  const ls = async (name: string) => (await names(tree, `/data/${name}`)).sort();
  const cat = (name: string) => text(tree, `/data/${name}`);
  const lux9 = (...words: string[]) => run(LAUNCHER, ["--home", node.home, ...words]);
  const runs = async () => JSON.parse(await text(tree, "/translators/built-in/head/stats.json")).runs;

  await t.step("it has one output for each input, and a change costs one run", async () => {
    for (const name of ["a.txt", "b.md", ".c.txt", "x/y/d.txt", "none/e.md", ".git/f.txt"]) {
      await put(`in [1]/${name}`, `${name}\nmore\n`);
    }
    await tree.symlink("..", "/data/in [1]/x/up");
    await tree.symlink("gone", "/data/in [1]/dangling.txt");
    await put("firsts.fn", "each: in [1]/**/*.txt\npipe: head:1\n");
    await put("all.fn", "from: firsts/**\npipe: sort\n");
    assert.deepEqual([await ls("firsts"), await ls("firsts/x")], [["a.txt", "x"], ["y"]]);
    await assert.rejects(cat("firsts/b.md"), { code: "ENOENT" });
    await assert.rejects(tree.writeFile("/data/firsts/a.txt", ""), { code: "EROFS" });
    assert.deepEqual([await cat("all"), await runs()], ["a.txt\nx/y/d.txt\n", 2]);
    await put("in [1]/a.txt", "changed\n");
    assert.deepEqual([await cat("all"), await runs()], ["changed\nx/y/d.txt\n", 3]);
    await put("in [1]/none/new.txt", "new\n");
    await tree.remove("/data/in [1]/x/y/d.txt");
    assert.deepEqual(
      [await ls("firsts"), await cat("all"), await runs()],
      [["a.txt", "none"], "changed\nnew\n", 4],
    );
  });

  await t.step("a link that cannot be followed is named in a warning", async () => {
    await put("linked/sub/a.txt", "a\n");
    await tree.symlink("gone", "/data/linked/sub/dangling.txt");
    await tree.symlink("gone", "/data/linked/sub/unmatched.md");
    await tree.symlink("a.txt", "/data/linked/sub/good.txt");
    await tree.symlink("/data/linked/sub/a.txt", "/data/linked/absolute.txt");
    await put("links/each.fn", "each: ../linked/**/*.txt\npipe: sort\n");
    await put("links/from.fn", "from: ../linked/sub/*.txt\npipe: sort\n");
    const leftOut = async (name: string) =>
      (await lux9("compute", `/data/links/${name}`)).stderr.match(/\w+(?=\.\w+ is a link)/g)?.sort();
    assert.deepEqual(await leftOut("each"), ["absolute", "dangling"]);
    assert.deepEqual(await leftOut("from"), ["dangling"]);
  });

  await t.step("recipes map each other's outputs, and find no way back to their own", async () => {
    await put("loop/a.txt", "b\na\n");
    for (const name of ["one", "two"]) await put(`loop/${name}.fn`, "each: '**/*.txt'\npipe: sort\n");
    await put("loop/three.fn", "each: /data/loop/one/*\npipe: head:1\n");
    assert.deepEqual([await ls("loop/two"), await cat("loop/three/a.txt")], [["a.txt"], "a\n"]);
    await put("loop/one.fn", "each: three/*\npipe: sort\n");
    await assert.rejects(ls("loop/one"), { code: "ELOOP" });
    await put("loop/one.fn", "from: a.txt\npipe: sort\n");
    assert.equal(await cat("loop/one"), "a\nb\n");
  });

  await t.step("a tree translator makes a directory of each input", async () => {
    await run("tar", ["-C", import.meta.dirname!, "-cf", `${node.home}/t.tar`, "modules.ts"]);
    await put("packed/t.tar", await Deno.readFile(`${node.home}/t.tar`));
    await put("unpacked.fn", "each: packed/*\npipe: tar\n");
    assert.equal(
      await cat("unpacked/t.tar/modules.ts"),
      await Deno.readTextFile(`${import.meta.dirname}/modules.ts`),
    );
  });

  await t.step("sql reduces outputs whose headers differ in letter case", async () => {
    await put("months/1.csv", "id,Amount\n1,2\n");
    await put("months/2.csv", "amount,ID\n30,2\n");
    await put("months/3.csv", "AMOUNT,Amount\n5000,400\n");
    await put("heads.fn", "each: months/*\npipe: head\n");
    await put("year.fn", "from: heads/*\npipe: sql:select sum(amount) s from input\n");
    assert.equal(await cat("year"), "s\n432\n");
  });

  await t.step("a failed reduction names the input that failed", async () => {
    for (const name of ["1", "2", "3"]) await put(`books/${name}`, name === "2" ? 'a\n"open\n' : "a\n1\n");
    await put("rows.fn", "each: books/*\npipe: head,csv2json\n");
    await put("count.fn", "from: rows/*\npipe: wc\n");
    await put("report.fn", "from: [books/1, count]\npipe: head\n");
    await put("direct.fn", "from: books/*\npipe: csv2json\n");
    await put("member.fn", "from: [books/1, /x/tar/data/books/2/a]\npipe: wc\n");
    for (const name of ["count", "report", "direct", "member"]) {
      const { stderr } = await lux9("cat", `/data/${name}`);
      assert.match(stderr, /^ +\/data\/books\/2: The translator/m);
    }
    await put("late.fn", "from: books/*\npipe: head,gunzip\n");
    assert.match((await lux9("cat", "/data/late")).stderr, /^ +The translator gunzip/m);
  });

  await t.step("as names the outputs, in any form of template", async () => {
    for (const name of ["a.md", "x/b.c.md", "d.txt", "drafts/e.md", "x/_f.md"]) {
      await put(`named/in/${name}`, name);
    }
    const templates = {
      "{dir}/{stem}.html": "a.html d.html x/b.c.html",
      "{dir}/{stem}/index.html": "a/index.html d/index.html x/b.c/index.html",
      "{stem}-small.{ext}": "a-small.md d-small.txt b.c-small.md",
      "{ext}/{dir}/{name}": "md/a.md txt/d.txt md/x/b.c.md",
    };
    const filesIn = async (dir: string): Promise<string[]> => {
      if (!((await tree.stat(`/data/${dir}`)).qid.type & Qt.DIR)) return [dir];
      return (await Promise.all((await ls(dir)).map((name) => filesIn(`${dir}/${name}`)))).flat();
    };
    for (const each of ["in/**", "[in/**/*.md, in/d.txt, in/a.*]"]) {
      for (const [template, expected] of Object.entries(templates)) {
        await put("named/out.fn", `each: ${each}\nexclude: [in/drafts, _*]\nas: "${template}"\npipe: head\n`);
        const paths = expected.split(" ").map((path) => `named/out/${path}`);
        assert.deepEqual(await filesIn("named/out"), paths.toSorted());
        assert.deepEqual(await Promise.all(paths.map(cat)), ["a.md", "d.txt", "x/b.c.md"]);
      }
    }
  });

  await t.step("two inputs with one name are an error, which spares the other outputs", async () => {
    for (const name of ["a.txt", "x.md"]) await put(`named/in/${name}`, name);
    await put("named/out.fn", 'each: in/**\nas: "{dir}/{stem}"\npipe: head\n');
    await put("named/all.fn", "from: out/**\npipe: head\n");
    for (const name of ["out/a", "out/x", "all"]) {
      await assert.rejects(cat(`named/${name}`), { code: "EINVAL" });
    }
    assert.equal(await cat("named/out/d"), "d.txt");
  });

  await t.step("a further input reaches a later stage, and only that stage runs again", async () => {
    await put("further/a.csv", "n\n7\n");
    await put(
      "further/out.fn",
      'each: "*"\nexclude: ["*.fn", row]\nusing: {template: row}\npipe: head,template\n',
    );
    const before = await runs();
    for (const word of ["old", "new"]) {
      await put("further/row", `${word} {{ data[0].n }}`);
      assert.equal((await cat("further/out/a.csv")).trim(), `${word} 7`);
    }
    assert.equal(await runs(), before + 1);
    await put("further/unused.fn", "from: a.csv\nusing: {template: row}\npipe: head\n");
    await assert.rejects(cat("further/unused"), { code: "EINVAL" });
  });

  await t.step("a recipe reads an output that was just removed", async () => {
    await tree.remove("/data/firsts/a.txt");
    assert.equal(await cat("all"), "changed\nnew\n");
  });

  await t.step("the time of an output moves forward when its newest input is removed", async () => {
    const timeMs = async () => {
      await cat("all");
      const { mtimeSec, mtimeNsec } = await tree.stat("/data/all");
      return mtimeSec * 1000 + mtimeNsec / 1e6;
    };
    const before = await timeMs();
    assert.equal(await timeMs(), before);
    await tree.remove("/data/in [1]/none/new.txt");
    assert.ok(await timeMs() > before);
  });

  await t.step("compute names the inputs that failed, and resumes", async () => {
    for (const name of ["1", "2", "3"]) await put(`job/in/${name}`, name === "2" ? "bad" : gzipSync(name));
    await put("job/out.fn", "each: in/*\npipe: gunzip\n");
    await put("job/wrong.fn", "each: in\npipe: gunzip\n");
    await put("job/lost.fn", "each: nowhere/*\npipe: gunzip\n");
    const { code, stdout, stderr } = await lux9("compute", "/data/job");
    assert.deepEqual([code, stdout], [1, "5 outputs: 2 computed, 0 cached, 3 failed\n"], stderr);
    assert.match(stderr, /\/data\/job\/out\/2, from \/data\/job\/in\/2: The translator gunzip/);
    assert.match(stderr, /must be a glob/);
    assert.match(stderr, /lost: .*nowhere/);
    await put("job/in/2", gzipSync("2"));
    assert.equal(
      (await lux9("compute", "/data/job/out")).stdout,
      "3 outputs: 1 computed, 2 cached, 0 failed\n",
    );
  });

  await t.step("compute stops at the user's quota", async () => {
    for (let i = 0; i < 6; i++) await put(`long/${i}`, `${i}\n`.repeat(100_000));
    const [owner] = await names(tree, "/quota/users");
    assert.equal((await lux9("quota", owner, "--compute", "1ms")).code, 0);
    const { code, stdout, stderr } = await lux9("compute", "/x/sort/data/long", "--jobs", "2");
    assert.equal(code, 1);
    assert.match(stdout + stderr, /^6 outputs: [12] computed, 0 cached, 0 failed.*used up.*resumes/s);
  });
});
