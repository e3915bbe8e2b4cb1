import { type Call, errnoOf, type FileServer, type Later, NineError, reasonOf, then } from "../../9p/mod.ts";
import { parsePipeline, type Stage } from "../pipeline/mod.ts";
import { parseRecipe, type Recipe, RECIPE_BYTES_MAX } from "../recipe/mod.ts";
import type { Compute } from "./compute.ts";
import { Attempts } from "./attempts.ts";
import { Dependents } from "./dependents.ts";
import type { Evaluation } from "./evaluation.ts";
import { type Input, resultInput, textInput } from "./input.ts";
import { always } from "../../lib/later.ts";
import { HashJobs } from "./hash_jobs.ts";
import { Output, type Request } from "./output.ts";
import { Patience } from "./patience.ts";
import { PatientWait } from "./patient_wait.ts";
import { FILES_MAX, findPlaces, pathOf, type Place } from "./places.ts";
import { HashCache, openStored, type Pins } from "./stored_input.ts";

const RECIPES_MAX = 1000;
/** How many folders and missing names are recorded as a recipe's dependencies, besides its inputs. */
const LOOKED_MAX = 10_000;
/** Limit for the error text of an invalid recipe, every line of which may be wrong. */
const REASON_LENGTH_MAX = 2000;

export interface OutputsOptions {
  readonly compute: Compute;
  /** The whole tree, computed files included. */
  readonly files: FileServer<object, unknown>;
  /** Its root, where absolute paths start. */
  readonly root: () => object;
  /** Names at the top of the tree that recipes do not reach. */
  readonly beyond: ReadonlySet<string>;
  /** The computed file that a node of the tree is, if it is one. */
  readonly outputOf: (node: object) => Output | undefined;
  /** The name of what a recipe of that name makes. */
  readonly outputName: (recipe: string) => string | undefined;
  /** Maps an absolute path in a recipe: a recipe in a snapshot reads its inputs from that snapshot. */
  readonly inputPath?: (recipe: string, path: string) => string;
  /** Opened for one computed file; 10,000. */
  readonly inputsMax?: number;
}

/** Makes computed files of recipes and of compute paths, and holds what they share. */
export class Outputs {
  readonly known = new HashCache();
  readonly dependents = new Dependents();
  readonly jobs = new HashJobs();
  /** Waits for up to 100 ms at once and half a second in a row, and a tenth of the time in the long run. */
  readonly patience = new Patience(500, 100, 0.1);
  readonly attempts = new Attempts();
  /** How long an open waits for the size, so that a quickly computed file behaves like an ordinary one. */
  readonly opening = new PatientWait(50);
  /** Recipes by the hash of their text. An error names the path, so its key includes the path too. */
  readonly #parsed = new Map<string, Recipe | NineError>();

  constructor(readonly options: OutputsOptions) {}

  /** The output of the recipe at a node. */
  ofRecipe(recipe: object): Output {
    return new RecipeOutput(this, recipe);
  }

  /** The output of a pipeline for the file at a node. `path` is the path that the user gave. */
  ofPipeline(stages: readonly Stage[], target: object, path: string): Output {
    return new PathOutput(this, stages, target, path);
  }

  /** The output of a pipeline for an input that is not in the tree. Each evaluation calls `open`. */
  ofInput(stages: readonly Stage[], open: () => Input, path: string): Output {
    return new InputOutput(this, stages, open, path);
  }

  /** The stages of a path's element; ENOENT where it is no pipeline, so that it is no name. */
  pipeline(text: string): Stage[] {
    try {
      return parsePipeline(text);
    } catch (thrown) {
      throw new NineError("ENOENT", (thrown as Error).message);
    }
  }

  /** Opens one more input; false where it is not there without a run, and none is to be started. */
  add(request: Request, node: object, path: string): Later<boolean> {
    const { inputs, call, asking, start } = request;
    asking.count();
    const computed = this.options.outputOf(node);
    if (computed) return this.#addComputed(request, computed, path);
    return then(this.openStored(node, path, call, start, asking.shared.pins), (input) => {
      if (!input) return false;
      inputs.list.push(input);
      return true;
    });
  }

  openStored(
    node: object,
    path: string,
    call: Call,
    start: boolean,
    pins: Pins,
    bytesMax?: number,
  ): Later<Input | undefined> {
    const { known, jobs, options: { files: server } } = this;
    return openStored({ server, node, path, known, jobs, call, start, pins, bytesMax });
  }

