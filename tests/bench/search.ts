/** `lux9 search` next to ripgrep on the same files. */
import assert from "node:assert/strict";
import { parseArgs } from "node:util";
import { Tree } from "../../9p/mod.ts";
import { search } from "../../faces/client/search/mod.ts";
import { pause } from "../../lib/async/pause.ts";
import { inFolder } from "../support/lux9_command.ts";
import { TestNode } from "../support/node.ts";
import { bundledLauncher } from "./bundled_launcher.ts";
import { untilIdle } from "./idle.ts";
import { numberText, publish, Samples } from "./report.ts";

const VOCABULARY = 50_000;
const WORDS_PER_FILE = 300;
const ROUNDS = 5;
const LIMIT = 20;

const { values } = parseArgs({
  options: { files: { type: "string", default: "100000" } },
});
const count = Number(values.files);
const launcher = await bundledLauncher();

/** The word of that rank. All have one length, so none is a part of another. */
function word(rank: number): string {
  return [...(rank * 7919 % 26 ** 4).toString(26).padStart(4, "0")]
    .map((digit, i) => String.fromCharCode(97 + parseInt(digit, 26)) + (i % 2 ? "" : "e")).join("");
}

/** Texts whose words follow Zipf's law, 200 in a folder. Returns their bytes. */
function writeFiles(folder: string): number {
  const words = Array.from({ length: VOCABULARY + 1 }, (_, rank) => word(rank));
  let seed = 1;
  let bytes = 0;
  const random = () => (seed = seed * 48271 % 2147483647) / 2147483647;
  for (let i = 0; i < count; i++) {
    const dir = `${folder}/${Math.floor(i / 200)}`;
    if (i % 200 === 0) Deno.mkdirSync(dir, { recursive: true });
    let text = i === count >> 1 ? "needle\n" : "";
    for (let at = 1; at <= WORDS_PER_FILE; at++) {
      text += words[Math.floor(VOCABULARY ** random())] + (at % 12 ? " " : "\n");
    }
    Deno.writeTextFileSync(`${dir}/${i}.txt`, text);
    bytes += text.length;
  }
  return bytes;
}

function run(program: string, ...args: string[]): string[] {
  const { success, stdout, stderr } = new Deno.Command(program, { args }).outputSync();
  assert.ok(success, `${program} ${args.join(" ")}: ${new TextDecoder().decode(stderr)}`);
  return new TextDecoder().decode(stdout).split("\n").slice(0, -1);
}

/** The seconds until a search is complete. */
async function indexingSec(tree: Tree): Promise<number> {
  const beganMs = performance.now();
  for (let found; !(found = await search(tree, { words: "needle" })).complete; await pause(500)) {
    assert.equal(found.trouble, undefined);
  }
  return (performance.now() - beganMs) / 1000;
}

await inFolder(async (folder) => {
  const files = `${folder}/files`;
  const bytes = writeFiles(files);
  await using node = await TestNode.start({
    yaml: `mounts: [{at: /files, host: ${files}}]`,
    data: "volume",
    launcher,
  });
  await using tree = await Tree.dial(node.socket);
  const builtSec = await indexingSec(tree);
  await untilIdle(node.pid);
  const queries = [
    ["a word in one file", "needle"],
    ["a rare word", word(1000)],
    ["the most frequent word", word(1)],
    ["a phrase", `"${word(3)} ${word(5)}"`, String.raw`${word(3)}\s${word(5)}`],
  ];
  const samples = new Samples(["`lux9 search`", "`rg -il`"]);
  for (const [title, words, pattern = words] of queries) {
    const ripgrep = () => run("rg", "-il", ...words.includes(" ") ? ["-U"] : [], pattern, files);
    const matching = new Set(ripgrep().map((path) => path.slice(files.length)));
    const { hits } = await search(tree, { words, limit: LIMIT });
    assert.equal(hits.length, Math.min(LIMIT, matching.size), title);
    assert.ok(hits.every(({ path }) => matching.has(path.split("/files")[1])), title);
    const commands = [() => run(launcher, "search", words, "--home", node.home), ripgrep];
    for (let round = 0; round < ROUNDS; round++) {
      for (const [i, command] of commands.entries()) {
        const beganMs = performance.now();
        command();
        samples.add(title, samples.columns[i], performance.now() - beganMs);
      }
    }
  }
  const index = JSON.parse(await tree.readText("/search/status.json"));
  const about = `${count.toLocaleString("en")} files have ${numberText(bytes / 1e6)} MB of text. ` +
    `Their index takes ${numberText(index.bytes / 1e6)} MB, and ${
      numberText(builtSec)
    } s to build (one run).`;
  await publish("bench search", `${about}\n\n${samples.table("ms")}`);
});
