/** A node with every server of the table, and the loop that tries the table through one way in. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { Tree } from "../../9p/mod.ts";
import { HttpRig } from "../http/rig.ts";
import { sh } from "../interop/fuse/rig.ts";
import { ok } from "../support/lux9_command.ts";
import { PROMISES } from "./promises.ts";
import { type Client, mountedWay, type Way } from "./ways.ts";

export interface Scene extends AsyncDisposable {
  readonly rig: HttpRig;
  readonly tree: Tree;
  /** Programs of this machine, in a mount. */
  inMount(client: Client, directory: string): Way;
  tryPromises(test: Deno.TestContext, way: Way): Promise<void>;
}

export async function startScene(listen: string[] = []): Promise<Scene> {
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(
    await Deno.makeTempDir(),
    (path) => sh('chmod -R u+w "$1"; rm -r "$1"', path).then(() => {}),
  );
  await Deno.mkdir(`${folder}/host`);
  const yaml = `mounts: [{at: /host, host: ${folder}/host}, {at: /mem, mem: {}}]`;
  const rig = stack.use(await HttpRig.start({ yaml, listen }));
  const site = fileURLToPath(new URL("testdata/site.ts", import.meta.url));
  for (const words of [["kv"], ["queue"], ["site", site]]) {
    await ok("--home", rig.node.home, "server", "add", ...words, "--at", `/${words[0]}`);
  }
  const tree = stack.use(await Tree.dial(rig.node.socket));
  await tree.mkdir("/queue/q");
  const owned = stack.move();
  let trials = 0;
  return {
    rig,
    tree,
    inMount: (client, directory) =>
      mountedWay(client, (script) => sh(`cd "$1"; T=$2; ${script}`, directory, folder)),
    async tryPromises(test, way) {
      for (const { name, needs = "read", except, check } of PROMISES) {
        if (!way[needs]) continue;
        if (except?.clients.includes(way.client)) {
          await test.step(`the manual names an exception to "${name}"`, async () => {
            const page = await Deno.readTextFile(new URL(`../../docs/${except.page}.md`, import.meta.url));
            assert.ok(
              page.replace(/\s+/g, " ").includes(except.words),
              `${except.page}.md lacks: ${except.words}`,
            );
          });
        } else await test.step(name, () => check(way as Required<Way>, tree, `t${++trials}`));
      }
    },
    [Symbol.asyncDispose]: () => owned.disposeAsync(),
  };
}
