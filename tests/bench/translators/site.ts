/** The blog of docs/examples, with many posts and no photos, next to the same site in Eleventy. */
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { cp } from "node:fs/promises";
import { dirname } from "node:path";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { Tree } from "../../../9p/mod.ts";
import { pause } from "../../../lib/async/pause.ts";
import { bytesText } from "../../../lib/text/bytes_text.ts";
import { cpuMsOf } from "../../../tools/test/surroundings.ts";
import { mustRun } from "../../interop/command.ts";
import { inFolder } from "../../support/lux9_command.ts";
import { TestNode } from "../../support/node.ts";
import { untilIdle } from "../idle.ts";
import { cpuName, median, table } from "../report.ts";
import { bundledLauncher } from "../bundled_launcher.ts";
import { preparePython } from "../../translators/python_home.ts";
import { confinedProcesses, memoryOf } from "./confined_processes.ts";
import { countedRequests } from "./counted_requests.ts";
import { postText, type Renderer, RENDERERS } from "./site_pages.ts";

const VERSION = "3.1.8";
const PACKAGES = fileURLToPath(new URL(`../../../.lux9/eleventy-${VERSION}`, import.meta.url));
const ELEVENTY = `${PACKAGES}/node_modules/.bin/eleventy`;
const BLOG = fileURLToPath(new URL("../../../docs/examples/blog", import.meta.url));
/** Lets a program finish its work in the background before the next measurement. */
const REST_MS = 1500;
const WATCHED_EDITS = 3;
const BUILDS_MAX = 4;

const { values } = parseArgs({
  options: {
    posts: { type: "string", default: "1000" },
    rounds: { type: "string", default: "3" },
    libraries: { type: "boolean" },
    /** Measures only the first builds with those libraries whose row has this text. */
    only: { type: "string" },
    /** Measures only the first build of the example. */
    first: { type: "boolean" },
    /** The launchers of the versions to compare, instead of this checkout's bundled program. Each gets its own table. */
    launcher: { type: "string", multiple: true },
  },
});

const renderers = Object.entries(RENDERERS)
  .filter(([name]) => values.only === undefined ? values.libraries : name.includes(values.only));
assert.ok(values.only === undefined || renderers.length > 0, `No row has "${values.only}"`);
let requestCount: number | undefined;
/** Lines for below the table. */
const remarks: string[] = [];

interface Builder {
  readonly command: readonly string[];
  /** Without them, only the first build is measured. */
  readonly watchFlags?: readonly string[];
  /** The text that it prints after each build in watch mode. */
  readonly finished: string;
  /** The process id of its node. */
  readonly node?: number;
  write(name: string, text: string): Promise<unknown>;
}

const postName = (index: number) => `posts/${2017 + index % 10}/01-01-walk-${index}`;

async function writeFile(path: string, text: string): Promise<void> {
  await Deno.mkdir(dirname(path), { recursive: true });
  await Deno.writeTextFile(path, text);
}

/** Milliseconds for each kind of work. The builder writes into `public` in the folder. */
async function measure(folder: string, builder: Builder): Promise<Map<string, number>> {
  const [program, ...args] = builder.command;
  const times = new Map<string, number[]>();
  const medians = () => new Map([...times].map(([work, all]) => [work, median(all)]));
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
        times.getOrInsert(work, []).push(tookMs);
        return;
      }
    }
    assert.fail(`${work}: the edit has not reached the site`);
  }

  for (let i = 0; i < Number(values.posts); i++) {
    await builder.write(`${postName(i)}.md`, postText(`Walk ${i}`, ""));
  }
  const usedMs = await processorMs(builder.node);
  await time("first build", "Walk", build);
  times.set("first build, processor time", [await processorMs(builder.node) - usedMs]);
  if (!builder.watchFlags) return medians();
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
    await time("watching, one text edited", `Hike ${round}`, nextBuild);
  }
  return medians();
}

/** Of the commands that have ended, and of a node with its confined processes, once it has no work left in the background. */
async function processorMs(node: number | undefined): Promise<number> {
  const processes = [{ pid: Deno.pid }];
  if (node !== undefined) {
    await untilIdle(node);
    processes.push({ pid: node }, ...confinedProcesses(node));
  }
  return await cpuMsOf(processes);
}

