/** The blog of docs/examples, with many posts and no photos, next to the same site in Eleventy. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { cp } from "node:fs/promises";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { Tree } from "../../../9p/mod.ts";
import { pause } from "../../../lib/async/pause.ts";
import { mustRun } from "../../interop/command.ts";
import { inFolder } from "../../support/lux9_command.ts";
import { TestNode } from "../../support/node.ts";
import { inTurn, publish, Samples } from "../report.ts";
import { bundledLauncher } from "../bundled_launcher.ts";
import { preparePython } from "../../translators/python_home.ts";
import { postText, type Renderer, RENDERERS } from "./site_pages.ts";

const VERSION = "3.1.8";
const PACKAGES = fileURLToPath(new URL(`../../../.lux9/eleventy-${VERSION}`, import.meta.url));
const ELEVENTY = `${PACKAGES}/node_modules/.bin/eleventy`;
const BLOG = fileURLToPath(new URL("../../../docs/examples/blog", import.meta.url));
/** Lets a program finish its work in the background before the next measurement. */
const REST_MS = 1500;
const WATCHED_EDITS = 3;
const BUILDS_MAX = 4;
const FIRST_BUILD = "first build";

const { values } = parseArgs({
  options: {
    posts: { type: "string", default: "1000" },
    rounds: { type: "string", default: "3" },
  },
});

const launcher = await bundledLauncher();
const samples = new Samples(["Lux9", "Eleventy"]);

interface Builder {
  /** The column of the table. */
  readonly name: string;
  /** The row of its first build. */
  readonly firstRow: string;
  readonly command: readonly string[];
  /** Without them, only the first build is measured. */
  readonly watchFlags?: readonly string[];
  /** The text that it prints after each build in watch mode. */
  readonly finished: string;
  write(name: string, text: string): Promise<unknown>;
}

const postName = (index: number) => `posts/${2017 + index % 10}/01-01-walk-${index}`;

async function writeFile(path: string, text: string): Promise<void> {
  await Deno.mkdir(dirname(path), { recursive: true });
  await Deno.writeTextFile(path, text);
}

/** The builder writes into `public` in the folder. */
async function measure(folder: string, builder: Builder): Promise<void> {
  const [program, ...args] = builder.command;
  const build = () => mustRun(program, args, { cwd: folder, timeoutMs: 600_000 });

  async function time(work: string, title: string, finish: () => Promise<unknown>): Promise<void> {
    await pause(REST_MS);
    const mark = crypto.randomUUID();
    const beganMs = performance.now();
    await builder.write(`${postName(0)}.md`, postText(title, mark));
    // A build that was under way during the edit may have only a part of it.
    for (let builds = 0; builds < BUILDS_MAX; builds++) {
      await finish();
      const tookMs = performance.now() - beganMs;
      const page = await Deno.readTextFile(`${folder}/public/${postName(0)}.html`);
      const index = await Deno.readTextFile(`${folder}/public/index.html`);
      assert.equal(index.split("<li>").length, Number(values.posts) + 1, work);
      if (page.includes(mark) && index.includes(title)) {
        samples.add(work, builder.name, tookMs / 1000);
        return;
      }
    }
    assert.fail(`${work}: the edit has not reached the site`);
  }

  for (let i = 0; i < Number(values.posts); i++) {
    await builder.write(`${postName(i)}.md`, postText(`Walk ${i}`, ""));
  }
  await time(builder.firstRow, "Walk", build);
  if (!builder.watchFlags) return;
  await time("the command again, after one edit", "Walk", build);
  await using watcher = new Deno.Command(program, {
    args: [...args, ...builder.watchFlags],
    cwd: folder,
    stdout: "piped",
  }).spawn();
  const output = watcher.stdout.pipeThrough(new TextDecoderStream());
  const nextBuild = async () => {
    for await (const text of output.values({ preventCancel: true })) {
      if (text.includes(builder.finished)) return;
    }
    throw new Error(`${program} has stopped watching`);
  };
  await nextBuild();
  for (let round = 0; round < WATCHED_EDITS; round++) {
    await time("watching, one title edited", `Hike ${round}`, nextBuild);
  }
}

