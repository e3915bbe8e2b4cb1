/** The project in docs/examples/blog. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { mustRun, which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { mountFuse, ninepfuseMissing } from "../interop/ninepfuse.ts";
import { Lab } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { browserTest, FOLDER } from "../page/tours.ts";
import { ok } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { until } from "../support/slowness.ts";
import { whyNot } from "../translators/computing_node.ts";

const BLOG = fileURLToPath(new URL("../../docs/examples/blog", import.meta.url));
const SITE = "/data/blog/site";

async function installScripts(home: string): Promise<void> {
  for (const name of ["page", "titles"]) {
    await ok("--home", home, "translator", "install", `${BLOG}/${name}.ts`);
  }
}

browserTest("every link of the blog works in Chromium", async () => {
  await using node = await TestNode.start({ data: "volume" });
  const { home } = node;
  await installScripts(home);
  await ok("--home", home, "put", "-r", BLOG, "/data/");
  await ok("--home", home, "compute", SITE, "--to", `${home}/public`, "--strict");
  const { followLinks } = await import(new URL("site_links.ts", FOLDER).href);
  assert.deepEqual(await followLinks(which("chromium"), `${home}/public`), {
    paths: [
      "/feed.xml",
      "/index.html",
      "/photos/dawn.png",
      "/photos/sea.png",
      "/posts/2025/12-30-first-light.html",
      "/posts/2026/01-04-salt & sea.html",
      "/style.css",
      "/thumbs/dawn.webp",
      "/thumbs/sea.webp",
    ],
    widths: [160, 160],
  });
});

interopTest(
  "the blog is the same through 9pfuse and on a second node",
  whyNot() ?? ninepfuseMissing() ?? await networkMissing(),
  async (t) => {
    await using lab = await Lab.meshed(["desk", "laptop"]);
    const [desk, laptop] = lab.nodes;
    const { folder } = lab.network;
    for (const { home } of lab.nodes) await installScripts(home);
    await desk.run("put", "-r", BLOG, "/data/");
    await desk.run("mesh", "allow", "laptop", "/data", "--compute");
    await using tree = await laptop.tree();
    await using mount = await mountFuse(laptop.node.socket);
    const assertSame = (copy: string) =>
      mustRun("diff", ["-r", "-x", "*.fn", "-x", ".lux9-*", `${folder}/public`, copy]);

    await t.step("tar gets the other node's outputs whole, before any is computed", async () => {
      await mustRun("tar", [
        "-C",
        `${mount.directory}/n/desk/data/blog`,
        "-cf",
        `${folder}/site.tar`,
        "site",
      ]);
      await mustRun("tar", ["-C", folder, "-xf", `${folder}/site.tar`]);
      await desk.run("compute", SITE, "--to", `${folder}/public`, "--strict");
      assert.ok(existsSync(`${folder}/site/thumbs/sea.webp`));
      await assertSame(`${folder}/site`);
    });

    await t.step("a replica computes the same site", async () => {
      const isSame = () => assertSame(mount.directory + SITE).then(() => true, () => false);
      await until("the replica has the site", isSame, 60_000);
    });

    await t.step("names and further inputs reach a run on the other node", async () => {
      const blog = "/n/desk/data/blog";
      await tree.writeFile(
        "/data/far.fn",
        `from: ${blog}/posts/20*/*.md\nusing: {template: ${blog}/index.jinja, templates: ${blog}/templates}\npipe: titles,template,page\n`,
      );
      assert.match(await laptop.run("explain", "--json", "/data/far"), /"node": ?"desk"/);
      assert.match(await tree.readText("/data/far"), /12-30-first-light.html">First light/);
    });

    await t.step(
      "an edit of an included template, through 9pfuse, rebuilds the pages on both nodes",
      async () => {
        await Deno.writeTextFile(`${mount.directory}/data/blog/templates/menu.html`, "<nav>A new menu</nav>");
        const pages = ["index.html", "posts/2025/12-30-first-light.html"];
        for (
          const path of [
            "/data/far",
            ...pages.flatMap((page) => [`${SITE}/${page}`, `/n/desk${SITE}/${page}`]),
          ]
        ) {
          const isNew = async () => (await mustRun("cat", [mount.directory + path])).includes("A new menu");
          await until(`${path} has the new menu`, isNew, 60_000);
        }
        await desk.run("compute", SITE, "--to", `${folder}/public`, "--strict");
        for (const page of pages) {
          assert.match(
            await Deno.readTextFile(`${folder}/public/${page}`),
            /A new menu/,
          );
        }
      },
    );
  },
);
