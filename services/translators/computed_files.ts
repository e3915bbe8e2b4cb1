import { type FileServer, NineError, type RequestContext, then } from "../../9p/mod.ts";
import {
  JOB_NAME,
  memberNames,
  pathComputed,
  paths,
  pathTarget,
  type Resolvable,
  type StatMode,
  withLengths,
  type WithOutputs,
  withOutputs,
} from "../../servers/computed/mod.ts";
import { besides, type CtlFile, type CtlOptions } from "../../servers/ctl/mod.ts";
import type { Output, Peers, UnseenNote } from "../../translators/compute/mod.ts";
import type { CallerTerms } from "../../translators/engine/mod.ts";
import type { Module } from "../../translators/library/mod.ts";
import { statIfThere } from "../../os/mod.ts";
import { builtInFolder, builtInModules } from "./built_in_modules.ts";
import type { Computing } from "./computing.ts";
import { type CheckRules, inputsByRules } from "./inputs_by_rules.ts";
import type { ComputeMesh } from "./mesh_peers.ts";
import type { FindOffers } from "./missing_modules.ts";
import { storedFilesOnly } from "./stored_files_only.ts";
import { modulesFolder } from "../../node/home/mod.ts";
import type { Mounted } from "./input_watches.ts";
import type { Namespace } from "../../namespace/mod.ts";
import { reportingLooks } from "./reporting_looks.ts";
import { pathOnNode } from "./path_on_node.ts";
import type { LinkJudge } from "../containment/link_judge.ts";
import type { RecipeApprovals } from "../containment/recipe_approvals.ts";
import { pathInSnapshot } from "./path_in_snapshot.ts";
import type { RefusedTexts } from "../../lib/saves/mod.ts";

type Server = FileServer<object, unknown>;

export interface ComputedFilesOptions {
  readonly home: string;
  readonly owned: CtlOptions;
  /** The tree without computed files, and its root. */
  readonly tree: Server;
  readonly root: () => object;
  /** Reports the changes in that tree. */
  readonly namespace: Namespace;
  /** Whether a directory of that tree is a union of several. */
  readonly isUnion: (dir: object) => boolean;
  /** Whether a directory is a union, or has a mount point among its names. */
  readonly hasMounts: (dir: object) => boolean;
  /** The directory that has a stored file's name: in a union, one of the members. */
  readonly holderOf: (node: object) => object;
  /** The folder of installed modules as a file server, and `BUILT_IN_FOLDER`. */
  readonly modules: Server;
  readonly builtIn: Server;
  refusedTexts(): Promise<RefusedTexts>;
  /** Where a volume is mounted. */
  placesOf(volume: string): string[];
  readonly containment: { readonly links: LinkJudge; readonly recipes: RecipeApprovals };
  readonly statMode: () => StatMode;
  readonly checkRules: CheckRules;
  /** Throws EACCES where the caller is another node, and the exports do not let it compute with the file. */
  readonly checkExported: (node: object, call: RequestContext) => void;
  /** The node of `paths` behind a node of the tree, if it is below `/x` or a bind of that. */
  readonly inPaths: (node: object) => object | undefined;
  /** Whether a file belongs to a server that translators may not read. */
  readonly isClosed: (node: object) => boolean;
  /** The names at the top of the tree that grants do not lead to. Of these, recipes and compute paths reach only `x` and `n`. */
  readonly closed: ReadonlySet<string>;
  readonly pathOf: (stored: object) => string;
  /** Called when the first output is accessed. */
  readonly peers: (mesh: () => ComputeMesh | undefined) => Promise<Peers>;
  /** The users' classes and limits. Called when the first output is accessed. */
  readonly terms?: () => Promise<CallerTerms>;
  /** Tells the node's owner that a limit was exceeded. */
  readonly onLimit?: (text: string) => void;
}

