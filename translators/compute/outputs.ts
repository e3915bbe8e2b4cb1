import { createHash } from "node:crypto";
import {
  Errno,
  errnoOf,
  type FileServer,
  type MaybePromise,
  NineError,
  reasonOf,
  type RequestContext,
  then,
} from "../../9p/mod.ts";
import { parsePipeline, type Stage } from "../pipeline/mod.ts";
import { parseRecipe } from "../recipe/mod.ts";
import type { Compute } from "./compute.ts";
import { Attempts } from "./runs/attempts.ts";
import type { Evaluation } from "./evaluation.ts";
import { Dependents } from "./dependents.ts";
import { type Input, textInput } from "./inputs/input.ts";
import { HashJobs } from "./inputs/hash_jobs.ts";
import type { Output, Request } from "./output.ts";
import { WaitBudget } from "./waits/wait_budget.ts";
import { SharedTimeout } from "./waits/shared_timeout.ts";
import { InputOutput, PathOutput } from "./pipeline_output.ts";
import { RecipeOutput } from "./recipe_output.ts";
import { HashCache } from "./inputs/hash_cache.ts";
import type { Peers } from "./peers.ts";
import { type ParsedRecipe, RecipeFile } from "./recipe_file.ts";
import { openStored, type StoredOptions } from "./inputs/stored_input.ts";
import { Trees } from "./trees/trees.ts";
import { InputIndexes } from "./trees/input_indexes.ts";
import { UnseenNotes } from "./unseen_notes.ts";
import { ChangeTimes } from "./change_times.ts";
import { Asking } from "./asking.ts";
import type { Proof, TreeWatch } from "./proofs/proof.ts";
import { Proofs } from "./proofs/proofs.ts";
import { PublishedCopies } from "./published_copies.ts";

/** Parsed recipes are remembered up to this much text, where each counts a kilobyte more. */
const PARSED_BYTES_MAX = 32 * 1024 * 1024;
/** Limit for the error text of an invalid recipe, every line of which may be wrong. */
const REASON_LENGTH_MAX = 2000;

export interface OutputsOptions {
  readonly compute: Compute;
  /** The whole tree, computed files included. */
  readonly files: FileServer<object, unknown>;
  /** Its root, where absolute paths start. */
  readonly root: () => object;
  /** Whether recipes do not reach a path. */
  readonly isBeyond: (path: string) => boolean;
  readonly peers?: Peers;
  /** Whether a user's translator time is used up. */
  readonly isOverQuota?: (user: string) => boolean;
  /** The computed file that a node of the tree is, if it is one. */
  readonly outputOf: (node: object) => Output | undefined;
  /** The file or folder that a node stands for, if it is below `/x`. */
  readonly targetOf?: (node: object) => object | undefined;
  /** Whether mounts give a directory names of which its attributes do not tell. */
  readonly hasMounts?: (dir: object) => boolean;
  /** Throws EACCES where the caller may not use a computed file as an input. `files` never sees it opened. */
  readonly checkInput?: (node: object, call: RequestContext) => void;
  /** The name of what a recipe of that name makes. */
  readonly outputName: (recipe: string) => string | undefined;
  /** Maps an absolute path in a recipe: a recipe in a snapshot reads its inputs from that snapshot, and one on another node from that node. */
  readonly inputPath?: (recipe: string, path: string) => string;
  /** Throws EPERM where the recipe, whose text has that SHA-256, may not have that input, whoever asks. */
  readonly checkReach?: (
    recipe: object,
    digest: string,
    input: object,
    paths: () => { recipe: string; input: string },
  ) => void;
  /** The error for a recipe's output whose module is missing here, if other nodes have that. */
  readonly whoHas?: (output: string, module: string) => Promise<NineError | undefined>;
  /** The error for a recipe whose input lies in a folder that is missing here, if another node may have hidden that. */
  readonly whoHides?: (recipe: string, folder: string) => NineError | undefined;
  /** Without it, every request examines all its inputs. */
  readonly watch?: () => TreeWatch;
  /** Opened for one computed file; 50,000. */
  readonly inputsMax?: number;
  /** Where the modification times of outputs are saved. */
  readonly timesFile?: string;
}

/** Makes computed files of recipes and of compute paths, and holds what they share. */
export class Outputs {
  readonly known: HashCache;
  readonly dependents = new Dependents();
  readonly unseenNotes = new UnseenNotes();
  /** Each client's last opened output. Only that has the notes of a result that is not cached. */
  readonly lastOpened = new WeakMap<RequestContext["user"], Evaluation>();
  readonly copies = new PublishedCopies();
  readonly jobs = new HashJobs();
  /** Waits for up to 100 ms at once and half a second in a row, and a tenth of the time in the long run. */
  readonly waitBudget = new WaitBudget(500, 100, 0.1);
  readonly attempts = new Attempts();
  /** How long an open waits for the size, so that a quickly computed file behaves like an ordinary one. */
  readonly opening = new SharedTimeout(50);
  /** Recipes by the hash of their text. An error names the path, so its key includes the path too. */
  readonly #parsed = new Map<string, { recipe: ParsedRecipe | NineError; bytes: number }>();
  #parsedBytes = 0;
  readonly trees: Trees;
  readonly times: ChangeTimes;
  readonly inputIndexes: InputIndexes;
  readonly proofs: Proofs;

