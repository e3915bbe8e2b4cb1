import { type MaybePromise, namesOf, NineError, Qt, type RequestContext, then } from "../../9p/mod.ts";
import type { Stage } from "../pipeline/mod.ts";
import { FILES_MAX, noMatchText, partsOf } from "../recipe/mod.ts";
import { cachedStat, readsEverything } from "./cached_stat.ts";
import { identityOf } from "./inputs/stored_input.ts";
import { stepsOf } from "./runs/steps.ts";
import { EachDirectory } from "./trees/each_directory.ts";
import type { Evaluation } from "./evaluation.ts";
import { textInput } from "./inputs/input.ts";
import { LinkedFolders } from "./search/linked_folders.ts";
import type { ComputedStat, Output, Request } from "./output.ts";
import { PipelineOutput, type Plan } from "./pipeline_output.ts";
import { findLocations, type NamedLocation, pathOf } from "./search/input_locations.ts";
import { ownDependencies, type ReadRecipe, type RecipeFile } from "./recipe_file.ts";
import { type Sources, sourcesOf } from "./sources.ts";
import type { FurtherLocation } from "./search/further_locations.ts";
import { isWithin } from "../../os/mod.ts";
import { FolderReaders } from "./inputs/folder_readers.ts";

/** Paths with wildcards, escapes or `..`, which need a search. */
const NOT_PLAIN = /[*?[\\]|\.\./;

/** The output of a recipe. */
export class RecipeOutput extends PipelineOutput {
  #directory: EachDirectory | undefined;

  constructor(readonly file: RecipeFile) {
    super(file.outputs);
  }

  override get id(): unknown {
    return this.file.id;
  }

  get path(): string {
    return this.file.outputPath;
  }

  override resolve(call: RequestContext): MaybePromise<Output> {
    return then(
      this.file.peek(call),
      (recipe) =>
        recipe?.each === undefined
          ? this.resolveBy(recipe?.stages ?? [])
          : this.#directory ??= new EachDirectory(this.file, []),
    );
  }

  protected stagesFor(call: RequestContext): MaybePromise<readonly Stage[]> {
    return this.file.stages(call);
  }

  protected override quickLook(call: RequestContext): MaybePromise<ComputedStat | undefined> {
    if (!readsEverything(call)) return undefined;
    const { outputs, file } = this;
    const { files, root, compute, outputOf, isBeyond } = outputs.options;
    return then(files.getattr(file.node, undefined, call), (attr) => {
      const recipe = outputs.parsedAs(identityOf(attr));
      if (recipe?.from?.length !== 1 || NOT_PLAIN.test(recipe.from[0])) return undefined;
      if (recipe.using || recipe.exclude) return undefined;
      const path = pathOf(files, file.node);
      const from = file.inputPath(path, recipe.from[0]);
      let found: MaybePromise<object | undefined> = from.startsWith("/") ? root() : file.folder;
      for (const name of namesOf(from)) {
        found = then<object | undefined, object | undefined>(
          found,
          (dir) =>
            dir && files.qid(dir).type & Qt.DIR && !outputOf(dir) ? files.walk(dir, name, call) : undefined,
        );
      }
      return then(found, (node) => {
        const inputPath = node && pathOf(files, node);
        if (!inputPath || isBeyond(inputPath)) return undefined;
        file.checkReach(recipe.digest, node);
        const name = (from.startsWith("/") ? "/" : "") + partsOf(from).join("/");
        const cached = then(
          stepsOf(compute.library, recipe.stages, { names: [name], using: [] }),
          (steps) => cachedStat(outputs, steps, node, call),
        );
        return then(cached, (stat) => {
          if (!stat) return undefined;
          outputs.dependents.set(this.path, [...ownDependencies(path, recipe.stages), inputPath]);
          return then(new FolderReaders().of(outputs.options, file.folder, [node], call), (readers) => ({
            ...stat,
            mtimeSec: Math.max(stat.mtimeSec!, attr.mtimeSec),
            readers: stat.readers! & readers,
          }));
        });
      });
    });
  }

  async plan(request: Request): Promise<Plan> {
    const { inputs, call, asking } = request;
    const recipe = await this.file.read(call, request);
    const { each, text, stages, mtimeSec, path } = recipe;
    if (each !== undefined) {
      throw new NineError("ESTALE", `${path} has the key each now: open its output again`);
    }
    const { ordinary, further } = await this.#find(recipe, request);
    const locations = [...ordinary, ...further];
    const open: Plan["open"] = async (companions) => {
      if (text !== undefined) inputs.list.push(textInput(text, path, mtimeSec));
      for (const { node, path } of locations) {
        await asking.yieldIfDue(call.signal);
        // Several inputs are the parts of one file, which has no companions.
        const beside = companions && locations.length > 1 ? [] : companions;
        if (!await this.outputs.add(request, node, path, beside)) return false;
      }
      return true;
    };
    const labels = { names: ordinary.map(({ name }) => name), using: further.map(({ label }) => label) };
    // Other nodes cannot be given a recipe's own text.
    const nodes = text === undefined ? locations.map(({ node }) => node) : [];
    const readers = await this.file.readersAbove(locations.map(({ node }) => node), request);
    return { stages, mtimeSec, readers, labels, nodes, open };
  }

  sources(call: RequestContext): Promise<Sources> {
    return Promise.resolve(this.ask(async (asking) => {
      const request = this.requestFor(asking, call, true);
      try {
        const recipe = await this.file.read(request.call, request);
        const missing: string[] = [];
        const { ordinary, further } = await this.#find(recipe, request, missing);
        const locations = [...ordinary, ...further];
        return { recipe: recipe.path, ...await sourcesOf(this.outputs, recipe.stages, locations), missing };
      } finally {
        request.inputs.release();
      }
    }));
  }

  protected override begin(request: Request): MaybePromise<Evaluation | undefined> {
    return this.file.withModuleHint(request, () => super.begin(request));
  }

  /** With `missing`, a path or glob that fails is added there. */
  async #find(
    recipe: ReadRecipe,
    request: Request,
    missing?: string[],
  ): Promise<{ ordinary: NamedLocation[]; further: FurtherLocation[] }> {
    const { options: { outputOf }, dependents } = this.outputs;
    const { from = [], path: recipePath } = recipe;
    const { search: plain, depends } = this.file.searchFor(recipe, request);
    const search = request.asking.shared.isSpread ? { ...plain, linkedFolders: new LinkedFolders() } : plain;
    const { call, yieldIfDue } = search;
    const locations: NamedLocation[] = [];
    const origins = new Set<string>();
    try {
      for (const one of from) {
        const where = this.file.inputPath(recipePath, one);
        const looked = depends.length;
        const found = await findLocations(search, this.file.folder, where).catch((thrown) => {
          if (!missing || call.signal.aborted) throw thrown;
          missing.push(one);
          return [];
        });
        const before = locations.length;
        const folders = new Set(depends.slice(looked));
        for (const location of found) {
          const output = outputOf(location.node);
          // A glob beside the output finds the output too.
          if (output?.id === this.id && /[*?[]/.test(one)) continue;
          locations.push(location);
          // Each pattern has its bound, and there may be a thousand patterns.
          if (locations.length > FILES_MAX) {
            throw new NineError("E2BIG", `${recipePath} reads more than ${FILES_MAX} files`);
          }
          // A folder that was looked through stands for all names in it: a glob may bring thousands.
          if (!folders.has(location.path.slice(0, location.path.lastIndexOf("/") + 1))) {
            depends.push(location.path);
          }
          if (output && output.origin !== location.path) origins.add(output.origin);
          await yieldIfDue();
        }
        if (locations.length === before && !missing) {
          if (recipe.using) throw new NineError("ENOENT", noMatchText(one));
          request.inputs.notes.push(`${recipePath}: ${one} matches only the recipe's own output`);
        }
      }
      request.inputs.notes.push(...search.exclusion?.notes(recipePath) ?? []);
      // Only `lux9 compute` tells of them, since every read of the output would.
      if (request.asking.shared.isSpread) {
        const taken = locations.map(({ name }) => name).filter((name) => /(^|\/)\.[^./]/.test(name));
        request.inputs.notes.push(
          ...search.dotFiles!.notes(recipePath, (path) => taken.some((name) => isWithin(name, path))),
        );
      }
      const further = await this.file.findFurther(recipe, search).catch((thrown) => {
        if (!missing || call.signal.aborted) throw thrown;
        missing.push(...Object.values(recipe.using!));
        return [];
      });
      const isTaken = (path: string) => locations.some(({ name }) => isWithin(name, path));
      request.inputs.notes.push(...search.linkedFolders?.notes(recipePath, isTaken) ?? []);
      return { ordinary: locations, further };
    } finally {
      // Recorded before anything is opened, and even if an input is missing: its creation is a change.
      dependents.set(this.path, [...depends, ...origins]);
    }
  }
}
