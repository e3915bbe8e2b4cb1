/** `compute --to` publishes one version of all its inputs, and only those. */
import assert from "node:assert/strict";
import { mustRun, run } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { inFolder, lux9, ok } from "../support/lux9_command.ts";
import { computingNode, whyNot } from "./computing_node.ts";
import { LAUNCHER } from "../../os/mod.ts";

interopTest("complete builds", whyNot(), (t) =>
  inFolder(async (top) => {
    await using computing = await computingNode([], { data: "volume" });
    const { tree, node } = computing;
    const home = ["--home", node.home];
    const sh = (script: string) => mustRun("sh", ["-ec", script], { cwd: top });
    const read = (name: string) => Deno.readTextFile(`${top}/${name}`);
    const compute = (path: string, to: string, ...more: string[]) =>
      lux9(...home, "compute", path, "--to", `${top}/${to}`, "--strict", ...more);
    await sh(
      "mkdir -p project/parts project/_site; for i in $(seq 200); do echo v0 >project/parts/$i.txt; done",
    );
    await ok(...home, "folder", "add", `${top}/project`, "/data/project");

    await t.step("the changes of an input's synced folder come first", async () => {
      await tree.writeFile("/data/all.fn", "from: project/parts/*0.txt\npipe: sort\n");
      await sh("sed -i s/v0/v1/ project/parts/*");
      assert.equal((await compute("/data/all", "one")).code, 0);
      assert.equal(await read("one/all"), "v1\n".repeat(20));

      await ok(...home, "folder", "pause", `${top}/project`);
      const { code, err } = await compute("/data/all", "one");
      assert.equal(code, 1);
      assert.match(err, /latest changes may be missing.*paused/);
      await ok(...home, "folder", "resume", `${top}/project`);
    });

    await t.step("copies are no inputs, but other files in the target are", async () => {
      await sh(
        `cd project; echo a >a.css; echo b >_site/own.css; printf 'each: "**/*.css"\npipe: head\n' >css.fn`,
      );
      for (let build = 0; build < 3; build++) {
        assert.match((await compute("/data/project/css", "project/_site")).out, /^2 outputs/);
      }
      assert.match((await compute("/data/project/css", "project/_preview")).out, /^2 outputs/);
      assert.equal(await tree.readText("/data/project/css/_site/a.css"), "a\n");
    });

    await t.step("a deleted target is built again, and another build's target gets a notice", async () => {
      await sh(`cd project; printf 'each: "**/*.txt"\npipe: head\n' >txt.fn`);
      const build = (to: string) => compute("/data/project/txt", to);
      await build("project/_text");
      assert.match((await build("elsewhere")).err, /Notice: .* also searches _text,/);
      await sh("rm -r project/_text project/_preview");
      assert.match((await build("project/_text")).out, /^200 outputs.* 0 failed; 200 written/);
      await sh("rm elsewhere/.lux9-outputs.json");
      assert.match((await build("elsewhere")).err, /If that record was lost/);
    });

    await t.step("a dot means the project, and never all outputs of the node", async () => {
      await sh("mkdir project/small; printf 'from: ../a.css\npipe: head\n' >project/small/b.fn");
      const build = (cwd: string) => run(LAUNCHER, [...home, "compute", ".", "--to", `${top}/dot`], { cwd });
      assert.match((await build(`${top}/project/small`)).stdout, /^1 output:/);
      assert.match((await build(top)).stderr, /neither synced/);
    });

    await t.step("dot files get a notice, until they are included or excluded", async () => {
      await sh(
        "cd project; mkdir -p pub/.well-known; for f in a .htaccess .well-known/b; do echo x >pub/$f; done",
      );
      const build = async (keys: string) => {
        await Deno.writeTextFile(`${top}/project/static.fn`, `${keys}\npipe: head\n`);
        const { code, out, err } = await compute("/data/project/static", crypto.randomUUID());
        assert.equal(code, 0, err);
        return err + out;
      };
      for (const key of ["each", "from"]) {
        assert.match(await build(`${key}: pub/**`), /Notice: .*pub\/\.htaccess, pub\/\.well-known\./);
        assert.match(await build(`${key}: pub/**\nexclude: ".*"`), /^1 output/);
        assert.match(
          await build(`${key}: [pub/**, pub/**/.htaccess, pub/**/.well-known/**]`),
          key === "each" ? /^3 outputs/ : /^1 output/,
        );
      }
    });

    await t.step("links to folders get a notice, until they are included or excluded", async () => {
      await sh(
        `mkdir project/linked; cd project/linked; mkdir posts drafts; echo x | tee posts/a.md >drafts/a.md
        ln -s ../drafts posts/more; ln -s a.md posts/b.md`,
      );
      await sh("echo 'export default (input) => input.text();' >same.js");
      await ok(...home, "translator", "install", `${top}/same.js`);
      const build = async (keys: string) => {
        await Deno.writeTextFile(`${top}/project/linked/out.fn`, `${keys}\npipe: same\n`);
        const { code, out, err } = await compute("/data/project/linked/out", crypto.randomUUID());
        assert.equal(code, 0, err);
        return err + out;
      };
      const noticed = /Notice: symbolic links to folders are not searched: posts\/more\. /;
      for (const key of ["each", "from"]) {
        assert.match(await build(`${key}: posts/**/*.md`), noticed);
        assert.match(await build(`${key}: drafts/*.md\nusing: {all: posts}`), noticed);
        assert.match(await build(`${key}: posts/*.md`), /^\d output/);
        assert.match(await build(`${key}: posts/**/*.md\nexclude: posts/more`), /^\d output/);
        assert.match(await build(`${key}: [posts/**/b.md, posts/more/**]`), /^\d output/);
      }
    });

    await t.step("a batch gives the results, notes and failures of single reads", async () => {
      await tree.mkdir("/data/in");
      const texts = [
        "",
        "fail",
        "note",
        "x".repeat(300_000),
        ...Array.from({ length: 60 }, (_, i) => `${i} `.repeat(9000)),
      ];
      for (const [i, text] of texts.entries()) await tree.writeFile(`/data/in/${i}`, text);
      const code =
        "if (input == 'fail') throw 1; if (input == 'note') console.error(1); input + Math.random()";
      await tree.writeFile("/data/out.fn", `each: in/*\npipe: ${JSON.stringify(`js:${code}`)}\n`);
      const report = JSON.parse((await compute("/data/out", "batch", "--json")).out);
      assert.deepEqual(report.failed.map(({ path }: { path: string }) => path).sort(), [
        "/data/out/1",
        "/data/out/2",
      ]);
      assert.equal(report.computed + report.cached, 62);
      for (const i of [0, 3, 4, 63]) {
        assert.equal(await read(`batch/${i}`), await tree.readText(`/data/out/${i}`));
      }
      const answer = await (await tree.walk("/data/out")).getxattr("user.lux9.batch:0:4");
      assert.ok(JSON.parse(new TextDecoder().decode(answer)).made.length >= 4);
    });

    await t.step("a long output comes with its outcome, and follows its input", async () => {
      await tree.mkdir("/data/long");
      await tree.writeFile("/data/long/page.fn", "from: ../word\npipe: js:input.repeat(100000)\n");
      for (const [word, hasContents] of [["a", true], ["bbbb", true], ["cccccc", false]] as const) {
        await tree.writeFile("/data/word", word);
        assert.equal((await compute("/data/long", "long")).code, 0);
        assert.ok(await read("long/page") === word.repeat(100_000), word);
        await using file = await tree.walk("/data/long/page");
        const answer = new TextDecoder().decode(await file.getxattr("user.lux9.batch:0:1:contents"));
        assert.equal("contents" in JSON.parse(answer), hasContents, word);
      }
    });
  }));
