/** The cache needs nothing new of the other node. Here one of the two nodes runs the code of a release, in this process. */
import { dirname } from "node:path";
import { interopTest } from "../interop/interop_test_case.ts";
import { checkChanges } from "./checked_changes.ts";
import { playSeed } from "./model.ts";
import { TODAY, World } from "./world.ts";
import { seeds } from "../support/seeds.ts";
import { PREVIOUS_RELEASE, releaseMissing, unpackRelease } from "../released/program.ts";

const MODULES = [
  "9p/mod.ts",
  "mesh/remote_trees/mounts/leases/peer_leases.ts",
  "mesh/remote_trees/mounts/testing/nodes.ts",
  "node/config/mod.ts",
  "services/exported/service.ts",
  "services/base/listeners/service.ts",
  "services/tree.ts",
];

interopTest(
  `the cache keeps its rules with a node of ${PREVIOUS_RELEASE} on either side`,
  await releaseMissing(PREVIOUS_RELEASE),
  async () => {
    await using stack = new AsyncDisposableStack();
    const folder = await Deno.makeTempDir({ prefix: "lux9-released-" });
    stack.defer(() => Deno.remove(folder, { recursive: true }));
    const root = dirname(await unpackRelease(PREVIOUS_RELEASE, folder));
    const modules = await Promise.all(MODULES.map((path) => import(`${root}/${path}`)));
    const farCode: typeof TODAY = Object.assign({}, ...modules);
    for (const seed of seeds(2, 100)) await playSeed(seed, { allowsStale: true, farCode });
    {
      await using world = await World.start({ farCode });
      await checkChanges(world, "/host", 1);
    }
    // The other way round, the release's own model judges its cache.
    const released = await import(`${root}/tests/remote_cache/model.ts`);
    for (const seed of seeds(1, 100)) await released.playSeed(seed, { allowsStale: true, farCode: TODAY });
  },
);
