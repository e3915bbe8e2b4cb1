import { NineError, Qt } from "../../../9p/mod.ts";
import { ignoreErrno, isWithin } from "../../../os/mod.ts";
import { Naming, noMatchText } from "../../recipe/mod.ts";
import { LinkedFolders } from "../search/linked_folders.ts";
import type { Request } from "../output.ts";
import { findLocations, type NamedLocation, nameIn, type Search } from "../search/input_locations.ts";
import type { ReadRecipe, RecipeFile } from "../recipe_file.ts";
import { EachPattern } from "./each_pattern.ts";
import { InputFolder } from "./input_folder.ts";
import type { IndexedInput, InputIndex } from "./input_index.ts";

/** Between two chances for other requests. */
const INPUTS_AT_ONCE = 500;

/** An input, and the path of its output. */
interface Match {
  readonly folder: InputFolder;
  readonly name: string;
  readonly output: readonly string[];
}

/** The inputs that claim one name among the outputs. More than one input, or an input and a directory, are a collision. */
export interface Claims {
  /** By their spelled paths, so that a file counts once if several globs match it. */
  readonly files: Map<string, Match>;
  /** The spelled path of an input or folder that makes the name a directory. */
  directory?: string;
  /** The inputs whose outputs are below the name. Those in a folder that the name mirrors are not among them. */
  below?: Match[];
  /** Whether the name mirrors a folder with inputs, or leads to one. */
  hasFolder?: boolean;
}

/** Where an input was found: `folder` leads to it from the base of the glob with the index `base`. */
export interface InputPlace {
  readonly base: number;
  readonly folder: readonly string[];
  readonly name: string;
}

/**
 * Maps the outputs of a recipe with `each` back to its inputs, for one request, as the user who asks. Where an output's
 * path tells its input's, that name is looked up. Otherwise an index of the folders has the answer.
 */
export class EachInputs {
  readonly #naming: Naming;
  readonly #folders = new Map<string, Promise<InputFolder | undefined>>();

  private constructor(
    readonly file: RecipeFile,
    readonly recipe: ReadRecipe,
    readonly search: Search,
    /** The paths whose changes concern the outputs that were looked up. */
    readonly depends: string[],
    /** The base folder of each glob. */
    readonly bases: readonly InputFolder[],
  ) {
    this.#naming = new Naming(recipe.as);
  }

  static async of(file: RecipeFile, request: Request, known?: ReadRecipe): Promise<EachInputs> {
    const recipe = known ?? await file.read(request.call, request);
    if (recipe.each === undefined) throw new NineError("ENOENT", `${recipe.path} no longer has the key each`);
    const { search, depends } = file.searchFor(recipe, request);
    const bases: InputFolder[] = [];
    for (const glob of [recipe.each].flat()) {
      const pattern = new EachPattern(file.inputPath(recipe.path, glob));
      const [{ node, name, path }] = await findLocations(search, file.folder, pattern.base);
      if (!(search.server.qid(node).type & Qt.DIR)) {
        throw new NineError("ENOTDIR", `${path} is not a directory, so ${noMatchText(glob)}`);
      }
      bases.push(new InputFolder(search, pattern, node, name));
    }
    return new EachInputs(file, recipe, search, depends, bases);
  }

