import { type FileServer, type MaybePromise, type RequestContext, then } from "../../../9p/mod.ts";
import { attempt } from "../../../lib/async/maybe_promise.ts";
import { ALL_READERS, readersOfMode } from "./readers.ts";

interface Tree {
  readonly files: FileServer<object, unknown>;
  outputOf(node: object): unknown;
}

/**
 * The read bits that the directories above a recipe's inputs leave to its outputs, for one request. Files are often private
 * only by the mode of their folder. A directory that is above the recipe too does not count: it guards the output as it
 * guards the input, and a site in a private home must still be fit to publish.
 */
export class FolderReaders {
  /** By the directory's qid.path, so that each is examined once. */
  readonly #known = new Map<unknown, MaybePromise<number>>();

  /** `recipeFolder` is the directory that holds the recipe. */
  of(
    tree: Tree,
    recipeFolder: object,
    inputs: readonly object[],
    call: RequestContext,
  ): MaybePromise<number> {
    const { files } = tree;
    const passed = new Set<unknown>();
    function* newFrom(start: object): Generator<object> {
      // The root is its own parent.
      for (let dir = start; !passed.has(files.qid(dir).path); dir = files.parent(dir)) {
        passed.add(files.qid(dir).path);
        yield dir;
      }
    }
    Array.from(newFrom(recipeFolder));
    let readers: MaybePromise<number> = ALL_READERS;
    for (const dir of inputs.flatMap((input) => [...newFrom(files.parent(input))])) {
      // The files of a computed directory bring their readers along.
      if (tree.outputOf(dir)) continue;
      readers = then<number, number>(
        readers,
        (before) => then(this.#ofOne(tree, dir, call), (own) => before & own),
      );
    }
    return readers;
  }

  /** Those who may enter the directory. One that cannot be examined counts as private. */
  #ofOne({ files }: Tree, dir: object, call: RequestContext): MaybePromise<number> {
    return this.#known.getOrInsertComputed(files.qid(dir).path, () =>
      attempt(
        () => files.getattr(dir, undefined, call),
        ({ mode }) => readersOfMode(mode << 2),
        () => readersOfMode(0),
      ));
  }
}
