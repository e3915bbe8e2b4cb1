import { join } from "node:path";
import { pollUntil } from "../../lib/async/poll.ts";
import { Errno, errnoOf, Tree } from "../../9p/mod.ts";
import { isInMesh } from "../../node/home/mod.ts";
import { machinePrincipals, processClaim } from "../../node/users/mod.ts";
import { homeOf } from "../base/home.ts";
import { note } from "../base/output.ts";
import { type ConnectOptions, connectToNode, isUnreachable } from "../base/connect.ts";
import { VERSION } from "../version.ts";
import { meshStatusOf, readMesh } from "../../services/jobs/mesh/order_mesh.ts";

/** How long a node that runs for one command waits for the other members. */
const MEET_MS = 3000;
const LOOK_MS = 50;

/** Acts on the mesh of a node. If the home is in a mesh and no node runs, starts one for the duration. */
export function withMesh<T>(options: ConnectOptions, act: (tree: Tree) => Promise<T>): Promise<T> {
  return withNode(options, act, isInMesh);
}

/** Acts on a node. If none runs and `mayStart` the home, starts one for the duration. */
export async function withNode<T>(
  options: ConnectOptions,
  act: (tree: Tree) => Promise<T>,
  mayStart: (home: string) => boolean = () => true,
): Promise<T> {
  await using stack = new AsyncDisposableStack();
  const tree = await connectToNode(options).then((tree) => stack.use(tree), async (thrown) => {
    const isDown = isUnreachable(thrown) && options.addr === undefined && mayStart(homeOf(options.home));
    if (!isDown || options.dryRun) throw thrown;
    return await startTemporary(homeOf(options.home), stack).catch((failure) => {
      // A node has taken the home meanwhile.
      if (errnoOf(failure) === Errno.EBUSY) return connectToNode(options).then((tree) => stack.use(tree));
      throw failure;
    });
  });
  return await act(tree);
}

/** The tree of a node that ends with `stack`. */
async function startTemporary(home: string, stack: AsyncDisposableStack): Promise<Tree> {
  const { startNode } = await import("../../services/mod.ts");
  // Clients of the home's own socket must not come to rely on this node.
  const path = join(home, "run", "t");
  const node = await startNode({ home, listen: [], version: VERSION, onlySocket: path });
  stack.defer(() => node.stop());
  const tree = stack.use(
    await Tree.dial({ net: "unix", path }, { ...processClaim(), principals: machinePrincipals() }),
  );
  if (!isInMesh(home)) return tree;
  stack.defer(async () => {
    // A peer that answers has received the change. After `leave` there are no peers to ask.
    await pingAll(tree).catch(() => {});
    note("The node ran only for this command. Others reach it while lux9 up runs");
  });
  await pollUntil({ timeoutMs: MEET_MS, intervalMs: LOOK_MS }, () => isReady(tree));
  // The first answer may come before the news that this node has asked for.
  await pingAll(tree);
  return tree;
}

async function isReady(tree: Tree): Promise<boolean> {
  const { state, addresses, volumes } = await meshStatusOf(tree);
  if (volumes.some(({ here }) => here?.state === "arriving")) return false;
  return state !== "running" || addresses.length > 0 && await pingAll(tree);
}

/** Whether all other members answer. */
async function pingAll(tree: Tree): Promise<boolean> {
  const others = (await meshStatusOf(tree)).members.filter(({ way }) => way !== "self");
  const there = others.filter(({ way }) => way !== "away");
  const answers = await Promise.allSettled(there.map(({ name }) => readMesh(tree, `peers/${name}/latency`)));
  return answers.filter(({ status }) => status === "fulfilled").length === others.length;
}
