import type { About } from "../../cache/mod.ts";
import { knownInput, readsEverything } from "../cached_stat.ts";
import { FolderReaders } from "../inputs/folder_readers.ts";
import type { InputName } from "../inputs/input.ts";
import { ALL_READERS } from "../inputs/readers.ts";
import type { Request } from "../output.ts";
import type { RecipeFile } from "../recipe_file.ts";
import { withLabels } from "../runs/labels.ts";
import { type Step, stepsOf } from "../runs/steps.ts";
import type { NamedLocation } from "../search/input_locations.ts";
import { EachInputs, type InputPlace } from "./each_inputs.ts";
import { EachOutput } from "./each_output.ts";

/** Whether a recipe has notes, by the pass of a build and the recipe's output. To find them takes a search of all its inputs. */
const haveNotes = new WeakMap<object, Map<string, boolean>>();

/**
 * Finds the cached outputs of a recipe with `each` from stats alone, also through other such recipes. It leaves out those with notes, which
 * the client has to ask for, and those with a private input, whose mode has no room in the short answer.
 */
export class EachCached {
  readonly #folders = new FolderReaders();
  readonly #using: string[] = [];
  readonly #further: InputName[] = [];
  /** By the id of the recipe. */
  readonly #upstream = new Map<unknown, Promise<EachCached | undefined>>();

  private constructor(
    readonly inputs: EachInputs,
    readonly steps: readonly Step[],
    readonly request: Request,
  ) {}

  /** Undefined if no output can be told as cached. */
  static async of(inputs: EachInputs, request: Request): Promise<EachCached | undefined> {
    const { file, recipe, search } = inputs;
    const steps = await stepsOf(file.outputs.options.compute.library, recipe.stages);
    const cached = new EachCached(inputs, steps, request);
    for (const { node, label } of await file.findFurther(recipe, search)) {
      const input = await cached.#stored(node);
      if (!input || !await cached.#isInOpenFolder(node)) return undefined;
      cached.#further.push(input);
      cached.#using.push(label);
    }
    return cached;
  }

  async find(place: InputPlace): Promise<About | undefined> {
    await this.inputs.search.yieldIfDue();
    const location = await (await this.inputs.folderAt(place))?.file(place.name);
    return location && await this.#findFor(location);
  }

  async #findFor({ node, name }: NamedLocation): Promise<About | undefined> {
    const { compute, outputOf } = this.inputs.file.outputs.options;
    const computed = outputOf(node);
    const input = computed instanceof EachOutput
      // The output's own evaluation reports why its input cannot be made.
      ? await this.#computed(computed).catch(() => undefined)
      : await this.#stored(node);
    if (!input || !await this.#isInOpenFolder(node)) return undefined;
    const steps = withLabels(this.steps, { names: [name], using: this.#using });
    const about = compute.peek(steps, [input, ...this.#further]);
    return about?.notes || steps.some(({ report }) => report.about?.notes) ? undefined : about;
  }

  async #stored(node: object): Promise<InputName | undefined> {
    const input = await knownInput(this.inputs.file.outputs, node, this.request.call);
    return input?.readers === ALL_READERS ? input : undefined;
  }

  async #computed({ file, names }: EachOutput): Promise<InputName | undefined> {
    if (!readsEverything(this.request.call)) return undefined;
    const upstream = await this.#upstream.getOrInsertComputed(file.id, () => this.#openUpstream(file));
    const about = upstream && await upstream.#findFor(await upstream.inputs.inputOf(names));
    return about && { hash: about.hash, size: about.size };
  }

  async #openUpstream(file: RecipeFile): Promise<EachCached | undefined> {
    const { request } = this;
    const inputs = await EachInputs.of(file, request);
    const pass = file.outputs.options.compute.builds.examinedBy(request.call);
    const known = pass && haveNotes.getOrInsertComputed(pass, () => new Map());
    const hasNotes = known?.get(file.outputPath) ?? (await inputs.notes()).length > 0;
    known?.set(file.outputPath, hasNotes);
    return hasNotes ? undefined : await EachCached.of(inputs, request);
  }

  async #isInOpenFolder(node: object): Promise<boolean> {
    const { file, search } = this.inputs;
    return await this.#folders.of(file.outputs.options, file.folder, [node], search.call) === ALL_READERS;
  }
}
