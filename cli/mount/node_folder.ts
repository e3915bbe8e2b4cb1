/** `lux9 mount NODE:PATH DIR`, which mounts `/n/NODE/PATH` of this user's node. */
import { posix } from "node:path";
import type { Tree } from "../../9p/mod.ts";
import { retry } from "../../lib/async/poll.ts";
import { Errno, errnoOf, ignoreErrno } from "../../os/mod.ts";
import { meshStatusOf } from "../../services/jobs/mesh/order_mesh.ts";
import { connectToNode } from "../base/connect.ts";
import { Exit } from "../base/exit.ts";
import { failureOn, nodeReasonIn, onPath } from "../base/on_path.ts";
import { shellWord, visible } from "../base/output.ts";
import type { MountOptions } from "./options.ts";

export interface NodeFolder {
  /** The folder's path in this node's tree. */
  readonly aname: string;
  /** Set if the other node refuses changes there, or if changes are unsafe. A program in the mount would not learn why. */
  readonly warning?: string;
}

/** A node that has just started or joined needs a moment to reach the others. */
const REACH = { timeoutMs: 10_000, intervalMs: 250 };

/** Finds the folder that `source` names. Throws with the next step if the other node does not show it. */
export async function findNodeFolder(source: string, options: MountOptions): Promise<NodeFolder> {
  const { node, path } = parseSource(source);
  if (options.aname !== undefined) {
    throw new Exit("usage", `${visible(source)} already names the folder to mount: leave out --aname`);
  }
  await using tree = await connectToNode(options);
  const { members } = await meshStatusOf(tree);
  const self = members.find(({ way }) => way === "self")?.name;
  if (!members.some(({ name }) => name === node)) {
    const names = members.map(({ name }) => name).join(", ");
    throw new Exit("failed", visible(`The mesh has no node ${node}. Its nodes are: ${names}`));
  }
  const aname = node === self ? path : posix.resolve(`/n/${node}${path}`);
  const isAway = (thrown: unknown) => errnoOf(thrown) === Errno.ENOTCONN;
  const open = () => ignoreErrno(["ENOENT"], tree.open(aname));
  await using folder = await onPath(aname, () => retry(REACH, open, isAway), source);
  if (folder === undefined) {
    if (node === self) throw new Exit("failed", `This node's tree has no ${visible(path)}: see lux9 ls /`);
    const quoted = visible(shellWord(path));
    throw new Exit(
      "failed",
      `${node} shows no ${visible(path)} to this node: see lux9 ls /n/${node}\n` +
        `    If ${node}'s tree has that path, run there: lux9 mesh allow ${self} ${quoted}\n` +
        `    For any other folder, run there: lux9 serve FOLDER ${quoted} --allow ${self}`,
    );
  }
  if (!folder.isDirectory) throw new Exit("failed", `${visible(source)} is a file: mount its folder`);
  if (options.readOnly) return { aname };
  return { aname, warning: await writeRefusal(tree, aname, source) };
}

/** As with sshfs, the path may be empty or lack its first slash. It cannot lead out of the node's tree. */
function parseSource(source: string): { node: string; path: string } {
  const [, node, path] = /^([^/:]+):(.*)$/s.exec(source) ?? [];
  if (node !== undefined) return { node, path: posix.resolve("/", path) };
  throw new Exit(
    "usage",
    `${visible(source)} is not NODE:PATH. Write lux9 mount alpha:/project DIR for another node's folder, ` +
      "or lux9 mount --aname /data DIR for a part of this node's tree",
  );
}

/** Removing an attribute that no file has changes nothing, but the node checks the right to write first. */
async function writeRefusal(tree: Tree, path: string, source: string): Promise<string | undefined> {
  try {
    await using folder = await tree.walk(path, { follow: true });
    await folder.setxattr("user.lux9.absent", null);
  } catch (thrown) {
    if (errnoOf(thrown) !== Errno.EACCES) return undefined;
    // Only a read-only export comes with a reason. After other refusals, some files may still be writable.
    const reason = nodeReasonIn(await failureOn(path, thrown));
    return reason && `${visible(source)}: ${reason.replace(/^\S+ may not setattr \/.*?: /, "")}`;
  }
}
