/** Computes many outputs of one recipe in one request. The recipe, its modules and its further inputs are checked once. */
import { Buffer } from "node:buffer";
import { type MaybePromise, type RequestContext, then } from "../../../9p/mod.ts";
import { BATCH_BYTES_MAX } from "../../../9p/client_only.ts";
import { readBytes } from "../../../lib/io/read_bytes.ts";
import type { About, Result } from "../../cache/mod.ts";
import { ALL_READERS } from "../inputs/readers.ts";
import { type JointOutput, type JointRuns, SMALL_INPUT_BYTES_MAX } from "../runs/joint_runs.ts";
import { Evaluation } from "../evaluation.ts";
import { type Input, SHORT_BYTES } from "../inputs/input.ts";
import type { Made, Request } from "../output.ts";
import { folderOf, type NamedLocation } from "../search/input_locations.ts";
import type { RecipeFile } from "../recipe_file.ts";
import { withLabels } from "../runs/labels.ts";
import { type Step, stepsOf } from "../runs/steps.ts";
import type { EachInputs, InputPlace } from "./each_inputs.ts";
import type { ListedFile } from "./each_listing.ts";
import { EachOutput } from "./each_output.ts";
import { FolderReaders } from "../inputs/folder_readers.ts";

/** No output is begun after this time, so that the command can show progress, and a change of the recipe soon counts. */
const BATCH_MS = 1000;
const JOBS_MAX = 64;
const GROUP_MAX = 64;
/** So two stages can run at once. */
const GROUPS_AT_ONCE = 2;
/** So many outputs outside groups are collected before they are made. */
const ALONE_MAX = 256;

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

/** A file in or below the directory. */
interface Member {
  readonly index: number;
  readonly name: string;
  /** Of its input, if that is a plain stored file. */
  readonly location: NamedLocation | undefined;
}

type SmallMember = Member & JointOutput & { readonly location: NamedLocation };

interface BatchOptions {
  readonly from: number;
  readonly jobs: number;
  readonly withContents?: boolean;
}

/** The results that were computed for an answer that had no room for them. The next answer must not call them cached. */
const unreported = new WeakSet<About>();

/**
 * The outputs that `list` finds in the directory at `names`, from the entry `from` on. Those with small inputs are computed in groups. Each
 * of the others is run, cached and sent to a node as if it came alone.
 */
export async function makeBatch(
  file: RecipeFile,
  names: readonly string[],
  inputs: EachInputs,
  list: () => Promise<readonly ListedFile[]>,
  options: BatchOptions,
  call: RequestContext,
  request: Request,
): Promise<Made> {
  const common = await commonOf(file, inputs, request);
  return await new Batch(file, names, inputs, common, options, call).make(await list());
}

class Batch {
  readonly #endMs = performance.now() + BATCH_MS;
  readonly #made: [string, Made][] = [];
  /** The entries that have been begun, and are not in the answer. */
  readonly #open = new Set<number>();
  readonly #alone: Member[] = [];
  /** Undefined if no output can be in a group. */
  readonly #joint: JointRuns | undefined;
  /** Other nodes have the inputs too, and can take a share of the runs. */
  #isShared = false;
  #hasGroups = false;
  #bytes = 0;
  #isOverQuota = false;

  constructor(
    readonly file: RecipeFile,
    readonly names: readonly string[],
    readonly inputs: EachInputs,
    readonly common: Common | undefined,
    readonly options: BatchOptions,
    readonly call: RequestContext,
  ) {
    if (!common || common.steps.some(({ module }) => module.grants.length > 0)) return;
    const jobs = Math.min(options.jobs, JOBS_MAX / 2);
    this.#joint = file.outputs.options.compute.jointRuns({ further: common.further, call, jobs });
  }

