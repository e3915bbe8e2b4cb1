/** Scripts, editors and applications on three real nodes, with partitions, kills, compaction and bad chunks. */
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import * as Automerge from "@automerge/automerge";
import { chunkName, malformedChange } from "../../servers/documents/testing/bad_chunks.ts";
import { FIRST_VERSION, RandomEdits } from "../../servers/documents/testing/random_edits.ts";
import { seeded } from "../../state/disk/random.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { seeds } from "../support/seeds.ts";
import { until } from "../support/slowness.ts";
import { Client, idOf } from "./client.ts";

const WAIT_MS = 90_000;
const NODES = [0, 1, 2];
const FAULTS = ["partition", "kill server", "bad chunk", "kill node", "compaction", "heal"];

interopTest(
  "documents converge on three nodes, and no acknowledged save vanishes",
  await networkMissing(),
  async () => {
    await using lab = await Lab.meshed(["alpha", "beta", "gamma"]);
    const { nodes, network } = lab;
    for (const node of nodes) {
      await node.run(
        "server",
        "add",
        "documents",
        "--at",
        "/docs",
        "--option",
        "store=/data",
      );
    }
    const trees = await Promise.all(nodes.map((node) => node.tree()));
    await using closing = new AsyncDisposableStack();
    closing.defer(async () =>
      void await Promise.allSettled(trees.map((tree) => tree[Symbol.asyncDispose]()))
    );
    const results = new Map<string, unknown>();

    for (const seed of seeds(1, 5, 180_000)) {
      const edits = new RandomEdits(seeded(seed));
      const name = `${seed}.json`;
      const read = (i: number) => trees[i].readText(`/docs/edit/${name}`).then(JSON.parse);
      const write = (i: number, file: object) =>
        trees[i].writeFile(`/docs/edit/${name}`, JSON.stringify(file));
      await write(0, FIRST_VERSION);
      const id = await idOf(trees[0], name);
      const chunks = (i: number) => Array.fromAsync(trees[i].list(`/data/chunks/${id}`), ({ name }) => name);
      const clients = NODES.map(() => new Client(id));
      const reconnect = () =>
        clients.forEach((client, i) => client.isConnected || client.connectByTree(trees[i]));
      reconnect();
      await until("every client has the document", () => clients.every(({ doc }) => doc.items), WAIT_MS);
      const editors = await Promise.all(NODES.map(read));

      const edit = async (i: number): Promise<void> => {
        const writer = edits.pick(["script", "editor", "application"]);
        if (writer === "application") {
          clients[i].doc = edits.editDocument(clients[i].doc);
          return clients[i].sync();
        }
        const file = writer === "editor" ? editors[i] : await read(i);
        if (writer === "editor") editors[i] = await read(i);
        const acknowledge = edits.editFile(file);
        await write(i, file);
        acknowledge();
      };

      const cause = async (fault: string, i: number): Promise<void> => {
        if (fault === "heal") return await network.heal();
        if (fault === "partition" || fault === "compaction") await network.isolate(nodes[i].host);
        for (const j of fault === "compaction" ? [i, (i + 1) % 3] : []) {
          const before = await chunks(j);
          for (let n = 0; n < 70; n++) await write(j, { ...await read(j), [`count${j}`]: n });
          assert.ok(new Set(before).difference(new Set(await chunks(j))).size > 0, "it has compacted");
        }
        const malformed = malformedChange(Automerge.getHeads(clients[(i + 1) % 3].doc));
        for (const bytes of fault === "bad chunk" ? [malformed, malformed.slice(0, 50)] : []) {
          await trees[i].writeFile(`/data/chunks/${id}/${chunkName(bytes)}`, bytes);
        }
        if (!fault.startsWith("kill")) return;
        // This save may fail, and the client's change is not stored yet.
        const interrupted = edit(i).catch(() => {});
        clients[i].doc = edits.editDocument(clients[i].doc);
        clients[i].sync();
        const { pid } = JSON.parse(await trees[i].readText("/proc/documents/status.json"));
        if (fault === "kill server") Deno.kill(pid, "SIGKILL");
        else {
          await nodes[i].stop("SIGKILL");
          await nodes[i].start();
          trees[i] = await nodes[i].tree();
        }
        await interrupted;
        await until("the server is back", () => read(i).then(() => true, () => false), WAIT_MS);
        await until("its client is back", () => (reconnect(), clients[i].isInSync), WAIT_MS);
      };

      const faults = [...FAULTS, "heal", "kill server"].map((fault) => ({
        fault,
        order: edits.random.below(1000),
      })).sort((a, b) => a.order - b.order);
      for (const { fault } of faults) {
        await cause(fault, edits.pick(NODES));
        for (let n = 0; n < 15; n++) await edit(edits.pick(NODES));
      }
      await network.heal();
      await until(`seed ${seed}: all converge`, () => {
        reconnect();
        return clients.every(({ isInSync, doc }) =>
          isInSync && isDeepStrictEqual(Automerge.getHeads(doc), Automerge.getHeads(clients[0].doc))
        );
      }, WAIT_MS);
      const [file, ...others] = (await Promise.all(NODES.map(read))).map(({ $base: _, ...rest }) => rest);
      for (const other of others) assert.deepEqual(other, file, `seed ${seed}`);
      // After a conflict, Automerge 3.5 can show a client wrong values until it loads the document again. The server keeps no such view.
      const loaded = Automerge.load(Automerge.save(clients[0].doc));
      assert.deepEqual({ ...JSON.parse(JSON.stringify(loaded)), $conflicts: file.$conflicts }, file);
      edits.assertNoneVanished(file, `seed ${seed}`);
      for (const tree of trees) {
        await until(
          "the bad chunks are reported",
          async () => (await tree.readText("/docs/info/status")).includes(id),
          WAIT_MS,
        );
      }
      const kept = edits.acknowledged.difference(edits.overwritten).size;
      console.log(
        `  seed ${seed}: ${edits.acknowledged.size} values, ${kept} not overwritten, ${file.$conflicts.length} conflicts`,
      );
      results.set(name, file);
    }

    // The store comes back from a vault, and a new server opens it.
    const [vault, key, restored] = ["vault", "key", "restored"].map((name) => `${network.folder}/${name}`);
    await Deno.writeTextFile(
      key,
      JSON.parse(await nodes[0].run("vault", "add", "data", vault, "--json")).paperKey,
    );
    await nodes[1].run("vault", "restore", vault, "--key", key, "--to", restored);
    await nodes[1].run("volume", "create", "back");
    await nodes[1].run("put", "-r", restored, "/vol/back/store");
    await nodes[1].run(
      "server",
      "add",
      "back",
      "--builtin",
      "documents",
      "--option",
      "store=/vol/back/store",
    );
    for (const [name, file] of results) {
      const { $base: _, ...back } = JSON.parse(await trees[1].readText(`/srv/back/edit/${name}`));
      assert.deepEqual(back, file);
    }
  },
);
