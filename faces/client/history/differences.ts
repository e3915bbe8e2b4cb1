import type { Tree } from "../../../9p/mod.ts";
import type { Difference } from "../../../state/store/mod.ts";

const TEXT_BYTES_MAX = 1024 ** 3;

export async function differencesOf(
  tree: Tree,
  volume: string,
  from: string,
  to: string,
): Promise<Difference[]> {
  const text = await tree.readFile(`/snap/${volume}/@diff/${from}/${to}`, TEXT_BYTES_MAX);
  const lines = new TextDecoder().decode(text).split("\n").filter((line) => line !== "");
  return lines.map((line) => JSON.parse(line));
}
