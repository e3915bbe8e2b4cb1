/** Computes many outputs of one recipe in one request. The recipe, its modules and its further inputs are checked once. */
import { Buffer } from "node:buffer";
import { type MaybePromise, type RequestContext, then } from "../../../9p/mod.ts";
import { BATCH_BYTES_MAX } from "../../../9p/client_only.ts";
import type { About } from "../../cache/mod.ts";
import { ALL_READERS } from "../inputs/readers.ts";
import type { Evaluation } from "../evaluation.ts";
import type { Made, Request } from "../output.ts";
import { folderOf, type NamedLocation } from "../search/input_locations.ts";
import type { RecipeFile } from "../recipe_file.ts";
import { withLabels } from "../runs/labels.ts";
import { type Common, commonOf } from "./each_common.ts";
import { EachGroups, type GroupMember, type GroupResult } from "./each_groups.ts";
import type { EachInputs, InputPlace } from "./each_inputs.ts";
import type { ListedFile } from "./each_listing.ts";
import { EachOutput } from "./each_output.ts";

/** No output is begun after this time, so that the command can show progress, and a change of the recipe soon counts. */
const BATCH_MS = 1000;
const JOBS_MAX = 64;
const GROUP_MAX = 64;
/** So two stages can run at once. */
const GROUPS_AT_ONCE = 2;
/** So many outputs outside groups are collected before they are made. */
const ALONE_MAX = 256;

/** A file in or below the directory. */
interface Member {
  readonly index: number;
  readonly name: string;
  /** Of its input, if that is a plain stored file. */
  readonly location: NamedLocation | undefined;
  /** Whether it could join a group by now. */
  readonly mayJoin?: () => boolean;
}

type SmallMember = Member & { readonly joined: GroupMember };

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
  const groups = common &&
    EachGroups.of(inputs, common, { request, call, jobs: Math.min(options.jobs, JOBS_MAX / 2) });
  return await new Batch(file, names, inputs, common, groups, options, call).make(await list());
}

class Batch {
  readonly #endMs = performance.now() + BATCH_MS;
  readonly #made: [string, Made][] = [];
  /** The entries that have been begun, and are not in the answer. */
  readonly #open = new Set<number>();
  readonly #alone: Member[] = [];
  /** The outputs that were to be made alone can be in groups, which the next batch forms. */
  #mayRegroup = false;
  #hasGroups = false;
  #bytes = 0;
  #isOverQuota = false;

  constructor(
    readonly file: RecipeFile,
    readonly names: readonly string[],
    readonly inputs: EachInputs,
    readonly common: Common | undefined,
    /** Undefined if no output can be in a group. */
    readonly groups: EachGroups | undefined,
    readonly options: BatchOptions,
    readonly call: RequestContext,
  ) {}

  get #hasRoom(): boolean {
    return this.#bytes < BATCH_BYTES_MAX / 2 && performance.now() < this.#endMs && !this.#isOverQuota &&
      !this.#mayRegroup;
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
    const path = [this.file.outputPath, ...this.names, name].join("/");
    // The output's own evaluation reports why its input cannot be read.
    const joined = location && await this.groups?.join(path, location).catch(() => undefined);
    // Only an ordinary evaluation can send a chain of recipes to another node.
    const stored = location && !this.inputs.search.isComputed(location.node) ? location : undefined;
    if (joined && !("mayJoin" in joined)) group.push({ index, name, location: stored, joined });
    else this.#alone.push({ index, name, location: stored, mayJoin: joined?.mayJoin });
  }

  /** Undefined where an ordinary evaluation has to report a collision or an error, or depend on links. */
  async #locate(place: InputPlace | undefined): Promise<NamedLocation | undefined> {
    if (!this.common || !place) return undefined;
    const { search } = this.inputs;
    const folder = await this.inputs.folderAt(place).catch(() => undefined);
    if (!folder) return undefined;
    const location = await folder.file(place.name).catch(() => undefined);
    const isPlain = location?.path === folderOf(search.server, folder.node) + place.name;
    return isPlain ? location : undefined;
  }

  async #makeGroup(group: readonly SmallMember[]): Promise<void> {
    this.#hasGroups = true;
    const outcomes = await this.groups!.run(group.map(({ joined }) => joined));
    for (const [i, outcome] of outcomes.entries()) {
      if (outcome === "alone") this.#alone.push(group[i]);
      else this.#addResult(group[i], outcome);
      await this.inputs.search.yieldIfDue();
    }
  }

  #addResult(member: Member, { result: { about, bytes }, evaluation, directories }: GroupResult): void {
    this.file.outputs.unseenNotes.record(evaluation, true);
    const { path, notes, stages, readers } = evaluation;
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
  }

  async #makeAlone(): Promise<void> {
    const { file, common, call, options: { withContents } } = this;
    // The command would ask for the same entries again after an empty answer.
    while (this.#alone.length > 0 && (this.#hasRoom || this.#made.length === 0)) {
      this.#mayRegroup ||= this.#made.length > 0 && this.#alone[0].mayJoin?.() === true;
      if (this.#mayRegroup) return;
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
