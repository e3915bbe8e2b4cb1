/** The typed model on real nodes, with applications on WebSockets, a partition, and a node of the previous release. */
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import * as Automerge from "@automerge/automerge";
import { newId } from "../../servers/documents/merge/mod.ts";
import { TypedModel } from "../../servers/documents/testing/typed_model.ts";
import { seeded } from "../../state/disk/random.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { Lab, type LabNode } from "../mesh/lab.ts";
import { networkMissing } from "../mesh/network.ts";
import { PREVIOUS_RELEASE, releaseMissing, unpackRelease } from "../released/program.ts";
import { seeds } from "../support/seeds.ts";
import { until } from "../support/slowness.ts";
import { Client } from "./client.ts";

const WAIT_MS = 120_000;
const PORT = 8090;
/** The nodes are alpha, beta, and the one of the previous release. */
const OLD = 2;
/** Runs on a node's host, whose network this process cannot reach, and joins a Unix socket to the node's HTTP port. */
const BRIDGE = `
import net from "node:net";
net.createServer((near) => {
  const far = net.connect(${PORT}, "127.0.0.1");
  for (const [from, to] of [[near, far], [far, near]]) from.on("error", () => to.destroy()).pipe(to);
}).listen(Deno.args[0], () => console.log("ready"));`;

interopTest(
  "file edits keep what applications wrote, on real nodes and next to one of the previous release",
  await networkMissing() ?? await releaseMissing(PREVIOUS_RELEASE),
  async () => {
    await using lab = await Lab.meshed(["alpha", "beta"], { yaml: `http: ["127.0.0.1:${PORT}"]\n` });
    const { network } = lab;
    await network.add("old");
    const old = await lab.add("old", { launcher: await unpackRelease(PREVIOUS_RELEASE, network.folder) });
    await old.run("join", (await lab.nodes[0].run("invite")).trim(), "--name", "old");
    await lab.subscribe(old);
    for (const node of lab.nodes) {
      await node.run("server", "add", "documents", "--at", "/docs", "--option", "store=/data");
    }
    await using closing = new AsyncDisposableStack();
    const trees = (await Promise.all(lab.nodes.map((node) => node.tree()))).map((tree) => closing.use(tree));
    const links = await Promise.all(lab.nodes.slice(0, OLD).map((node) => linkTo(node, closing)));

    for (const seed of seeds(1, 5, 300_000)) {
      const model = new TypedModel(seeded(seed), false);
      const id = newId();
      const read = (i: number) => trees[i].readText(`/docs/edit/${id}.json`).then(JSON.parse);
      const save = (i: number) => (file: object) =>
        trees[i].writeFile(`/docs/edit/${id}.json`, JSON.stringify(file));
      const clients = links.map(() => closing.use(new Client(id)));
      clients[0].doc = model.firstVersion();
      const converged = () =>
        until(`seed ${seed}: all converge`, async () => {
          const files = await Promise.all(trees.map((_, i) => read(i).catch(() => undefined)));
          const versions = new Set(files.map((file) => file?.$base.split(" ")[0]));
          return versions.size === 1 && files[0] &&
            clients.every(({ isInSync, doc }) =>
              isInSync && isDeepStrictEqual(Automerge.getHeads(doc), Automerge.getHeads(clients[0].doc))
            );
        }, WAIT_MS);
      clients[0].connect(...links[0]);
      await until("beta has the document", () => read(1).then(() => true, () => false), WAIT_MS);
      clients[1].connect(...links[1]);
      await converged();

      const editors = await Promise.all(trees.map((_, i) => read(i)));
      const edit = async (i: number): Promise<void> => {
        const writer = model.pick(["script", "script", "editor", "application"]);
        if (writer === "application" && i !== OLD) {
          model.checkTypes(clients[i].doc = model.editAsApplication(clients[i].doc));
          return clients[i].sync();
        }
        const file = writer === "editor" ? editors[i] : await read(i);
        if (writer === "editor") editors[i] = await read(i);
        await model.editAndSave(file, save(i));
      };
      const editAtOnce = async (rounds: number) => {
        for (let n = 0; n < rounds; n++) await Promise.all(trees.map((_, i) => edit(i)));
      };

      await editAtOnce(4);
      await converged();
      const before = await read(0);
      const times = await Array.fromAsync(trees[0].list(`/docs/history/${id}.json`), ({ name }) => name);
      await trees[0].writeFile("/docs/ctl", `restore ${id}.json ${model.pick(times)}\n`);
      model.noteEdit({ ...before, $conflicts: [] }, { ...await read(0), $conflicts: [] });
      await network.isolate(model.pick(lab.nodes).host);
      await editAtOnce(10);
      await network.heal();
      await editAtOnce(4);
      await converged();

      const [file, ofBeta, ofOld] = await Promise.all(
        trees.map(async (_, i) => ({ ...await read(i), $base: "" })),
      );
      assert.deepEqual(ofBeta, file, `seed ${seed}`);
      assert.deepEqual({ ...ofOld, $conflicts: [] }, { ...file, $conflicts: [] }, `seed ${seed}`);
      for (const { doc } of clients) {
        model.checkTypes(doc);
        model.checkFile(doc.key);
      }
      await model.checkNoneVanished(() => read(0), save(0));
      console.log(
        `  seed ${seed}: ${model.saves} saves, ${model.refusals} refused, ${file.$conflicts.length} conflicts`,
      );
    }
  },
);

/** The arguments of `Client.connect` for a writable link to a node's documents. */
async function linkTo(node: LabNode, closing: AsyncDisposableStack): Promise<[string, Deno.HttpClient]> {
  const path = `${node.home}.sock`;
  const [program, ...args] = [
    ...node.lab.network.on(node.host),
    Deno.execPath(),
    "eval",
    "--no-config",
    BRIDGE,
    path,
  ];
  const bridge = closing.use(new Deno.Command(program, { args, stdout: "piped" }).spawn());
  for await (const _ready of bridge.stdout) break;
  const url = (await node.run("share-link", "/docs", "--automerge", "write")).trim();
  return [url, closing.use(Deno.createHttpClient({ proxy: { transport: "unix", path } }))];
}