async function withLux9(folder: string, firstRow: string, renderer?: Renderer): Promise<void> {
  await using node = await TestNode.start({ data: "volume", launcher });
  const home = ["--home", node.home];
  const ok = (...args: string[]) => mustRun(launcher, args, { timeoutMs: 600_000 });
  await cp(BLOG, `${folder}/blog`, {
    recursive: true,
    filter: (path) => !/photos|thumbs|\.md$/.test(path.slice(BLOG.length)),
  });
  for (let i = 0; i < 10; i++) await writeFile(`${folder}/blog/${postName(i)}.md`, "# Walk\n");
  for (const name of ["page", "titles"]) await ok(...home, "translator", "install", `${BLOG}/${name}.ts`);
  if (renderer) {
    const [script] = Object.keys(renderer);
    const isPython = script.endsWith(".py");
    if (isPython) await preparePython(node.home);
    for (const [name, text] of Object.entries(renderer)) await writeFile(`${folder}/script/${name}`, text);
    await ok(...home, "translator", "install", `${folder}/script/${script}`);
    const recipe = await Deno.readTextFile(`${BLOG}/site/posts.fn`);
    await writeFile(
      `${folder}/blog/site/posts.fn`,
      recipe.replace(isPython ? "page" : "md2html,page", "render"),
    );
  }
  await ok(...home, "put", "-r", `${folder}/blog`, "/data/");
  // This compiles the modules, which a node does once, as Eleventy is installed once.
  await ok(...home, "compute", "/data/blog/site");
  await using tree = await Tree.dial(node.socket);
  await measure(folder, {
    name: "Lux9",
    firstRow,
    command: [launcher, ...home, "compute", "/data/blog/site", "--to", "public"],
    watchFlags: renderer ? undefined : ["--watch"],
    finished: "written",
    write: (name, text) => tree.writeFile(`/data/blog/${name}`, text),
  });
}

async function withEleventy(folder: string): Promise<void> {
  if (!existsSync(ELEVENTY)) {
    await mustRun("npm", ["install", "--prefix", PACKAGES, `@11ty/eleventy@${VERSION}`], {
      timeoutMs: 120_000,
    });
  }
  const write = (name: string, text: string) => writeFile(`${folder}/source/${name}`, text);
  const read = (name: string) => Deno.readTextFile(`${BLOG}/${name}`);
  const listing = async (name: string, front: string) =>
    `---\n${front}\neleventyImport: {collections: [post]}\n---\n{% set posts = collections.post %}` +
    (await read(name)).replace("post.title", "post.data.title");
  await write("_includes/menu.html", await read("templates/menu.html"));
  await write(
    "_includes/layout.njk",
    (await read("templates/layout.html")).replace("content }}", "content | safe }}"),
  );
  await write("index.njk", await listing("index.jinja", "layout: layout.njk"));
  await write("feed.njk", await listing("feed.jinja", "permalink: feed.xml"));
  await write(
    "posts/posts.11tydata.cjs",
    'module.exports = { layout: "layout.njk", tags: "post", permalink: (data) => data.page.filePathStem + ".html" }',
  );
  // Lux9 does not treat posts as templates either.
  await writeFile(
    `${folder}/eleventy.config.cjs`,
    "module.exports = () => ({ markdownTemplateEngine: false })",
  );
  await measure(folder, {
    name: "Eleventy",
    firstRow: FIRST_BUILD,
    command: [ELEVENTY, "--input=source", "--output=public", "--quiet"],
    watchFlags: ["--watch", "--incremental"],
    finished: "Wrote",
    write,
  });
}

await inFolder(async (top) => {
  const folder = () => Deno.makeTempDirSync({ dir: top });
  const turns = [
    () => withEleventy(folder()),
    () => withLux9(folder(), FIRST_BUILD),
    ...Object.entries(RENDERERS).map(([name, renderer]) => () =>
      withLux9(folder(), `${FIRST_BUILD} with ${name}`, renderer)
    ),
  ];
  for (let round = 0; round < Number(values.rounds); round++) {
    for (const turn of inTurn(turns, round)) await turn();
  }
  await publish("bench site", samples.table("seconds"));
});
