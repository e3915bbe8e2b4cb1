import { type MaybePromise, then } from "../../../9p/mod.ts";
import { readBytes } from "../../../lib/io/read_bytes.ts";
import { FolderReaders } from "../inputs/folder_readers.ts";
import { type Input, SHORT_BYTES } from "../inputs/input.ts";
import type { Request } from "../output.ts";
import type { RecipeFile } from "../recipe_file.ts";
import { type Step, stepsOf } from "../runs/steps.ts";
import type { EachInputs } from "./each_inputs.ts";

/** The part of an evaluation that is the same for all outputs. */
export interface Common {
  readonly steps: readonly Step[];
  readonly further: readonly Input[];
  readonly using: readonly string[];
  readonly depends: readonly string[];
  /** Those of the recipes with `each` from which further inputs are computed. */
  readonly directories: readonly string[];
  /** The read bits that the directories above an input, and above the further ones, leave. */
  readersAbove(input: object): MaybePromise<number>;
}

/** Undefined unless the further inputs are on this node, and short enough to be kept in memory. */
export async function commonOf(
  file: RecipeFile,
  { recipe, search, depends }: EachInputs,
  request: Request,
): Promise<Common | undefined> {
  const { outputs } = file;
  const { compute, peers } = outputs.options;
  const steps = await stepsOf(compute.library, recipe.stages);
  let hasNotes = false;
  const locations = await file.findFurther(recipe, { ...search, onLeftOut: () => void (hasNotes = true) });
  if (hasNotes) return undefined;
  const further: Input[] = [];
  let bytesLeft = SHORT_BYTES;
  for (const { node, path } of locations) {
    await search.yieldIfDue();
    const input = search.isComputed(node)
      ? await computedInput(file, node, path, request)
      : await outputs.openStored({ node, path, call: search.call, start: true, pins: { bytesLeft }, peers });
    if (!input) return undefined;
    try {
      bytesLeft -= input.size;
      const bytes = input.fetch || bytesLeft < 0 ? undefined : await input.whole();
      if (!bytes) return undefined;
      await input.verify();
      further.push({ ...inMemory(input, bytes), batch: further });
    } finally {
      input.close();
    }
  }
  const folders = new FolderReaders();
  const above = (nodes: readonly object[]) => folders.of(outputs.options, file.folder, nodes, search.call);
  const ofFurther = await above(locations.map(({ node }) => node));
  return {
    steps,
    further,
    using: locations.map(({ label }) => label),
    depends: [...depends],
    directories: [...new Set([file.outputPath, ...request.asking.shared.eachDirectories])],
    readersAbove: (input) => then(above([input]), (readers) => readers & ofFurther),
  };
}

/** Undefined if it fails. Each output then reports that by itself. */
async function computedInput(
  { outputs }: RecipeFile,
  node: object,
  path: string,
  request: Request,
): Promise<Input | undefined> {
  request.asking.shared.isSpread = true;
  try {
    await outputs.add(request, node, path);
    return request.inputs.list.pop();
  } catch {
    request.call.signal.throwIfAborted();
    return undefined;
  }
}

export function inMemory(
  { path, hash, size, version, mtimeSec, readers, origin, stamp, notes, isUnrepeatable }: Input,
  bytes: Uint8Array,
): Input {
  const read: Input["read"] = (offset, into) => readBytes(bytes, offset, into);
  return {
    path,
    hash,
    size,
    version,
    mtimeSec,
    readers,
    origin,
    stamp,
    notes,
    isUnrepeatable,
    read,
    whole: () => bytes,
    verify() {},
    close() {},
  };
}
