/** Reads of files of another node. */
import { O, Tree } from "../../../9p/mod.ts";
import { Files } from "../../mesh/files.ts";
import type { Lab, LabNode } from "../../mesh/lab.ts";
import { median } from "../report.ts";
import { waitUntil } from "./subject.ts";

const READ_BYTES = 64 * 1024 - 24;
const FILE_BYTES = 32 * 1024 * 1024;
const PHASE_MS = 2000;

/** Reads of a file, 16 in flight: on the node that has it, and below `/n` on another one. */
export async function readsOfOthers(lab: Lab): Promise<string> {
  const [one, two] = lab.nodes;
  using files = await Files.of(one);
  await files.write("big", new Uint8Array(FILE_BYTES).fill(7));
  await one.run("mesh", "allow", two.name, "/data");
  const ways = [[one, "/data/big"], [two, `/n/${one.name}/data/big`]] as const;
  await waitUntil("the file is visible", async () => {
    await using tree = await treeOf(two);
    return await tree.stat(ways[1][1]).then(() => true, () => false);
  }, 50);
  const rates: number[][] = [[], []];
  for (let round = 0; round < 3; round++) {
    for (const [i, [node, path]] of ways.entries()) rates[i].push(await readRate(node, path));
  }
  const [there, here] = rates.map((some) => median(some) * READ_BYTES / 1e6);
  return `64 KiB reads below \`/n\`, 16 in flight: ${here.toFixed(0)} MB/s; on the node itself ${
    there.toFixed(0)
  } MB/s.`;
}

function treeOf({ node }: LabNode): Promise<Tree> {
  return Tree.dial(node.socket);
}

/** Reads a second. */
async function readRate(node: LabNode, path: string): Promise<number> {
  await using tree = await treeOf(node);
  const file = await tree.open(path, O.RDONLY);
  const startedMs = performance.now();
  let count = 0;
  let next = 0;
  await Promise.all(Array.from({ length: 16 }, async () => {
    const into = new Uint8Array(READ_BYTES);
    for (; performance.now() < startedMs + PHASE_MS; count++) {
      next = (next + READ_BYTES) % (FILE_BYTES - READ_BYTES);
      await file.read(next, into);
    }
  }));
  const rate = count / (performance.now() - startedMs) * 1000;
  await file.close();
  return rate;
}