export interface ComputedFiles {
  /** The tree with the outputs of recipes. */
  readonly server: Server;
  /** The tree without outputs, for callers that may not compute. */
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
  /** The names below that file, for a member of its tree. */
  namesOf(node: object): readonly string[];
  /** The outputs that a change at a path makes stale, among those that were accessed. */
  staleBy(path: string): readonly string[];
  /** Starts or stops telling mounts of changed outputs. */
  reportTo(mounted: Mounted | undefined): void;
  readonly hidden: WithOutputs["hidden"];
  unseenNotes(): readonly UnseenNote[];
  /** The module that the node uses under a name. */
  module(name: string): Promise<Module>;
  /** Sets where to look for modules that recipes name and the node lacks. */
  askForModules(find: FindOffers): void;
  /** Sets the mesh whose nodes may run translators for this one. */
  computeIn(mesh: ComputeMesh | undefined): void;
  /** Stops the engine and closes the cache. */
  close(): Promise<void>;
}

/** The status files in a module's folder. */
const BESIDE = ["status", "status.json", "stats", "stats.json", "log"] as const;

/** A node's computed files. The code that computes is loaded when one of them is first accessed. */
export function computedFiles(options: ComputedFilesOptions): ComputedFiles {
  const { home, owned, tree, root, isUnion, modules, builtIn, placesOf, checkRules, isClosed, closed } =
    options;
  const { links, recipes } = options.containment;
  const folder = modulesFolder(home);
  let loading: Promise<Computing> | undefined;
  let loaded: Computing | undefined;
  let findOffers: FindOffers = () => Promise.resolve([]);
  let mounted: Mounted | undefined;
  let mesh: ComputeMesh | undefined;

  /** Another node's control files and devices are as closed as this node's. */
  function isBeyond(path: string): boolean {
    const [, top, , topThere] = path.split("/", 4);
    return top !== "x" && closed.has(top) && (top !== "n" || closed.has(topThere));
  }

  async function load(): Promise<Computing> {
    const { Computing }: typeof import("./computing.ts") = await import(
      import.meta.resolve("./computing.ts")
    );
    const stored = links.guard(tree, storedOf);
    const granted = storedFilesOnly(inputsByRules(stored, checkRules, isClosed), root(), closed);
    const started = new Computing({
      home,
      modules: folder,
      files: inputsByRules(guarded, checkRules, isClosed),
      granted,
      root: root(),
      isBeyond,
      peers: await options.peers(() => mesh),
      outputOf,
      targetOf(node) {
        const inPaths = options.inPaths(node);
        return inPaths && pathTarget(inPaths);
      },
      namespace: options.namespace,
      hasMounts: options.hasMounts,
      holderOf: options.holderOf,
      refusedTexts: await options.refusedTexts(),
      checkInput,
      inputPath: (recipe, path) => pathOnNode(recipe, pathInSnapshot(recipe, path, placesOf)),
      checkReach: (recipe, digest, input, paths) => recipes.check(recipe, digest, storedOf(input), paths),
      findOffers: (output, name) => findOffers(output, name),
      ownName: () => mesh?.ownName() ?? "NODE",
      terms: await options.terms?.(),
    });
    await started.outputs.times.load();
    started.reportTo(mounted);
    return loaded = started;
  }
  const computing = (): Promise<Computing> => loading ??= load();

  function outputOf(node: object): Output | undefined {
    const inPaths = options.inPaths(node);
    return (inPaths ? pathComputed(inPaths) : withRecipes.outputOf(node)) as Output | undefined;
  }

  /** A computed file comes from where its recipe is, or the file to which `/x` applies a pipeline. */
  function storedOf(node: object): object {
    const inPaths = options.inPaths(node);
    const target = inPaths && pathTarget(inPaths);
    return target ? storedOf(target) : withRecipes.recipeOf(node) ?? node;
  }

  /** The rules for a recipe's own output are checked when the recipe is opened. */
  function checkInput(node: object, call: RequestContext): void {
    const check = options.inPaths(node) ? checkRules : withRecipes.checkMember;
    if (check === checkRules) options.checkExported(node, call);
    check(node, "read", call);
    check(node, "compute", call);
  }

  /** The output that `make` gives, once the code that computes is loaded. */
  function later(make: (computing: Computing) => Output): Resolvable {
    let output: Output | undefined;
    return {
      resolve: (call) => then(loaded ?? computing(), (ready) => (output ??= make(ready)).resolve(call)),
    };
  }

  const watched = reportingLooks(
    tree,
    (call, node, name) => loaded?.outputs.proofOf(call)?.addFile(node, name),
  );
  const withRecipes = withOutputs(watched, {
    isUnion,
    onLimit: options.onLimit,
    onWatch: (directory) => loaded?.events?.watch(directory),
    isEvaluating: (call) => loaded?.outputs.isEvaluating(call) ?? false,
    checkMember: (recipe, path, action, call) => checkRules(recipe, action, call, path),
    make: (recipe) => later(({ outputs }) => outputs.ofRecipe(recipe)),
  });

  const guarded = links.guard(withRecipes.server, storedOf);
  const isStored = (node: object) => withRecipes.outputOf(node) === undefined && !options.inPaths(node);

  const control: CtlFile = {
    command: async (line, call) => await (await computing()).command(line, call),
    text: () => "",
    mode: 0o600,
  };

  /** The status files of a module that is in use. */
  function filesOf(server: Server, dir: object, isUsed: (name: string) => boolean): Record<string, CtlFile> {
    const above = server.parent(dir);
    const name = server.name(dir);
    if (above === dir || server.parent(above) !== above || !isUsed(name)) return {};
    return Object.fromEntries(
      BESIDE.map((file) => [
        file,
        {
          text: async (call: RequestContext) => await (await computing()).text(name, file, call),
          goesAlong: true,
        },
      ]),
    );
  }

  return {
    server: withLengths(recipes.watch(guarded, isStored), options.statMode),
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
      // An installed module overrides a built-in one.
      (dir) => filesOf(builtIn, dir, (name) => !isInstalled(folder, name)),
      owned,
    ),
    paths: paths({
      ...owned,
      files: withRecipes.server,
      root,
      check: (pipeline) => checkPipeline(folder, pipeline),
      make: (pipeline, target, path) =>
        later(({ outputs }) => outputs.ofPipeline(pipeline, target, `/x${path}`)),
      pipe: async (pipeline, call) =>
        pipeline === JOB_NAME
          ? (await computing()).jobs.open(call)
          : (await computing()).pipes.open(pipeline, call),
      isWritable: (pipeline, target) =>
        outputOf(target) === undefined &&
        then(loaded ?? computing(), ({ views }) => views.isWritable(pipeline)),
      addCopies: async (paths, call) => (await computing()).outputs.copies.add(paths, call),
      beginPass: async (call, isRepeat) =>
        (await computing()).outputs.options.compute.builds.beginPass(call, isRepeat),
      drafts: async () => (await computing()).views,
      edit: async (location, flags, call) =>
        await (await computing()).views.open({ ...location, path: `/x${location.path}` }, flags, call),
      refused: async () => (await computing()).views.refused,
      isBeyond: (target) =>
        closed.has(withRecipes.server.name(target)) && !withRecipes.outputOf(target) &&
        isBeyond(options.pathOf(target)),
    }),
    targetOf(node) {
      const target = pathTarget(node);
      return target && withRecipes.outputOf(target) === undefined ? target : undefined;
    },
    namesOf: memberNames,
    staleBy: (path) => loaded?.outputs.dependents.staleBy(path) ?? [],
    reportTo(given) {
      mounted = given;
      loaded?.reportTo(mounted);
    },
    hidden: withRecipes.hidden,
    unseenNotes: () => loaded?.outputs.unseenNotes.list() ?? [],
    module: async (name) => await (await computing()).module(name),
    askForModules: (find) => void (findOffers = find),
    computeIn: (entered) => void (mesh = entered),
    close: async () => await (await loading)?.close(),
  };
}

function isInstalled(folder: string, name: string): boolean {
  // This runs on every walk below /x. The name is a single component, so `join` is not needed.
  return statIfThere(`${folder}/${name}/module.wasm`)?.isFile ?? false;
}

/**
 * Programs probe all kinds of names below /x, so only a name that begins with a module exists. Mistakes after
 * that are reported at open.
 */
function checkPipeline(folder: string, text: string): void {
  const [name] = /^[a-z][a-z0-9-]{0,31}/.exec(text) ?? [];
  if (name !== undefined && (builtInFolder(name) !== undefined || isInstalled(folder, name))) return;
  throw new NineError(
    "ENOENT",
    `${JSON.stringify(text)} does not begin with the name of a translator: "lux9 translator ls" lists them`,
  );
}
