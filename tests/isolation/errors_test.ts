/** Errors that name the cause when confinement refuses something that a user expects to work. */
import assert from "node:assert/strict";
import { Tree } from "../../9p/mod.ts";
import { grantedPaths } from "../../cli/node/granted_paths_check.ts";
import { startConfined, whyUnconfinable } from "../../lib/supervisor/confine/mod.ts";
import { place } from "../../lib/supervisor/confine/testing/place.ts";
import { exists } from "../../os/mod.ts";
import { run, which } from "../interop/command.ts";
import { interopTest } from "../interop/interop_test_case.ts";
import { Background } from "../net/background.ts";
import { TestNode } from "../support/node.ts";
import { MOUNTS } from "../support/privileges.ts";

const canMount = which("python3") && exists("/dev/fuse") && MOUNTS.isThere();
const mountMissing = canMount ? whyUnconfinable() : "needs root, python3 and /dev/fuse";

interopTest(
  "the start and doctor name a file system on which Landlock refuses a grant",
  mountMissing,
  async () => {
    using here = place();
    const { root, options } = here;
    const shared = `${root}/shared`;
    const grants = { read: [`${shared}/photos`] };
    const config = { servers: { s: { exec: ["true"], grants } } };
    await Deno.mkdir(`${shared}/photos`, { recursive: true });
    await Deno.writeTextFile(`${options.home}/lux9.yaml`, JSON.stringify(config));
    const start = () => startConfined({ ...options, command: ["true"], grants });
    assert.equal(await (await start()).exited, "exited with code 0");
    assert.equal((await grantedPaths(options)).state, "ok");

    await using running = new AsyncDisposableStack();
    running.defer(async () => void await run("umount", ["--lazy", shared]));
    const script = `${import.meta.dirname}/testdata/unstable_inodes.py`;
    await running.use(new Background(["python3", script, shared])).says(/mounted/);
    await assert.rejects(start(), /Landlock refuses \S+photos although it is granted.*another file system/);
    const { state, found } = await grantedPaths(options);
    assert.deepEqual([state, found], ["warn", `Landlock refuses ${shared}/photos even with a grant`]);
  },
);

interopTest(
  "a server that may not watch its state folder learns which grant it needs",
  whyUnconfinable(),
  async () => {
    using here = place();
    await Deno.writeTextFile(
      `${here.root}/watching.js`,
      `import { files } from "lux9"; import fs from "node:fs";
    export default ({ stateFolder }) => files({
      deno: () => String(Deno.watchFs(stateFolder)),
      node: () => new Promise((_, reject) => fs.watch(stateFolder).on("error", reject)),
    });`,
    );
    await using node = await TestNode.start({ yaml: `servers: {w: {module: ${here.root}/watching.js}}` });
    await using tree = await Tree.dial(node.socket);
    for (const api of ["deno", "node"]) await assert.rejects(tree.readText(`/srv/w/${api}`));
    assert.equal((await tree.readText("/log/errors")).match(/can watch files.*grants\.read/g)?.length, 2);
  },
);