async function withLux9(
  launcher: string,
  folder: string,
  renderer?: Renderer,
  name = "",
): Promise<Map<string, number>> {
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
  const times = await measure(folder, {
    command: [launcher, ...home, "compute", "/data/blog/site", "--to", "public"],
    watchFlags: renderer || values.first ? undefined : ["--watch"],
    finished: "written",
    node: node.pid,
    write: (name, text) => tree.writeFile(`/data/blog/${name}`, text),
  });
  if (renderer) {
    for (const { pid } of confinedProcesses(node.pid)) {
      const { peakBytes, withImagesBytes } = memoryOf(pid);
      remarks.push(
        `${name}: a confined process has ${bytesText(withImagesBytes)} with its images; ` +
          `its resident memory was at most ${bytesText(peakBytes)}`,
      );
    }
    if ("render.py" in renderer) {
      remarks.push(`${name}: python3 takes ${(await python3Ms(folder)).toFixed(0)} ms`);
    }
  }
  if (renderer || values.first || requestCount !== undefined) return times;
  for (let i = 0; i < Number(values.posts); i++) {
    await tree.writeFile(`/data/blog/${postName(i)}.md`, postText(`Run ${i}`, ""));
  }
  requestCount = await countedRequests(
    `${node.home}/run/9p`,
    (address) => ok("compute", "--addr", address, "/data/blog/site", "--to", `${folder}/counted`),
  );
  return times;
}

/** One python3 runs the script for all posts. It gets them as HTML, and makes no index or feed. Its pages must equal Lux9's. */
async function python3Ms(folder: string): Promise<number> {
  const script = `${folder}/script`;
  const packages = `${script}/packages`;
  await mustRun(
    "python3",
    ["-m", "pip", "install", "--target", packages, "-r", `${script}/requirements.txt`],
    {
      timeoutMs: 120_000,
    },
  );
  const pages: string[] = [];
  for (let i = 0; i < Number(values.posts); i++) {
    pages.push(await Deno.readTextFile(`${folder}/public/${postName(i)}.html`));
    await writeFile(`${folder}/contents/${i}`, /<main>\n(.*)\n<\/main>/s.exec(pages[i])![1]);
  }
  await Deno.mkdir(`${folder}/pages`);
  // The program itself, as python3 may be a slow wrapper.
  const python = (await mustRun("python3", ["-c", "import sys; print(sys.executable)"])).trim();
  const args = [`${import.meta.dirname}/site_in_python.py`, `${script}/render.py`, `${BLOG}/templates`];
  const beganMs = performance.now();
  await mustRun(python, [...args, "contents", "pages"], {
    cwd: folder,
    env: { PYTHONPATH: packages },
    timeoutMs: 600_000,
  });
  const tookMs = performance.now() - beganMs;
  for (const [i, page] of pages.entries()) {
    assert.equal(await Deno.readTextFile(`${folder}/pages/${i}`), page);
  }
  return tookMs;
}

async function withEleventy(folder: string): Promise<Map<string, number>> {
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
  return await measure(folder, {
    command: [ELEVENTY, "--input=source", "--output=public", "--quiet"],
    watchFlags: values.only === undefined && !values.first ? ["--watch", "--incremental"] : undefined,
    finished: "Wrote",
    write,
  });
}

await inFolder(async (top) => {
  const sides = (values.launcher ?? [await bundledLauncher()]).map((launcher) => ({
    launcher,
    ours: [] as Map<string, number>[],
  }));
  const theirs: Map<string, number>[] = [];
  for (let round = 0; round < Number(values.rounds); round++) {
    theirs.push(await withEleventy(`${top}/eleventy-${round}`));
    for (const [side, { launcher, ours }] of sides.entries()) {
      const folder = `${top}/lux9-${round}-${side}`;
      ours.push(values.only === undefined ? await withLux9(launcher, folder) : new Map());
      for (const [i, [name, renderer]] of renderers.entries()) {
        const times = await withLux9(launcher, `${folder}-${i}`, renderer, name);
        ours[round].set(`first build with ${name}`, times.get("first build")!);
        theirs[round].set(`first build with ${name}`, theirs[round].get("first build")!);
      }
    }
  }
  console.log(
    `${values.posts} posts, median of ${values.rounds} interleaved rounds, ${navigator.hardwareConcurrency} cores of ${await cpuName()}`,
  );
  for (const { launcher, ours } of sides) {
    const rows = [...ours[0].keys()].map((work) => {
      const own = median(ours.map((times) => times.get(work)!));
      const other = median(theirs.map((times) => times.get(work)!));
      return [work, own.toFixed(0), other.toFixed(0), (other / own).toFixed(2)];
    });
    console.log(`\n${launcher}\n`);
    console.log(table(["work", "Lux9, ms", `Eleventy ${VERSION}, ms`, "times as fast"], rows));
  }
  if (requestCount !== undefined) remarks.push(`9P requests in a first build: ${requestCount}`);
  console.log(`\n${remarks.toSorted().join("\n")}`);
});
