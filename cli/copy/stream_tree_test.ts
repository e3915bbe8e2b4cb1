import assert from "node:assert/strict";
import { served } from "../../9p/client/testing/served.ts";
import { type CopyOptions, Errno, errnoOf, remoteSide, Tree } from "../../9p/mod.ts";
import { liveNode } from "../../services/testing/live_node.ts";
import { mem } from "../../servers/mem/mod.ts";
import { removeTree } from "../base/tree_paths.ts";
import { machineSide } from "./machine_side.ts";
import { streamTree } from "./stream_tree.ts";

const FILL =
  `mkdir -p in/locked/deep in/empty; cd in; echo one >locked/deep/f; : >none; ln -s nowhere link; mkfifo fifo
  seq 40000 >large; truncate -s 1M holes; echo odd >"$(printf 'gr\\366')"; echo x >setuid; chmod 4755 setuid
  touch -h -d @1000000000.5 link locked/deep/f locked; chmod 555 locked`;
const DESCRIBE = `find . -printf '%p %y %m %T@ %l\\n' | sort; find . -type f -exec cksum {} + | sort`;

async function sh(script: string, cwd: string): Promise<string> {
  const { success, stdout } = await new Deno.Command("sh", { args: ["-ec", script], cwd }).output();
  assert(success);
  return new TextDecoder().decode(stdout);
}

Deno.test("streamTree", async (t) => {
  await using node = await liveNode(
    "mounts: [{ at: /m, mem: {} }, { at: /small, mem: { bytesMax: 100000 } }]",
  );
  const { client: tree } = node;
  const folder = `${node.home}/a`;
  await sh(FILL, folder);
  using machine = machineSide();
  const local = (name: string) => ({ side: machine, path: `${folder}/${name}` });
  const put = (path: string, options: Pick<CopyOptions, "onError"> = {}, to = tree) =>
    streamTree({ tree: to, machine }, local("in"), { side: remoteSide(to), path }, options);

  await t.step("copies every type of file in and out, with modes and times", async () => {
    assert.partialDeepStrictEqual(await put("/m/t"), { files: 6, directories: 4, others: 2, failed: 0 });
    const copied: string[] = [];
    const source = { side: remoteSide(tree), path: "/m/t" };
    await streamTree({ tree, machine }, source, local("out"), { onCopied: (path) => copied.push(path) });
    assert.deepEqual([new Set(copied).size, copied.length, copied.at(-1)], [12, 12, "/m/t"]);
    const expected = (await sh(DESCRIBE, `${folder}/in`)).replace(" f 4755 ", " f 755 ");
    assert.equal(await sh(DESCRIBE, `${folder}/out`), expected);
  });

  await t.step("reports a file that fails, leaves no part of it, and goes on", async () => {
    const failures: [string, number][] = [];
    await put("/small/t", { onError: (path, thrown) => failures.push([path, errnoOf(thrown)]) });
    assert.deepEqual(failures[0], [`${folder}/in/large`, Errno.ENOSPC]);
    await assert.rejects(tree.stat("/small/t/large"), { errno: Errno.ENOENT });
    assert.equal(await node.read("/small/t/locked/deep/f"), "one\n");
  });

  await t.step("declines an existing target, and a server without streams", async () => {
    assert.equal(await put("/m/t"), undefined);
    await using other = await served(mem());
    await using plain = await Tree.dial(other.address);
    assert.equal(await put("/t", {}, plain), undefined);
    assert.deepEqual(await Array.fromAsync(plain.list("/")), []);
  });

  await t.step("removeTree removes the copy", async () => {
    assert(await removeTree(tree, "/m/t"));
    assert.deepEqual(await Array.fromAsync(tree.list("/m")), []);
  });
  await sh("chmod -R u+w .", folder);
});
