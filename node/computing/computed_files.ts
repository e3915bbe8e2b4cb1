import { type Call, type FileServer, type Later, NineError, then } from "../../9p/mod.ts";
import {
  type Computed,
  type Look,
  type Opened,
  paths,
  pathTarget,
  withOutputs,
} from "../../servers/computed/mod.ts";
import { besides, type CtlFile, type CtlOptions } from "../../servers/ctl/mod.ts";
import type { Output } from "../../translators/compute/mod.ts";
import { builtInFolder, builtInModules } from "./built_in_modules.ts";
import type { Computing } from "./computing.ts";
import { type CheckRules, inputsByRules } from "./inputs_by_rules.ts";
import { storedFilesOnly } from "./stored_files_only.ts";
import { modulesFolder } from "../home/mod.ts";
import { pathInSnapshot } from "./path_in_snapshot.ts";

type Server = FileServer<object, unknown>;

export interface ComputedFilesOptions {
  readonly home: string;
  readonly owned: CtlOptions;
  /** The tree without what is computed, and its root. */
  readonly tree: Server;
  readonly root: () => object;
  /** Whether a directory of that tree is a union of several. */
  readonly isUnion: (dir: object) => boolean;
  /** The folder of installed modules as a file server, and `BUILT_IN_FOLDER`. */
  readonly modules: Server;
  readonly builtIn: Server;
  /** Where a volume is mounted. */
  placesOf(volume: string): string[];
  readonly checkRules: CheckRules;
  /** The names at the top of the tree that neither recipes nor compute paths nor grants lead to. */
  readonly closed: ReadonlySet<string>;
}

export interface ComputedFiles {
  /** The tree, with what recipes make. */
  readonly server: Server;
  /** The same without that, for who may not have anything computed. */
  readonly stored: Pick<Server, "walk" | "list">;
  isComputed(node: object): boolean;
  /** For `/translators`: the installed modules, with their status, counters and logs. */
  readonly modules: Server;
  /** For `/translators/built-in`: those that come with the program. */
  readonly builtIn: Server;
  /** For `/x`: compute paths. */
  readonly paths: Server;
  /** The stored file that a node of `paths` is computed from, if it is one. */
  targetOf(node: object): object | undefined;
  /** The outputs that a change at a path makes stale, as far as anybody has looked at them. */
  staleBy(path: string): readonly string[];
  /** Ends what computes. */
  close(): Promise<void>;
}

/** What stands in a module's folder beside its own files. */
const BESIDE = ["status", "status.json", "stats", "stats.json", "log"] as const;

/** What a node shows of computing. What computes is loaded when somebody first looks at a computed file. */
export function computedFiles(
  { home, owned, tree, root, isUnion, modules, builtIn, placesOf, checkRules, closed }: ComputedFilesOptions,
): ComputedFiles {
  const folder = modulesFolder(home);
  let loading: Promise<Computing> | undefined;
  let loaded: Computing | undefined;

  async function load(): Promise<Computing> {
    const { Computing }: typeof import("./computing.ts") = await import(
      import.meta.resolve("./computing.ts")
    );
    const outputOf = (node: object) => (withRecipes.outputOf(node) as LaterOutput | undefined)?.output;
    const granted = storedFilesOnly(inputsByRules(tree, checkRules), root(), closed);
    return loaded = new Computing({
      home,
      modules: folder,
      files: inputsByRules(withRecipes.server, checkRules),
      granted,
      root: root(),
      beyond: closed,
      outputOf,
      inputPath: (recipe, path) => pathInSnapshot(recipe, path, placesOf),
    });
  }
  const computing = (): Promise<Computing> => loading ??= load();

  /** Stands for an output until somebody looks at it. */
  class LaterOutput implements Computed {
    #output: Output | undefined;

    constructor(readonly make: (computing: Computing) => Output) {}

    /** Whoever asks for it computes already. */
    get output(): Output {
      return this.#output ??= this.make(loaded!);
    }

    #loaded(): Later<Output> {
      return loaded ? this.output : computing().then(() => this.output);
    }

    look(call: Call): Later<Look> {
      return then(this.#loaded(), (output) => output.look(call));
    }
    open(call: Call): Later<Opened> {
      return then(this.#loaded(), (output) => output.open(call));
    }
    async explain(call: Call): Promise<unknown> {
      return await (await this.#loaded()).explain(call);
    }
    async notes(call: Call): Promise<readonly string[]> {
      return await (await this.#loaded()).notes(call);
    }
  }

  const withRecipes = withOutputs(tree, {
    isUnion,
    make: (recipe) => new LaterOutput(({ outputs }) => outputs.ofRecipe(recipe)),
  });

  const control: CtlFile = {
    command: async (line, call) => await (await computing()).command(line, call),
    text: () => "",
    mode: 0o600,
  };

  /** What stands beside the files of a module that is in use. */
  function filesOf(server: Server, dir: object, isUsed: (name: string) => boolean): Record<string, CtlFile> {
    const above = server.parent(dir);
    const name = server.name(dir);
    if (above === dir || server.parent(above) !== above || !isUsed(name)) return {};
    return Object.fromEntries(
      BESIDE.map((file) => [
        file,
        { text: async () => await (await computing()).text(name, file), goesAlong: true },
      ]),
    );
  }

  return {
    server: withRecipes.server,
    stored: withRecipes.stored,
    isComputed: (node) => withRecipes.outputOf(node) !== undefined,
    modules: besides(
      modules,
      (dir) =>
        modules.parent(dir) === dir
          ? { ctl: control }
          : filesOf(modules, dir, (name) => isInstalled(folder, name)),
      owned,
    ),
    builtIn: besides(
      builtInModules(builtIn),
      // One that is installed is used in its place.
      (dir) => filesOf(builtIn, dir, (name) => !isInstalled(folder, name)),
      owned,
    ),
    paths: paths({
      ...owned,
      files: withRecipes.server,
      root,
      check: (pipeline) => checkPipeline(folder, pipeline),
      make: (pipeline, target, path) =>
        new LaterOutput(({ outputs }) => outputs.ofPipeline(outputs.pipeline(pipeline), target, `/x${path}`)),
      pipe: async (pipeline, call) => (await computing()).pipes.open(pipeline, call),
      isBeyond: (target) =>
        withRecipes.server.parent(target) === root() && closed.has(withRecipes.server.name(target)),
    }),
    targetOf(node) {
      const target = pathTarget(node);
      return target && withRecipes.outputOf(target) === undefined ? target : undefined;
    },
    staleBy: (path) => loaded?.outputs.dependents.staleBy(path) ?? [],
    close: async () => await (await loading)?.close(),
  };
}

function isInstalled(folder: string, name: string): boolean {
  try {
    // A path is made on the way of every walk to a compute path: the name is one, so nothing is to be joined.
    return Deno.statSync(`${folder}/${name}/module.wasm`).isFile;
  } catch {
    return false;
  }
}

/**
 * All kinds of names are looked for below /x; only what begins with a module is there. What is wrong behind
 * that is said when the file is opened.
 */
function checkPipeline(folder: string, text: string): void {
  const [name] = /^[a-z][a-z0-9-]{0,31}/.exec(text) ?? [];
  if (name !== undefined && (builtInFolder(name) !== undefined || isInstalled(folder, name))) return;
  throw new NineError(
    "ENOENT",
    `${JSON.stringify(text)} does not begin with the name of a translator: "lux9 translator ls" lists them`,
  );
}