  async #addComputed(
    { inputs, call, asking, start }: Request,
    output: Output,
    path: string,
  ): Promise<boolean> {
    let evaluation = asking.evaluated(output.id);
    if (!evaluation) {
      evaluation = await output.evaluateFor(asking, call, start);
      if (!evaluation) return false;
      // From here on the request releases it, whatever happens.
      asking.keep(output.id, evaluation);
    }
    const result = await evaluation.result(call.signal);
    call.signal.throwIfAborted();
    inputs.list.push(resultInput(result, path, evaluation.mtimeSec, evaluation.notes));
    return true;
  }

  /** Parses a recipe file once. Errors are cached too. */
  async parse(file: Input): Promise<Recipe> {
    const wrong = `${file.hash} ${file.path}`;
    const known = this.#parsed.get(file.hash) ?? this.#parsed.get(wrong);
    if (known instanceof NineError) throw known;
    if (known) return known;
    const bytes = (await file.whole())!;
    await file.verify();
    try {
      const recipe = parseRecipe(bytes, file.path);
      this.#remember(file.hash, recipe);
      return recipe;
    } catch (thrown) {
      const failure = new NineError(errnoOf(thrown), reasonOf(thrown).slice(0, REASON_LENGTH_MAX));
      this.#remember(wrong, failure);
      throw failure;
    }
  }

  #remember(key: string, parsed: Recipe | NineError): void {
    this.#parsed.set(key, parsed);
    if (this.#parsed.size > RECIPES_MAX) this.#parsed.delete(this.#parsed.keys().next().value!);
  }
}

class RecipeOutput extends Output {
  constructor(outputs: Outputs, readonly recipe: object) {
    super(outputs);
  }

  get id(): unknown {
    return this.outputs.options.files.qid(this.recipe).path;
  }

  get path(): string {
    const { options } = this.outputs;
    const path = pathOf(options.files, this.recipe);
    const slash = path.lastIndexOf("/") + 1;
    return path.slice(0, slash) + (options.outputName(path.slice(slash)) ?? path.slice(slash));
  }

  protected async begin(request: Request): Promise<Evaluation | undefined> {
    const { inputs, call, asking, start } = request;
    const { options: { files, root, beyond, compute, outputOf, inputPath }, dependents } = this.outputs;
    const recipePath = pathOf(files, this.recipe);
    const pins = { bytesLeft: RECIPE_BYTES_MAX };
    const opened = this.outputs.openStored(this.recipe, recipePath, call, start, pins, RECIPE_BYTES_MAX);
    // A recipe is short, so it is always opened, whatever `start` is.
    const stored = (await opened)!;
    const { from, text, stages } = await always(() => this.outputs.parse(stored), () => stored.close());
    const depends = [recipePath, ...stages.map(({ name }) => `/translators/${name}/`)];
    if (text !== undefined) inputs.list.push(textInput(text, recipePath, stored.mtimeSec));
    const breathe = () => asking.breathe(call.signal);
    const folders = new Set<string>();
    const onLook = (path: string) => {
      if (depends.length >= LOOKED_MAX) return;
      depends.push(path);
      if (path.endsWith("/")) folders.add(path);
    };
    const dir = files.parent(this.recipe);
    const search = { server: files, root: root(), beyond, call, breathe, onLook };
    const places: Place[] = [];
    try {
      for (const one of from ?? []) {
        const where = one.startsWith("/") ? inputPath?.(recipePath, one) ?? one : one;
        for (const place of await findPlaces(search, dir, where)) {
          // A glob beside the output finds the output too.
          if (outputOf(place.node)?.id === this.id && /[*?[]/.test(one)) continue;
          places.push(place);
          // Each pattern has its bound, and there may be a thousand patterns.
          if (places.length > FILES_MAX) {
            throw new NineError("E2BIG", `${recipePath} reads more than ${FILES_MAX} files`);
          }
          // A folder that was looked through stands for all names in it: a glob may bring thousands.
          if (!folders.has(place.path.slice(0, place.path.lastIndexOf("/") + 1))) depends.push(place.path);
          await breathe();
        }
      }
    } finally {
      // Recorded before anything is opened, and even if an input is missing: its creation is a change.
      dependents.set(this.path, depends);
    }
    for (const { node, path } of places) {
      await breathe();
      if (!await this.outputs.add(request, node, path)) return undefined;
    }
    call.signal.throwIfAborted();
    inputs.opened();
    const evaluation = await compute.evaluate(this.path, stages, inputs, call, start);
    if (evaluation) evaluation.mtimeSec = Math.max(evaluation.mtimeSec, stored.mtimeSec);
    return evaluation;
  }
}

class PathOutput extends Output {
  constructor(
    outputs: Outputs,
    readonly stages: readonly Stage[],
    readonly target: object,
    readonly path: string,
  ) {
    super(outputs);
  }

  get id(): unknown {
    return this;
  }

  protected begin(request: Request): Later<Evaluation | undefined> {
    const { inputs, call, start } = request;
    const { options: { files, compute } } = this.outputs;
    const path = pathOf(files, this.target);
    return then(this.outputs.add(request, this.target, path), (isThere) => {
      if (!isThere) return undefined;
      call.signal.throwIfAborted();
      inputs.opened();
      return compute.evaluate(this.path, this.stages, inputs, call, start);
    });
  }
}

class InputOutput extends Output {
  constructor(
    outputs: Outputs,
    readonly stages: readonly Stage[],
    readonly openInput: () => Input,
    readonly path: string,
  ) {
    super(outputs);
  }

  get id(): unknown {
    return this;
  }

  protected begin({ inputs, call, start }: Request): Later<Evaluation | undefined> {
    inputs.list.push(this.openInput());
    inputs.opened();
    return this.outputs.options.compute.evaluate(this.path, this.stages, inputs, call, start);
  }
}
