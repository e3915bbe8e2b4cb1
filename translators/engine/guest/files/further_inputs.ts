/**
 * Shows a recipe's further inputs as files below /using. The node sends all inputs as one stream, whose parts LUX9_INPUTS
 * lists: the files of folders (LUX9_USING_FILES), single further inputs (LUX9_USING), and then the ordinary inputs. The
 * files of folders are taken off the guest's standard input, so that it pays only for those that it opens.
 */
import type { Preopen } from "../../../wasi/mod.ts";
import type { RunOrder } from "../../protocol/messages.ts";
import { type InputSource, readRange } from "../guest_input.ts";
import { RunStop } from "../stop.ts";
import { ReadOnlyTree, type TreeNode, treeOf } from "./read_only_tree.ts";

export interface GuestInputs {
  readonly env: RunOrder["env"];
  readonly source: InputSource;
  readonly preopens: readonly Preopen[];
  readonly further?: FurtherInputs;
}

export interface FurtherInputs {
  /** The folder /using. */
  readonly root: TreeNode;
  /** Of its files, in the order of the variables that name them. */
  readonly sizes: readonly number[];
}

/** Files that the guest has read stay in memory, up to `bytesMax` together. */
export function mountFurtherInputs(env: RunOrder["env"], source: InputSource, bytesMax: number): GuestInputs {
  const variable = (wanted: string) => env.find(([name]) => name === wanted)?.[1];
  const inFolders: string[] = JSON.parse(variable("LUX9_USING_FILES") ?? "[]");
  const paths: string[] = [...inFolders, ...JSON.parse(variable("LUX9_USING") ?? "[]")];
  if (paths.length === 0) return { env, source, preopens: [] };

  const ranges = variable("LUX9_INPUTS")!.split(",").map((range) => range.split("-").map(Number));
  let loadedBytes = 0;
  function load(start: number, end: number): Uint8Array {
    loadedBytes += end - start;
    if (loadedBytes <= bytesMax) return readRange(source, start, end);
    throw new RunStop(
      "output",
      `It reads ${loadedBytes} bytes of further inputs; the limit is ${bytesMax}. Raise limits.memory in its manifest.yaml`,
    );
  }
  const root = treeOf(paths.map((path, i) => {
    const [start, end] = ranges[i];
    return { path, size: end - start, load: () => load(start, end) };
  }));

  const [skipped] = ranges[inFolders.length];
  const rest = ranges.slice(inFolders.length).map(([start, end]) => `${start - skipped}-${end - skipped}`);
  const guestEnv = env.filter(([name]) => name !== "LUX9_INPUTS");
  if (rest.length > 1) guestEnv.push(["LUX9_INPUTS", rest.join(",")]);
  return {
    env: guestEnv,
    source: source instanceof Uint8Array
      ? source.subarray(skipped)
      : (offset, count) => source(skipped + offset, count),
    preopens: [new ReadOnlyTree(root).preopenAt("/using")],
    further: { root, sizes: ranges.slice(0, paths.length).map(([start, end]) => end - start) },
  };
}
