import { posix } from "node:path";
import { Errno, errnoOf, type MaybePromise, NineError, type RequestContext, then } from "../../9p/mod.ts";
import { always, recover } from "../../lib/async/maybe_promise.ts";
import { ignoreErrno } from "../../os/mod.ts";
import type { Stage } from "../pipeline/mod.ts";
import { Exclusion, type Recipe, RECIPE_BYTES_MAX } from "../recipe/mod.ts";
import { identityOf } from "./inputs/stored_input.ts";
import type { Request } from "./output.ts";
import type { Outputs } from "./outputs.ts";
import { pathOf, type Search } from "./search/input_locations.ts";
import { readsEverything } from "./cached_stat.ts";
import { type FurtherLocation, furtherLocations } from "./search/further_locations.ts";
import { USING_FILES_MAX } from "../manifest/manifest.ts";
import { addModules, addRecipe } from "./proofs/recipe_facts.ts";
import { DotFiles } from "./search/dot_files.ts";

/** How many folders and missing names are recorded as a recipe's dependencies, besides its inputs. */
const LOOKED_MAX = 10_000;
/** How long a walk waits for a recipe that another node has to send, ms. */
const WALK_MS_MAX = 500;

/** `digest` is the SHA-256 of its text. */
export type ParsedRecipe = Recipe & { readonly digest: string };
export type ReadRecipe = ParsedRecipe & { readonly mtimeSec: number; readonly path: string };

/** The recipe at a node of the tree, as its outputs use it. */
export class RecipeFile {
  constructor(readonly outputs: Outputs, readonly node: object) {}

  get id(): unknown {
    return this.outputs.options.files.qid(this.node).path;
  }

  get folder(): object {
    return this.outputs.options.files.parent(this.node);
  }

  get outputPath(): string {
    const { options } = this.outputs;
    const path = pathOf(options.files, this.node);
    const slash = path.lastIndexOf("/") + 1;
    return path.slice(0, slash) + (options.outputName(path.slice(slash)) ?? path.slice(slash));
  }

