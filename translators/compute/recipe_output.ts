import { type Call, Errno, errnoOf, type Later, NineError, then } from "../../9p/mod.ts";
import { ageMs, isRacy } from "../../lib/time/clock_grain.ts";
import { always } from "../../lib/async/later.ts";
import { unless } from "../../os/mod.ts";
import type { Stage } from "../pipeline/mod.ts";
import { type Recipe, RECIPE_BYTES_MAX } from "../recipe/mod.ts";
import type { Evaluation } from "./evaluation.ts";
import { textInput } from "./inputs/input.ts";
import type { Request } from "./output.ts";
import type { Outputs } from "./outputs.ts";
import { PipelineOutput, type Plan } from "./pipeline_output.ts";
import { FILES_MAX, findPlaces, pathOf, type Place } from "./places.ts";
import { type Sources, sourcesOf } from "./sources.ts";
import { identityOf } from "./inputs/stored_input.ts";

/** How many folders and missing names are recorded as a recipe's dependencies, besides its inputs. */
const LOOKED_MAX = 10_000;
/** How long a walk waits for a recipe that another node has to send, ms. */
const WALK_MS_MAX = 500;

/** The output of the recipe at a node. */
export class RecipeOutput extends PipelineOutput {
  #known: { readonly identity: string; readonly stages: readonly Stage[] } | undefined;

  constructor(outputs: Outputs, readonly recipe: object) {
    super(outputs);
  }

  override get id(): unknown {
    return this.outputs.options.files.qid(this.recipe).path;
  }

  get path(): string {
    const { options } = this.outputs;
    const path = pathOf(options.files, this.recipe);
    const slash = path.lastIndexOf("/") + 1;
    return path.slice(0, slash) + (options.outputName(path.slice(slash)) ?? path.slice(slash));
  }

  /** None for a recipe that cannot be read: its output is then a file, and opening that gives the reason. */
  protected stagesFor(call: Call): Later<readonly Stage[]> {
    return then(this.outputs.options.files.getattr(this.recipe, undefined, call), (attr) => {
      const identity = identityOf(attr);
      if (this.#known?.identity === identity) return this.#known.stages;
      const isSettled = !isRacy(ageMs(attr));
      const { user, session, tag } = call;
      const signal = AbortSignal.any([call.signal, AbortSignal.timeout(WALK_MS_MAX)]);
      return this.#read({ user, session, tag, signal }).then(({ stages }) => {
        if (isSettled) this.#known = { identity, stages };
        return stages;
      }, () => []);
    });
  }

  async plan(request: Request): Promise<Plan> {
    const { inputs, call, asking } = request;
    const { from, text, stages, mtimeSec, path } = await this.#read(call, request);
    const places = await this.#find(from ?? [], stages, path, request);
    const open: Plan["open"] = async (companions) => {
      if (text !== undefined) inputs.list.push(textInput(text, path, mtimeSec));
      for (const { node, path } of places) {
        await asking.breathe(call.signal);
        // Several inputs are the parts of one file, which has no companions.
        const beside = companions && places.length > 1 ? [] : companions;
        if (!await this.outputs.add(request, node, path, beside)) return false;
      }
      return true;
    };
    return { stages, mtimeSec, open };
  }

  sources(call: Call): Promise<Sources> {
    return Promise.resolve(this.ask(async (asking) => {
      const request = this.requestFor(asking, call, true);
      try {
        const { from = [], stages, path } = await this.#read(request.call, request);
        const missing: string[] = [];
        const places = await this.#find(from, stages, path, request, missing);
        return { recipe: path, ...await sourcesOf(this.outputs, stages, places), missing };
      } finally {
        request.inputs.release();
      }
    }));
  }

  /** The error for a missing module names the nodes that have it. */
  protected override async begin(request: Request): Promise<Evaluation | undefined> {
    try {
      return await super.begin(request);
    } catch (thrown) {
      const { whoHas, compute: { library } } = this.outputs.options;
      if (errnoOf(thrown) !== Errno.ENOENT || !request.start || !whoHas) throw thrown;
      for (const { name } of await this.stagesFor(request.call)) {
        const find = async () => await library.get(name);
        if (!await unless(["ENOENT"], find())) throw await whoHas(this.path, name) ?? thrown;
      }
      throw thrown;
    }
  }

  async #read(call: Call, request?: Request): Promise<Recipe & { mtimeSec: number; path: string }> {
    const path = pathOf(this.outputs.options.files, this.recipe);
    const bytesMax = RECIPE_BYTES_MAX;
    const options = { node: this.recipe, path, call, start: true, pins: { bytesLeft: bytesMax }, bytesMax };
    const stored = (await this.outputs.openStored(options))!;
    request?.asking.shared.stored.push(stored);
    const recipe = await always(() => this.outputs.parse(stored), () => stored.close());
    return { ...recipe, mtimeSec: stored.mtimeSec, path };
  }

  /** With `missing`, a path or glob that fails is added there. */
  async #find(
    from: readonly string[],
    stages: readonly Stage[],
    recipePath: string,
    { call, asking }: Request,
    missing?: string[],
  ): Promise<Place[]> {
    const { options: { files, root, beyond, outputOf, inputPath }, dependents } = this.outputs;
    const depends = [recipePath, ...stages.map(({ name }) => `/translators/${name}/`)];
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
    const origins = new Set<string>();
    try {
      for (const one of from) {
        const where = one.startsWith("/") ? inputPath?.(recipePath, one) ?? one : one;
        const found = await findPlaces(search, dir, where).catch((thrown) => {
          if (!missing || call.signal.aborted) throw thrown;
          missing.push(one);
          return [];
        });
        for (const place of found) {
          const output = outputOf(place.node);
          // A glob beside the output finds the output too.
          if (output?.id === this.id && /[*?[]/.test(one)) continue;
          places.push(place);
          // Each pattern has its bound, and there may be a thousand patterns.
          if (places.length > FILES_MAX) {
            throw new NineError("E2BIG", `${recipePath} reads more than ${FILES_MAX} files`);
          }
          // A folder that was looked through stands for all names in it: a glob may bring thousands.
          if (!folders.has(place.path.slice(0, place.path.lastIndexOf("/") + 1))) depends.push(place.path);
          if (output && output.origin !== place.path) origins.add(output.origin);
          await breathe();
        }
      }
    } finally {
      // Recorded before anything is opened, and even if an input is missing: its creation is a change.
      dependents.set(this.path, [...depends, ...origins]);
    }
    return places;
  }
}