  get #hasRoom(): boolean {
    return this.#bytes < BATCH_BYTES_MAX / 2 && performance.now() < this.#endMs && !this.#isOverQuota;
  }

  async make(entries: readonly ListedFile[]): Promise<Made> {
    let next = this.options.from;
    do {
      const groups: Promise<void>[] = [];
      while (
        next < entries.length && (this.#hasRoom || next === this.options.from) &&
        this.#alone.length < ALONE_MAX
      ) {
        const left = entries.length - next;
        const end = next + Math.ceil(left / Math.ceil(left / GROUP_MAX));
        const group: SmallMember[] = [];
        for (; next < end; next++) await this.#sort(next, entries[next], group);
        if (group.length === 0) continue;
        const running = this.#makeGroup(group);
        // It is awaited below, unless this loop has thrown.
        running.catch(() => {});
        if (groups.push(running) >= Math.min(GROUPS_AT_ONCE, this.options.jobs)) await groups.shift();
      }
      await Promise.all(groups);
      this.#alone.sort((a, b) => a.index - b.index);
      await Promise.all(
        Array.from({ length: Math.min(this.options.jobs, JOBS_MAX) }, () => this.#makeAlone()),
      );
    } while (next < entries.length && this.#hasRoom);
    next = Math.min(next, ...this.#open);
    return {
      made: this.#made,
      hasGroups: this.#hasGroups,
      next: next < entries.length && !this.#isOverQuota ? next : undefined,
    };
  }

  /** Puts an entry into the group, or among those that are made alone. */
  async #sort(index: number, { name, input: place }: ListedFile, group: SmallMember[]): Promise<void> {
    await this.inputs.search.yieldIfDue();
    this.#open.add(index);
    const location = await this.#locate(place);
    // The output's own evaluation reports why its input cannot be read.
    const input = location && this.#joint && !this.#isShared &&
      await this.#readSmall(location).catch(() => undefined);
    if (!location || !input) this.#alone.push({ index, name, location });
    else {
      const { steps, using } = this.common!;
      group.push({
        index,
        name,
        location,
        input,
        steps: withLabels(steps, { names: [location.name], using }),
      });
    }
  }

  /** Undefined where an ordinary evaluation has to report a collision or an error, depend on links, or send a chain of recipes to another node. */
  async #locate(place: InputPlace | undefined): Promise<NamedLocation | undefined> {
    if (!this.common || !place) return undefined;
    const { search } = this.inputs;
    const folder = await this.inputs.folderAt(place).catch(() => undefined);
    if (!folder) return undefined;
    const location = await folder.file(place.name).catch(() => undefined);
    const isPlain = location?.path === folderOf(search.server, folder.node) + place.name;
    return isPlain && !search.isComputed(location.node) ? location : undefined;
  }

  async #readSmall({ node, path }: NamedLocation): Promise<Input | undefined> {
    const { outputs } = this.file;
    const { peers } = outputs.options;
    const bytesMax = SMALL_INPUT_BYTES_MAX;
    const { call } = this.inputs.search;
    const input = (await outputs.openStored({
      node,
      path,
      call,
      start: true,
      pins: { bytesLeft: bytesMax },
      bytesMax,
      peers,
    }))!;
    try {
      this.#isShared = input.origin !== undefined && input.origin.holders().length > 0;
      if (input.fetch || this.#isShared) return undefined;
      const bytes = (await input.whole())!;
      await input.verify();
      return inMemory(input, bytes);
    } finally {
      input.close();
    }
  }

  async #makeGroup(group: readonly SmallMember[]): Promise<void> {
    this.#hasGroups = true;
    const outcomes = await this.#joint!.run(group);
    for (const [i, outcome] of outcomes.entries()) {
      if (outcome === "alone") this.#alone.push(group[i]);
      else await this.#addResult(group[i], outcome);
    }
  }

  async #addResult(member: SmallMember, { about, bytes }: Result): Promise<void> {
    const { outputs, outputPath } = this.file;
    const { further, depends, directories, readersAbove } = this.common!;
    const { name, location, input, steps } = member;
    const path = [outputPath, ...this.names, name].join("/");
    outputs.dependents.set(path, [...depends, location.path]);
    const evaluation = new Evaluation(
      path,
      this.call.user.name,
      [input, ...further],
      steps.map(({ report }) => report),
    );
    outputs.unseenNotes.record(evaluation, true);
    const { notes, stages } = evaluation;
    const readers = evaluation.readers & await readersAbove(location.node);
    const isCached = !unreported.delete(about) && stages.every(({ from }) => from === "cache");
    const isAdded = this.#add(member, {
      size: about.size,
      hash: about.hash,
      notes: notes.length > 0 ? notes : undefined,
      contents: this.options.withContents ? bytes!.toBase64() : undefined,
      isCached,
      upstream: { directories, output: path },
      readers: readers === ALL_READERS ? undefined : readers,
    });
    if (!isAdded && !isCached) unreported.add(about);
    await this.inputs.search.yieldIfDue();
  }

  async #makeAlone(): Promise<void> {
    const { file, common, call, options: { withContents } } = this;
    // The command would ask for the same entries again after an empty answer.
    while (this.#alone.length > 0 && (this.#hasRoom || this.#made.length === 0)) {
      const member = this.#alone.shift()!;
      const path = [...this.names, ...member.name.split("/")];
      await this.inputs.search.yieldIfDue();
      const output = member.location
        ? new BatchOutput(file, path, member.location, common!)
        : new EachOutput(file, path);
      const made = await output.make(call, { withContents });
      this.#isOverQuota ||= made.isOverQuota === true;
      // The command asks by itself for an output that does not fit.
      if (!this.#add(member, made)) this.#open.delete(member.index);
    }
  }

  /** False if the answer has no room for it. */
  #add({ index, name }: Member, made: Made): boolean {
    const { contents = "", ...rest } = made;
    this.#bytes += contents.length + Buffer.byteLength(JSON.stringify([name, rest]));
    if (this.#bytes >= 0.75 * BATCH_BYTES_MAX) return false;
    this.#made.push([name, made]);
    return this.#open.delete(index);
  }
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
