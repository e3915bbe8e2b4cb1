/** Plain folders on the nodes of a mesh, with a user in each, and the promises that they are held to. */
import { setTimeout as sleep } from "node:timers/promises";
import { Tree } from "../../9p/mod.ts";
import { foldersOf, orderFolder } from "../../services/jobs/folders/folder_files.ts";
import { usageOf } from "../../faces/client/control/mod.ts";
import { versionsOf } from "../../faces/client/history/mod.ts";
import { ignoreErrno, statIfThere } from "../../os/mod.ts";
import { roomAt } from "../../state/disk/mod.ts";
import { Random } from "../fuzz/random.ts";
import type { LabNode } from "../mesh/lab.ts";
import { until } from "../support/slowness.ts";
import { digestOf, digestsIn, FolderUser } from "./folder_user.ts";

const VOLUME = "docs";
const CONVERGE_MS = 90_000;

export class SharedFolders {
  private constructor(readonly nodes: readonly LabNode[], readonly users: readonly FolderUser[]) {}

  /** The first node shares its folder, and the others subscribe. Each folder has a file before that. */
  static async start(
    machines: readonly { node: LabNode; folder: string }[],
    seed: number,
  ): Promise<SharedFolders> {
    const random = new Random(seed);
    const nodes = machines.map(({ node }) => node);
    // 16372cea loses the conflict files of a removed file (CHANGELOG.md), so with a release the users make no conflicts.
    const areApart = nodes.some(({ options }) => options.launcher !== undefined);
    const users = machines.map(({ node, folder }) =>
      new FolderUser(node.name, folder, new Random(random.below(2 ** 31)), areApart ? `${node.name}/` : "")
    );
    for (const [i, node] of nodes.entries()) {
      const { folder } = users[i];
      Deno.mkdirSync(folder, { recursive: true });
      Deno.writeTextFileSync(`${folder}/of-${node.name}`, node.name);
      users[i].promised.set(digestOf(new TextEncoder().encode(node.name)), `the first file of ${node.name}`);
      if (i === 0) await node.run("share", folder, "--sync", "--as", VOLUME);
      else {
        const isKnown = async () => (await node.status()).volumes.some(({ name }) => name === VOLUME);
        await until(`${node.name} hears of the volume`, isKnown, 30_000);
        await node.run("subscribe", VOLUME, "--sync", folder);
      }
    }
    return new SharedFolders(nodes, users);
  }

  /** Kills the Worker that syncs a running node's folder. */
  async killWorker(node: LabNode): Promise<void> {
    await using tree = await Tree.dial(node.node.socket);
    await ignoreErrno(["ENOENT", "EINVAL"], tree.writeFile("/proc/folders/ctl", "kill"));
  }

  /** `synced` is a promise: from then on the user may destroy the folder's contents, and they must still be found. */
  async rest(node: LabNode): Promise<boolean> {
    const user = this.users[this.nodes.indexOf(node)];
    await using tree = await Tree.dial(node.node.socket);
    await ignoreErrno(["EIO", "EBADF"], orderFolder(tree, ["wait", user.folder]));
    const { state } = (await foldersOf(tree)).find(({ folder }) => folder === user.folder)!;
    // The users delete directories that are a large part of so small a folder.
    if (state === "held") await ignoreErrno(["EIO", "EBADF"], orderFolder(tree, ["confirm", user.folder]));
    // On a full disk, a write may wait in the log without a version (docs/reference/volumes.md).
    if (state === "synced" && roomAt(node.home).free > 0) user.rested();
    return state === "synced";
  }

  /** With all faults ended: the folders and trees must become equal, and have lost nothing. Returns the number of contents checked. */
  async check(): Promise<number> {
    let states = "";
    await until("all folders are equal", async () => {
      await sleep(200);
      const areSynced = await Promise.all(this.nodes.map((node) => this.rest(node)));
      const copies = await Promise.all(this.nodes.map(async (node) => {
        const { here } = (await node.status()).volumes.find(({ name }) => name === VOLUME)!;
        return here?.copies.filter(({ state }) => state === "equal").length;
      }));
      const listings = this.users.map(({ folder }) => listingOf(folder));
      states = JSON.stringify({ areSynced, copies, listings }, null, 1);
      return !areSynced.includes(false) && copies.every((count) => count === this.nodes.length - 1) &&
        new Set(listings).size === 1 && !listings[0].includes(".lux9-");
    }, CONVERGE_MS).catch(async (thrown) => {
      const said = await Promise.all(this.nodes.map(async (node) => (await node.try("folder", "ls")).out));
      throw new Error(`${thrown.message}\n${states}\n${said.join("")}`);
    });
    const files = digestsIn(this.users[0].folder);
    const missing = new Map(this.users.flatMap(({ promised }) => [...promised]));
    const count = missing.size;
    for (const digest of files.values()) missing.delete(digest);
    for (const node of this.nodes) {
      await using tree = await Tree.dial(node.node.socket);
      for (const [path, digest] of files) {
        const served = digestOf(await tree.readFile(`/vol/${VOLUME}/${path}`));
        if (served !== digest) {
          throw new Error(`${path} differs between the folder and the tree of ${node.name}`);
        }
      }
      await removeKept(missing, tree, VOLUME, `/vol/${VOLUME}`);
    }
    if (missing.size > 0) {
      throw new Error(`These contents are lost:\n  ${[...missing.values()].join("\n  ")}`);
    }
    for (const user of this.users) user.promised.clear();
    return count;
  }
}

export function listingOf(folder: string): string {
  const modeOf = (path: string) => statIfThere(`${folder}/${path}`)?.mode?.toString(8);
  return [...digestsIn(folder)].map(([path, digest]) => `${path} ${digest} ${modeOf(path)}`).sort().join(
    ", ",
  );
}

/** Removes the digests of all versions that a volume's history has, also those of removed files. */
export async function removeKept(
  missing: Map<string, string>,
  tree: Tree,
  volume: string,
  at: string,
  dir = "",
): Promise<void> {
  if (missing.size === 0) return;
  for (const { name, isFolder } of (await usageOf(tree, volume, dir || "/")).entries) {
    if (isFolder) await removeKept(missing, tree, volume, at, `${dir}/${name}`);
    else {
      const { versions = [] } =
        await ignoreErrno(["ENOENT", "ENODATA"], versionsOf(tree, `${at}${dir}/${name}`)) ?? {};
      for (const version of versions) {
        // A version that another copy replaced before its contents came has none here.
        const bytes = await ignoreErrno(["EIO"], tree.readFile(`/snap/${volume}/${version.at}`));
        if (bytes) missing.delete(digestOf(bytes));
      }
    }
  }
}
