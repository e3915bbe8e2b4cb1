import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { hostingNode } from "../../services/hosting/testing/hosting.ts";
import { sh } from "../interop/fuse/rig.ts";
import { IS_SHORT, slow } from "../support/form.ts";
import { lux9, ok } from "../support/lux9_command.ts";
import { packState } from "../../cli/hosting/state_archive.ts";
import { mkdtempDisposableSync } from "node:fs";
import { tmpdir } from "node:os";

/** Each write counts in memory and in two files, with pauses between them. */
const SOURCE = `import { files } from "lux9";
let count = 0;
export const save = () => count, restore = (saved) => void (count = saved);
export default ({ stateFolder }) => {
  const paths = ["a", "b"].map((name) => stateFolder + "/" + name);
  return files({
    all: () => [count, ...paths.map((path) => Deno.readTextFileSync(path))].join(" "),
    add: { async write() {
      count++;
      for (const path of paths) {
        await new Promise((resolve) => setTimeout(resolve, 5));
        Deno.writeTextFileSync(path, String(count));
      }
    } },
  });
};`;

Deno.test("server export and import", async (t) => {
  await using node = await hostingNode();
  const { home } = node;
  const server = (...words: string[]) => ok("server", ...words, "--home", home);
  const archive = `${home}/a/state.tar`;

  await t.step("an export under load is of one moment, and fails no write", async () => {
    const module = node.source("main.ts", SOURCE);
    await node.order("add", "busy", { module });
    await node.order("add", "copy", { module, lazy: true });
    let isDone = false;
    let writes = 0;
    const exporting = server("export", "busy", archive).finally(() => isDone = true);
    for (; !isDone; writes++) await node.write("/srv/busy/add", "1");
    await exporting;
    assert.equal(await node.read("/srv/busy/all"), `${writes} ${writes} ${writes}`);
    await server("import", "copy", archive);
    assert.match(await node.read("/srv/copy/all"), /^([1-9]\d*) \1 \1$/);
  });

  await t.step("a server that saves nothing is refused, and keeps its process", async () => {
    const module = node.source("bare.ts", 'import { files } from "lux9"; export default files({});');
    const { pid } = await node.order("add", "bare", { module });
    assert.match((await lux9("server", "export", "bare", archive, "--home", home)).err, /no state to export/);
    assert.equal((await node.status("bare")).pid, pid);
  });

  if (IS_SHORT) return;

  await t.step("kv gets its exported keys, and its previous state can be imported again", async () => {
    await node.order("add", "kv", { builtin: "kv", at: "/kv" });
    assert.match(
      (await lux9("server", "import", "kv", archive, "--home", home)).err,
      /state of a module, and kv is a kv/,
    );
    await node.write("/kv/keys/k", "exported");
    await node.order("stop", "kv");
    await server("export", "kv", archive);
    await node.order("start", "kv");
    await node.write("/kv/keys/k", "later");
    const { previous } = JSON.parse(await server("import", "kv", archive, "--json"));
    assert.equal(await node.read("/kv/keys/k"), "exported");
    await sh('tar -C "$1" -czf "$2.gz" .', previous, archive);
    await server("import", "kv", `${archive}.gz`);
    assert.equal(await node.read("/kv/keys/k"), "later");
  });

  await t.step("a bad archive changes nothing", async () => {
    const cases: [string, RegExp][] = [
      ["tar -cf bad state", /incomplete/],
      ["tar -Pcf bad --transform s,^,state/../../, server.json", /is refused/],
      [
        'ln -s "$PWD/sub" state/l; tar -cf bad --transform s,^name,state/l/out, state name server.json; rm state/l',
        /exists/,
      ],
      [
        "for f in state/*; do seq 999 >$f; done; tar -cf bad state server.json",
        /cannot start.*old state again/,
      ],
    ];
    for (const [script, reason] of cases) {
      await sh(`cd "$1/a"; tar -xf state.tar; ${script}`, home);
      assert.match((await lux9("server", "import", "kv", `${home}/a/bad`, "--home", home)).err, reason);
      assert.equal(await node.read("/kv/keys/k"), "later");
    }
    assert.deepEqual([`${home}/a/sub/out`, `${home}/servers/kv/transfer`].filter(existsSync), []);
  });
});

slow.test("an export says where it needs room", async () => {
  await using node = await hostingNode();
  await node.order("add", "kv", { builtin: "kv" });
  await node.order("stop", "kv");
  using stack = new DisposableStack();
  stack.adopt(Deno.copyFile, (real) => Deno.copyFile = real);
  Deno.copyFile = () => Deno.writeTextFile("/dev/full", "x");
  const { err } = await lux9("server", "export", "kv", `${node.home}/kv.tar`, "--home", node.home);
  assert.match(err, /no room in .*servers\/kv .* even of a stopped server/);
});

slow.test("a state with more files than an import takes is not exported, and the last archive stays", async () => {
  using folder = mkdtempDisposableSync(`${tmpdir()}/lux9-`);
  const archive = `${folder.path}/state.tar`;
  Deno.mkdirSync(`${folder.path}/state/a`, { recursive: true });
  await packState(folder.path, archive, 2);
  const last = Deno.readFileSync(archive);
  Deno.mkdirSync(`${folder.path}/state/b`);
  await assert.rejects(packState(folder.path, archive, 2), /more than 2 files/);
  assert.deepEqual(Deno.readFileSync(archive), last);
});
