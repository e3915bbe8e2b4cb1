/** What tests do with the files of a node's volume, by 9P, since a program for each file would take too long. */
import { Qt } from "../../9p/qid.ts";
import { Errno } from "../../os/mod.ts";
import type { Client } from "../conformance/client.ts";
import { Refused } from "../conformance/wire.ts";
import { until } from "../support/slowness.ts";
import type { LabNode } from "./lab.ts";

/** Requests under way at a time. */
const AT_ONCE = 16;

/** The shared volume of a node. Paths are relative to it. */
export class Files implements Disposable {
  private constructor(readonly client: Client, readonly top: number) {}

  static async of({ node }: LabNode, at: readonly string[] = ["data"]): Promise<Files> {
    const client = await node.connect();
    return new Files(client, await client.walk(client.root, ...at));
  }

  /** Writes a file, new or not. */
  async write(path: string, text: string | Uint8Array): Promise<void> {
    await this.#inFolderOf(path, async (folder, name) => {
      try {
        if (!await this.client.has(folder, name)) {
          await this.client.put(folder, name, text);
          return;
        }
      } catch (thrown) {
        // Another node's file of that name may have arrived meanwhile.
        if (!(thrown instanceof Refused) || thrown.errno !== Errno.EEXIST) throw thrown;
      }
      const fid = await this.client.walk(folder, name);
      await this.client.open(fid, "w", { trunc: true });
      await this.client.write(fid, 0, text);
      await this.client.clunk(fid);
    });
  }

  async mkdir(path: string): Promise<void> {
    await this.#inFolderOf(
      path,
      async (folder, name) => await this.client.clunk(await this.client.mkdir(folder, name)),
    );
  }

  async remove(path: string): Promise<void> {
    await this.#inFolderOf(path, (folder, name) => this.client.removeTree(folder, name));
  }

  async move(from: string, to: string): Promise<void> {
    await this.#inFolderOf(
      from,
      (before, old) => this.#inFolderOf(to, (after, name) => this.client.move(before, old, after, name)),
    );
  }

  /** All that is there, a line each: folders with a slash, files with what is in them. */
  async tree(): Promise<string[]> {
    return (await this.#below(this.top, "")).sort();
  }

  [Symbol.dispose](): void {
    this.client.wire.close();
  }

  async #below(folder: number, path: string): Promise<string[]> {
    const all = await this.client.list(folder);
    const lines: string[] = [];
    await eachOf(all, async ({ name, qid }) => {
      const at = `${path}${name}`;
      if ((qid.type & Qt.DIR) === 0) {
        lines.push(`${at} ${shortly(await this.client.get(folder, name))}`);
        return;
      }
      const fid = await this.client.walk(folder, name);
      lines.push(`${at}/`, ...await this.#below(fid, `${at}/`));
      await this.client.clunk(fid);
    });
    return lines;
  }

  async #inFolderOf<T>(path: string, act: (folder: number, name: string) => Promise<T>): Promise<T> {
    const names = path.split("/");
    const name = names.pop()!;
    const folder = await this.client.walk(this.top, ...names);
    try {
      return await act(folder, name);
    } finally {
      await this.client.clunk(folder);
    }
  }
}

/** Does something with each, some at a time. */
export async function eachOf<T>(all: Iterable<T>, act: (one: T) => Promise<void>): Promise<void> {
  const left = all[Symbol.iterator]();
  const work = async () => {
    for (let next; !(next = left.next()).done;) await act(next.value);
  };
  await Promise.all(Array.from({ length: AT_ONCE }, work));
}

/** Waits until the volume is the same on all these nodes. Says how long that took, ms, and gives the tree. */
export async function allEqual(
  nodes: readonly LabNode[],
  ms: number,
  holds: (tree: readonly string[]) => boolean = () => true,
): Promise<{ ms: number; tree: readonly string[] }> {
  let trees: string[][] = [];
  const took = await until("the trees are equal", async () => {
    trees = await Promise.all(nodes.map(async (node) => {
      using files = await Files.of(node);
      // What is moved meanwhile cannot be found.
      return await files.tree().catch((thrown) => [`${node.name} changes: ${thrown}`]);
    }));
    return holds(trees[0]) && trees.every((tree) => tree.join("\n") === trees[0].join("\n"));
  }, ms).catch((thrown) => {
    throw new Error(`${thrown.message}\n${differences(nodes, trees)}`);
  });
  return { ms: took, tree: trees[0] };
}

/** What some have and others have not, the first of it. */
function differences(nodes: readonly LabNode[], trees: readonly string[][]): string {
  const has = trees.map((tree) => new Set(tree));
  const lines = [...new Set(trees.flat())].filter((line) => has.some((one) => !one.has(line)));
  return [
    `${lines.length} lines differ`,
    ...lines.slice(0, 20).map((line) =>
      `${nodes.filter((_, i) => has[i].has(line)).map(({ name }) => name).join(", ")}: ${line}`
    ),
  ].join("\n");
}

function shortly(text: string): string {
  if (text.length <= 60) return JSON.stringify(text);
  let hash = 0;
  for (let i = 0; i < text.length; i++) hash = (hash * 31 + text.charCodeAt(i)) | 0;
  return `${text.length} characters, ${(hash >>> 0).toString(16)}`;
}
