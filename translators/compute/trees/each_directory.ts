import { type Call, NineError, then } from "../../../9p/mod.ts";
import { Asking } from "../asking.ts";
import { type Look, type Made, type Members, Output } from "../output.ts";
import type { RecipeFile } from "../recipe_file.ts";
import { type Sources, sourcesOf } from "../sources.ts";
import { recover } from "../../../lib/async/later.ts";
import { cachedLook } from "../cached_look.ts";
import { stepsOf } from "../runs/steps.ts";
import { EachInputs } from "./each_inputs.ts";
import { EachOutput } from "./each_output.ts";

/** The directory that a recipe with `each` makes, or one below it. It mirrors a folder of inputs. */
export class EachDirectory extends Output {
  override readonly type = "directory";

  constructor(readonly file: RecipeFile, readonly names: readonly string[]) {
    super(file.outputs);
  }

  override get id(): unknown {
    return `${this.file.id}/`;
  }

  get path(): string {
    return [this.file.outputPath, ...this.names].join("/");
  }

  override look(): Look {
    return { size: 0, version: 0, mtimeSec: undefined };
  }

  walk(name: string, call: Call): Promise<Output> {
    const names = [...this.names, name];
    return this.#use(call, async (inputs) => {
      const { node } = await inputs.find(names);
      if (inputs.isDirectory(node)) return new EachDirectory(this.file, names);
      return await new EachOutput(this.file, names).resolve(call);
    });
  }

  members(call: Call): Promise<Members> {
    return this.#use(call, async (inputs): Promise<Members> => {
      const { node } = await inputs.find(this.names);
      const found = await Array.fromAsync(inputs.list(node, this.names));
      this.outputs.dependents.set(this.path, inputs.depends);
      const areTrees = await this.outputs.trees.makesTree(inputs.recipe.stages);
      return (cookie, max) =>
        found.slice(cookie, cookie + Math.max(1, max)).map(({ name, isDirectory }, i) => (
          { name, type: isDirectory || areTrees ? "directory" : "file", cookie: cookie + i + 1 }
        ));
    });
  }

  /** One answer for the whole directory, so that a client asks only for the missing outputs. */
  override make(call: Call): Promise<Made> {
    const { outputs } = this;
    const { files, compute } = outputs.options;
    return this.#use(call, async (inputs) => {
      if (await outputs.trees.makesTree(inputs.recipe.stages)) return {};
      const steps = await stepsOf(compute.library, inputs.recipe.stages);
      const { node: dir } = await inputs.find(this.names);
      const cached: [string, number][] = [];
      for await (const { name } of inputs.list(dir, this.names)) {
        const look = await recover(
          () => then(files.walk(dir, name, call), (node) => cachedLook(outputs, steps, node, call)),
          () => undefined,
        );
        if (look) cached.push([name, look.size]);
      }
      return { cached };
    });
  }

  sources(call: Call): Promise<Sources> {
    return this.#use(call, async (inputs) => ({
      recipe: inputs.recipe.path,
      ...await sourcesOf(this.outputs, inputs.recipe.stages, [await inputs.find(this.names)]),
    }));
  }

  override notes(): Promise<readonly string[]> {
    return Promise.resolve([]);
  }

  protected begin(): never {
    throw new NineError("EISDIR", `${this.path} is a directory: name a file in it`);
  }

  /** One operation, which may be a step of another recipe's search for its inputs. */
  async #use<T>(call: Call, act: (inputs: EachInputs) => Promise<T>): Promise<T> {
    const outer = Asking.of(call);
    const within = async (asking: Asking) => {
      const request = this.requestFor(asking, call, outer?.start ?? true);
      try {
        return await act(await EachInputs.of(this.file, request));
      } finally {
        request.inputs.release();
      }
    };
    return await (outer ? within(outer.asking) : this.ask(within));
  }
}