  /** A collision is a file, and opening it gives the reason. The other outputs stay readable. */
  async typeOf(path: readonly string[]): Promise<"file" | "directory"> {
    const { files, directory } = await this.#claimsOn(path);
    if (files.size > 0) return "file";
    if (directory !== undefined || this.#isAbovePrefix(path)) return "directory";
    if ((await this.mirroredBy(path)).length > 0) return "directory";
    throw this.#noInput(path);
  }

  /** The input of the output at a path. EINVAL if there are several. */
  async inputOf(path: readonly string[]): Promise<NamedLocation> {
    const claims = await this.#claimsOn(path);
    if (this.recipe.as !== undefined || this.bases.length > 1) {
      for (const folder of await this.mirroredBy(path)) {
        if (await folder.mayHaveInputs()) claims.directory = folder.spelled;
      }
    }
    const [first, second = claims.directory] = claims.files.keys();
    if (first !== undefined && second !== undefined) {
      throw new NineError(
        "EINVAL",
        `${this.recipe.path} gives both ${first} and ${second} the name ${
          path.join("/")
        }: rename or exclude one, or change as`,
      );
    }
    const match = claims.files.get(first);
    const location = await match?.folder.file(match.name);
    if (!location) throw this.#noInput(path);
    return location;
  }

  /** The names in a directory of outputs. */
  async list(path: readonly string[]): Promise<Map<string, Claims>> {
    const listed = new Map<string, Claims>();
    const add = (matches: readonly Match[]) => claimsIn(path, matches, this.search, listed);
    const addFolder = (name: string, { spelled }: InputFolder) =>
      listed.set(name, { files: new Map(), ...listed.get(name), directory: spelled, hasFolder: true });
    for (const base of this.#isAbovePrefix(path) ? this.bases : []) {
      if (await base.mayHaveInputs()) addFolder(this.#naming.prefix[path.length], base);
    }
    for (const top of this.#naming.keepsFolders ? await this.mirroredBy(path) : this.bases) {
      const index = await this.#indexOf(top);
      for (const looked of index.looked) this.search.onLook(looked);
      await add(await this.#present(top, [...index.misnamed, ...index.placeOf(path).below]));
      for (const name of this.#naming.keepsFolders ? index.subfolders : []) {
        const folder = await top.descend([name]);
        if (await folder?.mayHaveInputs()) addFolder(name, folder!);
      }
    }
    for (const top of this.#naming.keepsFolders ? await this.#foldersFor(path) : []) {
      await add(
        await this.#byName(top, path) ??
          await this.#present(top, (await this.#indexOf(top)).placeOf(path).below),
      );
    }
    return listed;
  }

  /** Of the only input that claims a name. Undefined for a collision. */
  placeOf({ files, directory }: Claims): InputPlace | undefined {
    if (files.size !== 1 || directory !== undefined) return undefined;
    const [{ folder, name }] = files.values();
    const base = this.bases.findIndex(({ pattern }) => pattern === folder.pattern);
    return { base, folder: folder.names, name };
  }

  /** The folder of an input that was listed, perhaps by an earlier request. Undefined if it is gone. */
  folderAt({ base, folder }: InputPlace): Promise<InputFolder | undefined> {
    const key = [base, ...folder].join("/");
    return this.#folders.getOrInsertComputed(key, () => this.bases[base].descend(folder));
  }

  /** A warning for each glob that matches nothing, and for links and dot files that are left out. */
  async notes(): Promise<string[]> {
    const notes: string[] = [];
    const linkedFolders = new LinkedFolders();
    for (const base of this.bases) {
      if (!await base.mayHaveInputs()) notes.push(`${this.recipe.path}: ${noMatchText(base.pattern.glob)}`);
      notes.push(...await ignoreErrno(["EACCES"], base.brokenLinks(linkedFolders)) ?? []);
      await base.tryExclusion();
    }
    const hasOwnGlob = (path: string) => this.bases.some(({ spelled }) => isWithin(spelled, path));
    notes.push(...this.search.dotFiles!.notes(this.recipe.path, hasOwnGlob));
    // Each output reports the errors and warnings of its further inputs.
    const further = { ...this.search, dotFiles: undefined, onLeftOut: undefined, linkedFolders };
    await this.file.findFurther(this.recipe, further).catch(() => further.call.signal.throwIfAborted());
    notes.push(...linkedFolders.notes(this.recipe.path, hasOwnGlob));
    return [...notes, ...this.search.exclusion?.notes(this.recipe.path) ?? []];
  }

  /** The folders of inputs whose outputs are in the directory at a path. None unless `as` keeps folders. */
  async mirroredBy(path: readonly string[]): Promise<InputFolder[]> {
    const folders: InputFolder[] = [];
    const { keepsFolders, prefix } = this.#naming;
    for (const base of keepsFolders && startsWith(path, prefix) ? this.bases : []) {
      const folder = await base.descend(path.slice(prefix.length));
      if (folder) folders.push(folder);
    }
    return folders;
  }

  /** Whether a path leads towards the fixed names with which `as` begins. */
  #isAbovePrefix(path: readonly string[]): boolean {
    return path.length < this.#naming.prefix.length && startsWith(this.#naming.prefix, path);
  }

  /** The claims of all inputs, except for those in the folders that the path mirrors. */
  async #claimsOn(path: readonly string[]): Promise<Claims> {
    const claims: Claims = { files: new Map() };
    for (const top of await this.#foldersFor(path)) {
      const matches = await this.#byName(top, path) ?? await this.#byIndex(top, path);
      for (const match of matches) addClaim(claims, match, path.length);
    }
    return claims;
  }

  /** The folders to search for inputs whose outputs are at or below a path, except for those that it mirrors. */
  async #foldersFor(path: readonly string[]): Promise<readonly InputFolder[]> {
    const { keepsFolders, depth } = this.#naming;
    if (!keepsFolders) return this.bases;
    const folders: InputFolder[] = [];
    for (let kept = Math.max(0, path.length - depth); kept < path.length; kept++) {
      folders.push(...await this.mirroredBy(path.slice(0, kept)));
    }
    return folders;
  }