  constructor(readonly options: OutputsOptions) {
    this.known = new HashCache(options.compute.cache);
    this.trees = new Trees(options.compute.library);
    this.proofs = new Proofs(options.watch);
    this.inputIndexes = new InputIndexes(options, this.proofs);
    this.times = new ChangeTimes(options.timesFile);
  }

  /** Whether a call is part of an evaluation, such as a recipe's search for its inputs. */
  isEvaluating(call: RequestContext): boolean {
    return Asking.of(call) !== undefined;
  }

  /** The proof that the request behind a call is recording. */
  proofOf(call: RequestContext): Proof | undefined {
    return this.proofs.isEmpty ? undefined : Asking.of(call)?.asking.shared.proof;
  }

  /** The output of the recipe at a node. */
  ofRecipe(recipe: object): Output {
    return new RecipeOutput(new RecipeFile(this, recipe));
  }

  /** The output of a pipeline for the file at a node. `path` is the path that the user gave. */
  ofPipeline(text: string, target: () => object, path: string): Output {
    let stages: Stage[] | undefined;
    return new PathOutput(this, () => stages ??= this.pipeline(text), target, path);
  }

  /** The output of a pipeline for an input that is not in the tree. Each evaluation calls `open`. */
  ofInput(stages: readonly Stage[], open: () => Input, path: string): Output {
    return new InputOutput(this, () => stages, open, path);
  }

  /** The stages of a path's element; ENOENT where it is no pipeline, so that it is no name. */
  pipeline(text: string): Stage[] {
    try {
      return parsePipeline(text);
    } catch (thrown) {
      throw new NineError("ENOENT", (thrown as Error).message);
    }
  }

  /**
   * Opens one more input; false where it is not there without a run, and none is to be started. With `companions` it is
   * opened for a tree translator, and the files with those suffixes follow it.
   */
  add(request: Request, node: object, path: string, companions?: readonly string[]): MaybePromise<boolean> {
    const added = this.#addOne(request, node, path, companions !== undefined);
    if (!companions?.length) return added;
    return then(added, (isThere) => isThere && this.#addCompanions(request, node, path, companions));
  }

  #addOne(request: Request, node: object, path: string, seeks: boolean): MaybePromise<boolean> {
    const { inputs, call, asking, start } = request;
    asking.count();
    const computed = this.options.outputOf(node);
    if (computed) {
      this.options.checkInput?.(node, call);
      if (computed.type === "file") return computed.addTo(request, path);
      throw new NineError("EISDIR", `${path} is a directory: name files, or a glob as ${path}/*`);
    }
    return then(
      this.openStored({
        node,
        path,
        call,
        start,
        seeks,
        pins: asking.shared.pins,
        peers: this.options.peers,
      }),
      (input) => {
        if (!input) return false;
        inputs.list.push(input);
        asking.shared.stored.push(input);
        if (asking.shared.isForListing && input.origin?.isEvicted?.()) {
          throw new NineError("ENODATA", `${path} is not fetched for a listing`);
        }
        return true;
      },
    );
  }

  async #addCompanions(
    request: Request,
    node: object,
    path: string,
    suffixes: readonly string[],
  ): Promise<boolean> {
    const { files } = this.options;
    for (const suffix of suffixes) {
      try {
        const companion = await files.walk(files.parent(node), files.name(node) + suffix, request.call);
        if (!await this.#addOne(request, companion, path + suffix, true)) return false;
      } catch (thrown) {
        if (errnoOf(thrown) !== Errno.ENOENT && errnoOf(thrown) !== Errno.ENAMETOOLONG) throw thrown;
        request.inputs.list.push(textInput("", path + suffix, 0));
      }
    }
    return true;
  }

  openStored(options: Omit<StoredOptions, "server" | "known" | "jobs">): MaybePromise<Input | undefined> {
    return openStored({ ...options, server: this.options.files, known: this.known, jobs: this.jobs });
  }

  /** The recipe in a file of that identity, if it has been parsed. */
  parsedAs(identity: string): ParsedRecipe | undefined {
    const parsed = this.#parsed.get(this.known.get(identity) ?? "")?.recipe;
    return parsed instanceof NineError ? undefined : parsed;
  }

  /** Parses a recipe file once. Errors are cached too. */
  async parse(file: Input): Promise<ParsedRecipe> {
    const wrong = `${file.hash} ${file.path}`;
    const known = (this.#parsed.get(file.hash) ?? this.#parsed.get(wrong))?.recipe;
    if (known instanceof NineError) throw known;
    if (known) return known;
    const bytes = (await file.whole())!;
    await file.verify();
    try {
      const digest = createHash("sha256").update(bytes).digest("hex");
      const recipe = { ...parseRecipe(bytes, file.path), digest };
      this.#remember(file.hash, recipe, file.size + 1024);
      return recipe;
    } catch (thrown) {
      const failure = new NineError(errnoOf(thrown), reasonOf(thrown).slice(0, REASON_LENGTH_MAX));
      this.#remember(wrong, failure, wrong.length + 2 * REASON_LENGTH_MAX);
      throw failure;
    }
  }

  #remember(key: string, recipe: ParsedRecipe | NineError, bytes: number): void {
    if (this.#parsed.has(key)) return;
    this.#parsed.set(key, { recipe, bytes });
    this.#parsedBytes += bytes;
    for (const [oldest, { bytes }] of this.#parsed) {
      if (this.#parsedBytes <= PARSED_BYTES_MAX) break;
      this.#parsed.delete(oldest);
      this.#parsedBytes -= bytes;
    }
  }
}