  /** For a walk. Undefined if it cannot be read: its output is then a file, and opening that gives the reason. */
  peek(call: RequestContext): MaybePromise<Recipe | undefined> {
    const proof = this.outputs.proofOf(call);
    if (!proof) return this.#peek(call);
    return then(this.#peek(call), (recipe) => {
      // The modules decide whether the output is a directory.
      if (recipe) addModules(proof, this.outputs.options.compute.library, recipe.stages);
      else proof.end();
      return recipe;
    });
  }

  #peek(call: RequestContext): MaybePromise<Recipe | undefined> {
    return then(this.outputs.options.files.getattr(this.node, undefined, call), (attr) => {
      const known = this.outputs.parsedAs(identityOf(attr));
      if (known) return known;
      const { user, session, tag } = call;
      const signal = AbortSignal.any([call.signal, AbortSignal.timeout(WALK_MS_MAX)]);
      return this.read({ user, session, tag, signal }).catch(() => undefined);
    });
  }

  stages(call: RequestContext): MaybePromise<readonly Stage[]> {
    return then(this.peek(call), (recipe) => recipe?.stages ?? []);
  }

  /** Like `read`, from a stat alone. Undefined if it is new, or if only an open shows whether the user may read it. */
  known(call: RequestContext): MaybePromise<ReadRecipe | undefined> {
    if (!readsEverything(call)) return undefined;
    const { files } = this.outputs.options;
    return then(files.getattr(this.node, undefined, call), (attr) => {
      const recipe = this.outputs.parsedAs(identityOf(attr));
      return recipe && { ...recipe, mtimeSec: attr.mtimeSec, path: pathOf(files, this.node) };
    });
  }

  /** Opens it as the user who asks. */
  async read(call: RequestContext, request?: Request): Promise<ReadRecipe> {
    const path = pathOf(this.outputs.options.files, this.node);
    const bytesMax = RECIPE_BYTES_MAX;
    const options = { node: this.node, path, call, start: true, pins: { bytesLeft: bytesMax }, bytesMax };
    const stored = (await this.outputs.openStored(options))!;
    request?.asking.shared.stored.push(stored);
    const recipe = await always(() => this.outputs.parse(stored), () => stored.close());
    return { ...recipe, mtimeSec: stored.mtimeSec, path };
  }

  /** Where to look for a path or glob of the recipe. */
  inputPath(recipePath: string, written: string): string {
    return written.startsWith("/")
      ? this.outputs.options.inputPath?.(recipePath, written) ?? written
      : written;
  }

  /** Throws if this recipe may not read that file or folder. */
  checkReach(digest: string, input: object): void {
    const { files, checkReach } = this.outputs.options;
    checkReach?.(
      this.node,
      digest,
      input,
      () => ({ recipe: pathOf(files, this.node), input: pathOf(files, input) }),
    );
  }

  /** The read bits that the directories above these inputs leave to an output. */
  readersAbove(
    inputs: readonly object[],
    { asking: { shared }, call }: Pick<Request, "asking" | "call">,
  ): MaybePromise<number> {
    return then(shared.folderReaders.of(this.outputs.options, this.folder, inputs, call), (readers) => {
      shared.readers &= readers;
      return readers;
    });
  }

  /** A search for inputs, which adds the paths that it looks at to `depends`. */
  searchFor(
    { path, stages, exclude, digest }: ReadRecipe,
    { call, asking, inputs }: Request,
  ): { search: Search; depends: string[] } {
    const { files, root, isBeyond, outputOf, targetOf, compute } = this.outputs.options;
    if (asking.shared.proof) {
      const checkReach = () => this.checkReach(digest, root());
      addRecipe(asking.shared.proof, compute.library, { id: this.id, stages, checkReach });
    }
    const depends = ownDependencies(path, stages);
    const exclusion = exclude && new Exclusion(exclude.map((glob) => this.inputPath(path, glob)));
    const search: Search = {
      server: files,
      root: root(),
      isBeyond,
      checkInput: (node) => this.checkReach(digest, node),
      isComputed: (node) => outputOf(node) !== undefined,
      sourceOf: (node) => targetOf?.(node) ?? node,
      exclusion,
      dotFiles: new DotFiles(exclusion),
      copies: this.outputs.copies.of(call),
      call,
      yieldIfDue: () => asking.yieldIfDue(call.signal),
      onLook: (path) => void (depends.length < LOOKED_MAX && depends.push(path)),
      onLeftOut: (note) => void inputs.notes.push(note),
    };
    return { search, depends };
  }

  /** The files of the recipe's `using`: those of folders and patterns, and then the single ones. */
  async findFurther({ path, using = {} }: ReadRecipe, search: Search): Promise<FurtherLocation[]> {
    const inFolders: FurtherLocation[] = [];
    const singles: FurtherLocation[] = [];
    const listed = new Set<string>();
    const onLook = (looked: string) => {
      if (!listed.has(looked)) search.onLook(looked);
      listed.add(looked);
    };
    // A layout often lies among the inputs, and is excluded from those.
    const unfiltered = { ...search, exclusion: undefined, onLook };
    for (const [key, written] of Object.entries(using)) {
      for (
        const location of await furtherLocations(unfiltered, this.folder, key, this.inputPath(path, written))
      ) {
        const output = this.outputs.options.outputOf(location.node);
        if (location.label === key) singles.push(location);
        // A folder may hold the recipe's own output.
        else if (output?.id !== this.id) inFolders.push(location);
        // A folder that was listed stands for all names in it.
        const origin = output?.origin ?? location.path;
        if (!listed.has(origin.slice(0, origin.lastIndexOf("/") + 1))) onLook(origin);
      }
      if (inFolders.length + singles.length > USING_FILES_MAX) {
        throw new NineError(
          "E2BIG",
          `${path}: with ${written}, using has more than ${USING_FILES_MAX} files. Name a smaller folder, or a pattern`,
        );
      }
    }
    return [...inFolders, ...singles];
  }

  /** If `act` fails for a missing module, the error names the nodes that have it. Likewise for an input that is not exported. */
  withModuleHint<T>({ start, call }: Request, act: () => MaybePromise<T>): MaybePromise<T> {
    return recover(act, async (thrown) => {
      const { whoHas, compute: { library } } = this.outputs.options;
      if (errnoOf(thrown) !== Errno.ENOENT || !start || !whoHas) throw thrown;
      for (const { name } of await this.stages(call)) {
        const find = async () => await library.get(name);
        if (!await ignoreErrno(["ENOENT"], find())) throw await whoHas(this.outputPath, name) ?? thrown;
      }
      throw await this.#hiddenInput(call) ?? thrown;
    });
  }

  async #hiddenInput(call: RequestContext): Promise<NineError | undefined> {
    const { files, root, whoHides } = this.outputs.options;
    const path = pathOf(files, this.node);
    const { from = [], using = {} } = await this.peek(call) ?? {};
    for (const written of [...from, ...Object.values(using)]) {
      const input = posix.resolve(path, "..", this.inputPath(path, written));
      // The folder above the file, or above the first pattern.
      const folder = posix.dirname(input.replace(/[*?[{].*/s, "*"));
      const refusal = whoHides?.(path, folder);
      if (!refusal) continue;
      let dir: object | undefined = root();
      for (const name of folder.split("/").filter(Boolean)) {
        dir &&= await ignoreErrno(["ENOENT"], Promise.try(() => files.walk(dir!, name, call)));
      }
      if (!dir) return refusal;
    }
  }
}

/** The paths that a recipe's outputs depend on, besides their inputs. */
export function ownDependencies(path: string, stages: readonly Stage[]): string[] {
  return [path, ...stages.map(({ name }) => `/translators/${name}/`)];
}