  /** The inputs in a folder whose outputs are at or below a path. Undefined unless the path tells their names. */
  async #byName(folder: InputFolder, path: readonly string[]): Promise<Match[] | undefined> {
    const { keepsFolders, prefix } = this.#naming;
    if (!keepsFolders && folder.pattern.isDeep) return undefined;
    const tail = path.slice(prefix.length + folder.names.length);
    const names = this.#naming.candidatesFor(tail, folder.pattern.extension);
    if (!names) return undefined;
    const matches: Match[] = [];
    for (const name of names) {
      if (!await folder.file(name)) continue;
      const output = this.#naming.outputOf([...folder.names, name]);
      if (startsWith(output, path)) matches.push({ folder, name, output });
    }
    return matches;
  }

  /** The inputs whose outputs are at a path, and one whose output is below it. */
  async #byIndex(top: InputFolder, path: readonly string[]): Promise<Match[]> {
    const { at, below } = (await this.#indexOf(top)).placeOf(path);
    return [...await this.#present(top, at), ...await this.#present(top, below, 1)];
  }

  #indexOf(top: InputFolder): Promise<InputIndex> {
    return this.file.outputs.inputIndexes.of(top, this.recipe, this.#naming);
  }

  /** Up to `max` inputs of the index of `top` that exist for this request. Throws for one whose output has no valid path. */
  async #present(top: InputFolder, inputs: readonly IndexedInput[], max = Infinity): Promise<Match[]> {
    const matches: Match[] = [];
    let listed: IndexedInput["folder"] | undefined;
    let folder: InputFolder | undefined;
    for (const [i, { folder: its, name, output, isCertain }] of inputs.entries()) {
      if (matches.length === max) break;
      // Most inputs need no call.
      if (its !== listed || !isCertain || i % INPUTS_AT_ONCE === 0) await this.search.yieldIfDue();
      if (its !== listed) folder = await top.descend((listed = its).names);
      if (!folder || !isCertain && !await ignoreErrno(["ELOOP"], folder.file(name))) continue;
      if (output instanceof Error) throw output;
      matches.push({ folder, name, output });
    }
    return matches;
  }

  #noInput(path: readonly string[]): NineError {
    return new NineError("ENOENT", `${this.recipe.path} has no input for ${path.join("/")}`);
  }
}

/** Adds the claims of these inputs on the names in a directory of outputs. */
export async function claimsIn(
  path: readonly string[],
  matches: readonly Match[],
  search: Search,
  listed = new Map<string, Claims>(),
): Promise<Map<string, Claims>> {
  for (const [i, match] of matches.entries()) {
    if (i % INPUTS_AT_ONCE === 0) await search.yieldIfDue();
    if (match.output.length <= path.length) continue;
    const claims = listed.getOrInsertComputed(match.output[path.length], () => ({ files: new Map() }));
    addClaim(claims, match, path.length + 1);
  }
  return listed;
}

function startsWith(path: readonly string[], start: readonly string[]): boolean {
  return start.every((name, i) => name === path[i]);
}

/** `depth` is the length of the claimed path. */
function addClaim(claims: Claims, match: Match, depth: number): void {
  const spelled = nameIn(match.folder.spelled, match.name);
  if (match.output.length === depth) claims.files.set(spelled, match);
  else {
    claims.directory = spelled;
    (claims.below ??= []).push(match);
  }
}
