/** The server `documents` next to the official sync server from npm: `./lux9 task bench-documents [--rounds N] [--only typing,list,idle,note]`. */
import assert from "node:assert/strict";
import { parseArgs } from "node:util";
import * as Automerge from "@automerge/automerge";
import { Tree } from "../../../9p/mod.ts";
import { newId } from "../../../servers/documents/merge/mod.ts";
import { chunkName } from "../../../servers/documents/testing/bad_chunks.ts";
import { freePort } from "../../../tools/test/free_port.ts";
import { HttpRig } from "../../http/rig.ts";
import { cacheFolder } from "../../interop/guest/cache.ts";
import { ok } from "../../support/lux9_command.ts";
import { rssBytes, sleep } from "../../support/process.ts";
import { npmFolder } from "../npm_folder.ts";
import { median } from "../report.ts";

const KEYS = 200;
const OFFICIAL = "@automerge/automerge-repo-sync-server";
const NOTE_SAVES = 5000;
const { values } = parseArgs({
  options: { rounds: { type: "string", default: "3" }, only: { type: "string" } },
});
const rounds = Number(values.rounds);
const isWanted = (part: string) => (values.only ?? part).split(",").includes(part);
const clients = cacheFolder("automerge-clients");
const peer = cacheFolder("automerge-server");

await using rig = await HttpRig.start();
await using tree = await Tree.dial(rig.node.socket);
const run = (...words: string[]) => ok(...words, "--home", rig.node.home);
const json = async (path: string) => JSON.parse(await tree.readText(path));
await run("server", "add", "documents", "--at", "/docs", "--option", "store=/data", "--option", "idleSec=5");
const { pid } = await json("/proc/documents/status.json");
const megabytes = (pid: number) => `${(rssBytes(pid) / 1e6).toFixed(0)} MB`;

if (rounds > 0 && isWanted("typing")) await compareTyping();
if (isWanted("list")) await measureSaves();
if (isWanted("idle")) {
  await measureIdle(0, 1000);
  await measureIdle(1000, 10_000);
}
if (isWanted("note")) await measureNote();

async function compareTyping(): Promise<void> {
  const isInstalled = await npmFolder(peer, { [OFFICIAL]: "0.2.8" }) && await npmFolder(clients, {
    "@automerge/automerge": "3.5.0",
    "@automerge/automerge-repo": "2.5.6",
    "@automerge/automerge-repo-network-websocket": "2.5.6",
  });
  assert.ok(isInstalled, "the official server and client must come from npm");
  await Deno.copyFile(new URL("typist.mjs.txt", import.meta.url), `${clients}/typist.mjs`);
  const port = freePort();
  await using official = new Deno.Command("node", {
    args: [`${peer}/node_modules/${OFFICIAL}/src/index.js`],
    env: { PORT: `${port}`, DATA_DIR: `${rig.node.home}/official` },
    stdout: "null",
  }).spawn();
  const link = (await run("share-link", "/docs", "--automerge", "write")).trim();
  const own: number[] = [];
  const theirs: number[] = [];
  for (let round = 0; round < rounds; round++) {
    own.push(await typingMs(link, [pid, (await json("/status.json")).pid]));
    const ownMemory = megabytes(pid);
    theirs.push(await typingMs(`ws://127.0.0.1:${port}`, [official.pid]));
    console.log(`memory after typing: ${ownMemory}, official ${megabytes(official.pid)}`);
  }
  console.log(
    `processor time for a keystroke: ${median(own)} ms with the node (${own}), official ${
      median(theirs)
    } ms (${theirs})`,
  );
}

async function typingMs(url: string, pids: readonly number[]): Promise<number> {
  const totalMs = () => pids.reduce((sum, pid) => sum + processorMs(pid), 0);
  const typist = new Deno.Command("node", {
    args: ["typist.mjs", url, `${KEYS}`],
    cwd: clients,
    stdout: "piped",
  }).spawn();
  let beforeMs = NaN;
  for await (const _line of typist.stdout) beforeMs = totalMs();
  assert.ok((await typist.status).success);
  return (totalMs() - beforeMs) / KEYS;
}

function processorMs(pid: number): number {
  const fields = Deno.readTextFileSync(`/proc/${pid}/stat`).split(") ")[1].split(" ");
  return (Number(fields[11]) + Number(fields[12])) * 10;
}

async function measureSaves(): Promise<void> {
  const items = Array.from({ length: 100 }, (_, id) => ({ id, title: `item number ${id}`, done: false }));
  await tree.writeFile("/docs/edit/list.json", JSON.stringify({ items }));
  const times: number[] = [];
  for (let i = 0; i < 30; i++) {
    const startMs = performance.now();
    const file = await json("/docs/edit/list.json");
    file.items[i].done = true;
    await tree.writeFile("/docs/edit/list.json", JSON.stringify(file, null, 2));
    times.push(performance.now() - startMs);
  }
  console.log(
    `read and save ${(await tree.stat("/docs/list.json")).size} bytes: ${median(times).toFixed(0)} ms, ${
      megabytes(pid)
    }`,
  );
}

/** Each save changes one word. The mean includes the compactions, which come at every 64th save. */
async function measureNote(): Promise<void> {
  const path = "/docs/edit/note.json";
  const lines = Array.from({ length: 200 }, () => "A line of ordinary notes, about fifty bytes: 0000");
  await tree.writeFile(path, JSON.stringify({ text: lines.join("\n") }));
  const pids = [pid, (await json("/status.json")).pid];
  const totalMs = () => pids.reduce((sum, pid) => sum + processorMs(pid), 0);
  const times: number[] = [];
  let beforeMs = NaN;
  for (let i = 1; i <= NOTE_SAVES; i++) {
    if (i === NOTE_SAVES - 127) beforeMs = totalMs();
    lines[i * 37 % lines.length] = `A line of ordinary notes, about fifty bytes: ${`${i}`.padStart(4, "0")}`;
    const startMs = performance.now();
    await tree.writeFile(path, JSON.stringify({ ...await json(path), text: lines.join("\n") }, null, 2));
    times.push(performance.now() - startMs);
  }
  const meanMs = (totalMs() - beforeMs) / 128;
  assert.equal((await json("/docs/note.json")).text, lines.join("\n"));
  const [lastMs, medianMs] = [times.at(-1)!, median(times.slice(-128))].map((ms) => ms.toFixed(0));
  console.log(
    `read and save a note of 10 kB ${NOTE_SAVES} times: the last took ${lastMs} ms; of the last 128, the median took ` +
      `${medianMs} ms, and the mean ${meanMs.toFixed(0)} ms of processor time with the node`,
  );
}

/** The documents arrive in the store, as from another node. The running server loads each once to look for conflicts. */
async function measureIdle(from: number, to: number): Promise<void> {
  const bytes = Automerge.save(Automerge.from({ title: "An idle document", items: ["milk", "tea"] }));
  for (let n = from; n < to; n++) {
    const id = newId();
    await tree.writeFile(`/data/names/${n}.json`, id);
    await tree.mkdir(`/data/chunks/${id}`);
    await tree.writeFile(`/data/chunks/${id}/${chunkName(bytes)}`, bytes);
  }
  assert.ok((await Array.fromAsync(tree.list("/docs/edit"))).length > to);
  do await sleep(2000); while ((await json("/docs/info/status.json")).loaded > 0);
  await sleep(22_000);
  console.log(`${to} idle documents: ${megabytes(pid)}`);
}
