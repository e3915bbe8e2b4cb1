/** Computes many outputs of one directory in one request. The recipe, its modules and its further inputs are checked once. */
import { Buffer } from "node:buffer";
import { type MaybePromise, type RequestContext, then } from "../../../9p/mod.ts";
import { BATCH_BYTES_MAX } from "../../../9p/client_only.ts";
import { readBytes } from "../../../lib/io/read_bytes.ts";
import type { Evaluation } from "../evaluation.ts";
import { type Input, SHORT_BYTES } from "../inputs/input.ts";
import type { Made, Request } from "../output.ts";
import { folderOf, type NamedLocation } from "../input_locations.ts";
import type { RecipeFile } from "../recipe_file.ts";
import { withLabels } from "../runs/labels.ts";
import { type Step, stepsOf } from "../runs/steps.ts";
import type { Claims, EachInputs } from "./each_inputs.ts";
import { EachOutput } from "./each_output.ts";
import { FolderReaders } from "../inputs/folder_readers.ts";

/** No output is begun after this time, so that the command can show progress, and a change of the recipe soon counts. */
const BATCH_MS = 1000;
const JOBS_MAX = 64;

/** The part of an evaluation that is the same for all outputs. */
interface Common {
  readonly steps: readonly Step[];
  readonly further: readonly Input[];
  readonly using: readonly string[];
  readonly depends: readonly string[];
  /** Those of the recipes with `each` from which further inputs are computed. */
  readonly directories: readonly string[];
  /** The read bits that the directories above an input, and above the further ones, leave. */
  readersAbove(input: object): MaybePromise<number>;
}

/** The outputs of the directory at `names`, from the entry `from` on. Each is run, cached and sent to a node as if it came alone. */
export async function makeBatch(
  file: RecipeFile,
  names: readonly string[],
  inputs: EachInputs,
  { from, jobs, withContents }: { from: number; jobs: number; withContents?: boolean },
  call: RequestContext,
  request: Request,
): Promise<Made> {
  const common = await commonOf(file, inputs, request);
  const entries = [...await inputs.list(names)];
  const endMs = performance.now() + BATCH_MS;
  const made: [string, Made][] = [];
  let next = from;
  let bytes = 0;
  let isOverQuota = false;

  async function outputFor(path: readonly string[], { files, directory }: Claims): Promise<EachOutput> {
    const [{ folder, name }] = files.values();
    // An evaluation of its own reports a collision or an error, depends on links, and can send a chain of recipes to another node.
    const location = files.size === 1 && directory === undefined &&
      await folder.file(name).catch(() => undefined);
    const isLink = location && location.path !== folderOf(inputs.search.server, folder.node) + name;
    return common && location && !isLink && !inputs.search.isComputed(location.node)
      ? new BatchOutput(file, path, location, common)
      : new EachOutput(file, path);
  }

  async function work(): Promise<void> {
    while (
      next < entries.length && bytes < BATCH_BYTES_MAX / 2 && performance.now() < endMs && !isOverQuota
    ) {
      const [name, claims] = entries[next++];
      if (claims.files.size === 0) continue;
      await inputs.search.yieldIfDue();
      const result = await (await outputFor([...names, name], claims)).make(call, { withContents });
      isOverQuota ||= result.isOverQuota === true;
      const { contents = "", ...rest } = result;
      bytes += contents.length + Buffer.byteLength(JSON.stringify([name, rest]));
      // The command asks again for an output that does not fit.
      if (bytes < 0.75 * BATCH_BYTES_MAX) made.push([name, result]);
    }
  }

  await Promise.all(Array.from({ length: Math.min(jobs, JOBS_MAX) }, work));
  return { made, next: next < entries.length && !isOverQuota ? next : undefined };
}

/** Undefined unless the further inputs are on this node, and short enough to be kept in memory. */
async function commonOf(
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
    directories: [file.outputPath, ...request.asking.shared.eachDirectories],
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

function inMemory(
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

class BatchOutput extends EachOutput {
  constructor(
    file: RecipeFile,
    names: readonly string[],
    readonly place: NamedLocation,
    readonly common: Common,
  ) {
    super(file, names);
  }

  protected override begin(request: Request): MaybePromise<Evaluation | undefined> {
    return then(
      this.common.readersAbove(this.place.node),
      (readers) =>
        then(this.#evaluate(request), (evaluation) => {
          if (evaluation) evaluation.readers &= readers;
          return evaluation;
        }),
    );
  }

  #evaluate(request: Request): MaybePromise<Evaluation | undefined> {
    const { outputs, path, place, common: { steps, further, using, depends, directories } } = this;
    const { inputs, call, asking } = request;
    for (const directory of directories) asking.shared.eachDirectories.add(directory);
    outputs.dependents.set(path, [...depends, place.path]);
    return then(outputs.add(request, place.node, place.path), () => {
      call.signal.throwIfAborted();
      inputs.list.push(...further);
      inputs.opened();
      inputs.labels = { names: [place.name], using };
      return outputs.options.compute.evaluateSteps(
        path,
        withLabels(steps, inputs.labels),
        inputs,
        call,
        true,
      );
    });
  }
}
