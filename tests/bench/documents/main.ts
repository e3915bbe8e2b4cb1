/** The server `documents` next to the official sync server from npm: `./lux9 task bench-documents [--rounds N]`. */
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
const rounds = Number(parseArgs({ options: { rounds: { type: "string", default: "3" } } }).values.rounds);
const clients = cacheFolder("automerge-clients");
const peer = cacheFolder("automerge-server");
const isInstalled = await npmFolder(peer, { [OFFICIAL]: "0.2.8" }) && await npmFolder(clients, {
  "@automerge/automerge": "3.5.0",
  "@automerge/automerge-repo": "2.5.6",
  "@automerge/automerge-repo-network-websocket": "2.5.6",
});
if (!isInstalled) Deno.exit(1);
await Deno.copyFile(new URL("typist.mjs.txt", import.meta.url), `${clients}/typist.mjs`);

await using rig = await HttpRig.start();
await using tree = await Tree.dial(rig.node.socket);
const run = (...words: string[]) => ok(...words, "--home", rig.node.home);
const json = async (path: string) => JSON.parse(await tree.readText(path));
await run("server", "add", "documents", "--at", "/docs", "--option", "store=/data", "--option", "idleSec=5");
const { pid } = await json("/proc/documents/status.json");
const megabytes = (pid: number) => `${(rssBytes(pid) / 1e6).toFixed(0)} MB`;

if (rounds > 0) await compareTyping();
await measureSaves();
await measureIdle(0, 1000);
await measureIdle(1000, 10_000);

async function compareTyping(): Promise<void> {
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
