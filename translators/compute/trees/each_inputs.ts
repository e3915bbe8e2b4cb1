import { NineError, Qt } from "../../../9p/mod.ts";
import { ignoreErrno, isWithin } from "../../../os/mod.ts";
import { Naming, noMatchText } from "../../recipe/mod.ts";
import { LinkedFolders } from "../linked_folders.ts";
import type { Request } from "../output.ts";
import { findLocations, type NamedLocation, nameIn, type Search } from "../input_locations.ts";
import type { ReadRecipe, RecipeFile } from "../recipe_file.ts";
import { EachPattern } from "./each_pattern.ts";
import { InputFolder } from "./input_folder.ts";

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
}

/**
 * Maps the outputs of a recipe with `each` back to its inputs, for one request. Nothing is remembered: names are looked
 * up as the user who asks. Where an output's path tells its input's, that costs the same in a folder of any size.
 */
export class EachInputs {
  readonly #naming: Naming;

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
    if (directory !== undefined || (await this.mirroredBy(path)).length > 0) return "directory";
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
    const claimsOn = (name: string) => listed.getOrInsertComputed(name, () => ({ files: new Map() }));
    const add = (match: Match) => addClaim(claimsOn(match.output[path.length]), match, path.length + 1);
    for (const folder of await this.mirroredBy(path)) {
      for await (const entry of folder.entries()) {
        if (typeof entry === "string") add(this.#matchOf(folder, entry));
        else if (await entry.mayHaveInputs()) claimsOn(entry.names.at(-1)!).directory = entry.spelled;
      }
    }
    for (const match of await this.#matchesAt(path)) if (match.output.length > path.length) add(match);
    return listed;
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
    for (const base of this.#naming.keepsFolders ? this.bases : []) {
      const folder = await base.descend(path);
      if (folder) folders.push(folder);
    }
    return folders;
  }

  async #claimsOn(path: readonly string[]): Promise<Claims> {
    const claims: Claims = { files: new Map() };
    for (const match of await this.#matchesAt(path)) addClaim(claims, match, path.length);
    return claims;
  }

  /** The inputs whose outputs are at or below a path, except for those in the folders that it mirrors. */
  async #matchesAt(path: readonly string[]): Promise<Match[]> {
    const matches: Match[] = [];
    if (this.#naming.keepsFolders) {
      for (let kept = Math.max(0, path.length - this.#naming.depth); kept < path.length; kept++) {
        for (const folder of await this.mirroredBy(path.slice(0, kept))) {
          await this.#addMatches(matches, folder, path, kept);
        }
      }
    } else {
      for (const base of this.bases) {
        for await (const folder of base.withAllBelow()) await this.#addMatches(matches, folder, path, 0);
      }
    }
    return matches;
  }

  /** The first `kept` names of the path are those of the folder. */
  async #addMatches(
    matches: Match[],
    folder: InputFolder,
    path: readonly string[],
    kept: number,
  ): Promise<void> {
    const tail = path.slice(kept);
    const candidates = this.#naming.candidatesFor(tail, folder.pattern.extension);
    for await (const name of candidates ?? folder.entries((name) => this.#naming.mayGive(name, tail))) {
      if (typeof name !== "string" || candidates && !await folder.file(name)) continue;
      const match = this.#matchOf(folder, name);
      if (path.every((part, i) => part === match.output[i])) matches.push(match);
    }
  }

  #matchOf(folder: InputFolder, name: string): Match {
    return { folder, name, output: this.#naming.outputOf([...folder.names, name]) };
  }

  #noInput(path: readonly string[]): NineError {
    return new NineError("ENOENT", `${this.recipe.path} has no input for ${path.join("/")}`);
  }
}

/** `depth` is the length of the claimed path. */
function addClaim(claims: Claims, match: Match, depth: number): void {
  const spelled = nameIn(match.folder.spelled, match.name);
  if (match.output.length === depth) claims.files.set(spelled, match);
  else claims.directory = spelled;
}
