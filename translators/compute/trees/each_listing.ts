import { NineError } from "../../../9p/mod.ts";
import { folderOf } from "../search/input_locations.ts";
import { type Claims, claimsIn, type EachInputs, type InputPlace } from "./each_inputs.ts";

/** In one list. The client asks for the directories of a larger subtree one by one. */
const FILES_MAX = 200_000;

/** An output. It refers to no request, so a later one can use it. */
export interface ListedFile {
  /** Its path below the directory that was listed. */
  readonly name: string;
  /** Undefined for a collision. */
  readonly input: InputPlace | undefined;
}

/** Lists outputs, and records what they depend on, so that a change is also reported for those that nobody has read. */
export class EachListing {
  private constructor(readonly inputs: EachInputs, readonly common: readonly string[]) {}

  static async of(inputs: EachInputs): Promise<EachListing> {
    // A missing further input fails the outputs, and not their listing.
    await Promise.allSettled([inputs.file.findFurther(inputs.recipe, inputs.search)]);
    return new EachListing(inputs, [...inputs.depends]);
  }

  async directory(path: readonly string[]): Promise<Map<string, Claims>> {
    const { file, depends } = this.inputs;
    const listed = await this.inputs.list(path);
    const own = depends.splice(this.common.length);
    file.outputs.dependents.set([file.outputPath, ...path].join("/"), [...this.common, ...own]);
    await this.#record([file.outputPath, ...path].join("/"), listed);
    return listed;
  }

  /** The files at any depth below a directory, in the order of a walk through the listings. */
  async subtree(top: readonly string[]): Promise<ListedFile[]> {
    const { outputPath } = this.inputs.file;
    const files: ListedFile[] = [];
    const add = async (dir: readonly string[], listed: Map<string, Claims>): Promise<void> => {
      for (const [name, claims] of listed) {
        await this.inputs.search.yieldIfDue();
        const path = [...dir, name];
        if (claims.files.size > 0) {
          files.push({ name: path.slice(top.length).join("/"), input: this.inputs.placeOf(claims) });
        } else if (claims.hasFolder) await add(path, await this.directory(path));
        else {
          // Only `as` makes this directory, so its inputs have been found already.
          const inner = await claimsIn(path, claims.below ?? [], this.inputs.search);
          await this.#record([outputPath, ...path].join("/"), inner);
          await add(path, inner);
        }
        if (files.length > FILES_MAX) {
          throw new NineError(
            "E2BIG",
            `${outputPath} has more than ${FILES_MAX} files: list its directories`,
          );
        }
      }
    };
    await add(top, await this.directory(top));
    return files;
  }

  async #record(dir: string, listed: Map<string, Claims>): Promise<void> {
    const { file: { outputs: { dependents } }, search } = this.inputs;
    for (const [output, { files }] of listed) {
      if (files.size === 0 || dependents.has(`${dir}/${output}`)) continue;
      const own = files.values().map(({ folder, name }) => folderOf(search.server, folder.node) + name);
      dependents.set(`${dir}/${output}`, [...this.common, ...own]);
      await search.yieldIfDue();
    }
  }
}
