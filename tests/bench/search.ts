/**
 * `lux9 search` next to ripgrep on the same files. `--files N` (100,000), `--volume` to search a copy of them in a volume.
 * Without options, it writes its table into docs/design/benchmarks.md.
 */
import assert from "node:assert/strict";
import { parseArgs } from "node:util";
import { Tree } from "../../9p/mod.ts";
import { search } from "../../faces/client/search/mod.ts";
import { pause } from "../../lib/async/pause.ts";
import { socketOf } from "../../node/home/mod.ts";
import { delegatedUname } from "../../node/users/mod.ts";
import { startLux9 } from "../interop/fuse/rig.ts";
import { inFolder } from "../support/lux9_command.ts";
import { cpuName, median, publish, table } from "./report.ts";
import { LAUNCHER } from "../../os/mod.ts";

const VOCABULARY = 50_000;
const WORDS_PER_FILE = 300;
const ROUNDS = 5;
const LIMIT = 20;

const { values } = parseArgs({
  options: { files: { type: "string", default: "100000" }, volume: { type: "boolean" } },
});
const count = Number(values.files);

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

async function medianMs(act: () => unknown): Promise<string> {
  const times: number[] = [];
  for (let round = 0; round < ROUNDS; round++) {
    const began = performance.now();
    await act();
    times.push(performance.now() - began);
  }
  return median(times).toFixed(0);
}

/** The seconds until a search is complete, and the node's processor seconds meanwhile. */
async function caughtUp(tree: Tree, pid: number): Promise<string> {
  const usedSec = () => {
    const fields = Deno.readTextFileSync(`/proc/${pid}/stat`).split(") ").at(-1)!.split(" ");
    return (Number(fields[11]) + Number(fields[12])) / 100;
  };
  const began = performance.now();
  const used = usedSec();
  for (let found; !(found = await search(tree, { words: "needle" })).complete; await pause(500)) {
    assert.equal(found.trouble, undefined);
  }
  return `${((performance.now() - began) / 1000).toFixed(1)} s (processor ${
    (usedSec() - used).toFixed(1)
  } s)`;
}

await inFolder(async (folder) => {
  const home = `${folder}/home`;
  const files = `${folder}/files`;
  const bytes = writeFiles(files);
  Deno.mkdirSync(home, { mode: 0o700 });
  const mounts = values.volume ? "" : `mounts: [{at: /files, host: ${files}}]`;
  Deno.writeTextFileSync(`${home}/lux9.yaml`, `users: {alice: {uid: 2001}}\n${mounts}\n`);
  const start = () => startLux9(["up", "--home", home], "serves your tree");
  const dial = (user?: string) =>
    Tree.dial({ net: "unix", path: socketOf(home) }, { uname: delegatedUname({ user }) });
  let built: string;
  {
    await using node = await start();
    if (values.volume) run(LAUNCHER, "put", "-r", files, "/data/files", "--home", home);
    await using tree = await dial();
    built = await caughtUp(tree, node.pid);
  }
  await using node = await start();
  await using owner = await dial();
  await using alice = await dial("alice");
  const compared = await caughtUp(owner, node.pid);
  const queries = [
    ["a word in one file", "needle"],
    ["a rare word", word(1000)],
    ["a frequent word", word(50)],
    ["the most frequent word", word(1)],
    ["a phrase", `"${word(3)} ${word(5)}"`, String.raw`${word(3)}\s${word(5)}`],
    ["a prefix", `${word(500).slice(0, 4)}*`, String.raw`\b${word(500).slice(0, 4)}`],
  ];
  const rows: string[][] = [];
  for (const [title, words, pattern = words] of queries) {
    const ripgrep = () => run("rg", "-il", ...words.includes(" ") ? ["-U"] : [], pattern, files);
    const matching = new Set(ripgrep().map((path) => path.slice(files.length)));
    const ask = (tree: Tree) => async () => {
      const { hits } = await search(tree, { words, limit: LIMIT });
      assert.equal(hits.length, Math.min(LIMIT, matching.size), title);
      assert.ok(hits.every(({ path }) => matching.has(path.split("/files")[1])), title);
    };
    const command = () => run(LAUNCHER, "search", words, "--home", home);
    rows.push([title, `${matching.size}`]);
    for (const act of [ask(owner), ask(alice), command, ripgrep]) rows.at(-1)!.push(await medianMs(act));
  }
  const index = JSON.parse(await owner.readText("/search/status.json"));
  const megabytes = (bytes: number) => `${(bytes / 1e6).toFixed(0)} MB`;
  const text =
    `${cpuName()}. ${count} files with ${megabytes(bytes)} of text in a ${
      values.volume ? "volume" : "served folder"
    }. ` +
    `The index has ${
      megabytes(index.bytes)
    }. Building it took ${built}, and comparing it after a restart ${compared}.\n\n` +
    table([
      "ms, median",
      "files that match",
      "the owner's query",
      "another user's",
      "`lux9 search`",
      "`rg -il`",
    ], rows);
  console.log(text);
  if (Deno.args.length === 0) await publish("bench-search", text);
});
