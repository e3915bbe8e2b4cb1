import { existsSync } from "node:fs";
import { join } from "node:path";
import { type FileServer, type MaybePromise, NineError, type RequestContext } from "../../9p/mod.ts";
import { outputName, REFUSED_NAME } from "../../servers/computed/mod.ts";
import type { RefusedTexts } from "../../lib/saves/mod.ts";
import { escapeLines } from "../../lib/text/escape.ts";
import { FileStamp } from "../../servers/host/mod.ts";
import { quoteWord, splitWords } from "../../servers/ctl/mod.ts";
import { diskFull, roomAt, RoomBudget } from "../../state/disk/mod.ts";
import { ResultCache } from "../../translators/cache/mod.ts";
import {
  Compute,
  type Output,
  Outputs,
  type OutputsOptions,
  type Peers,
  Pipes,
  RefusedFolder,
  RemoteRuns,
  ServedJobs,
  Views,
} from "../../translators/compute/mod.ts";
import type { CallerTerms, WasmEngine } from "../../translators/engine/mod.ts";
import { Grants, Library, type Module } from "../../translators/library/mod.ts";
import { jsonText } from "../../node/service/status_text.ts";
import { builtInFolder } from "./built_in_modules.ts";
import { type FindOffers, MissingModules } from "./missing_modules.ts";
import { inputRefusal, moduleRefusal } from "./refusals_below_n.ts";
import type { Mounted } from "./input_watches.ts";
import type { Namespace } from "../../namespace/mod.ts";
import { NamespaceWatch } from "./namespace_watch.ts";
import { OutputEvents } from "./output_events.ts";

type Server = FileServer<object, unknown>;

export interface ComputingOptions {
  readonly home: string;
  /** Where modules are installed. */
  readonly modules: string;
  /** The tree with the outputs of recipes, and its root. */
  readonly files: Server;
  readonly root: object;
  /** The tree as modules with a grant see it; its root is the same. */
  readonly granted: Server;
  /** Whether recipes do not reach a path. */
  readonly isBeyond: (path: string) => boolean;
  readonly peers: Peers;
  readonly outputOf: (node: object) => Output | undefined;
  /** The file or folder that a node stands for, if it is below `/x`. */
  readonly targetOf: (node: object) => object | undefined;
  readonly namespace: Namespace;
  readonly hasMounts: OutputsOptions["hasMounts"];
  /** The directory that has a stored file's name: in a union, one of the members. */
  readonly holderOf: (node: object) => object;
  /** Throws EACCES where the caller may not use a computed file as an input. */
  readonly checkInput: (node: object, call: RequestContext) => void;
  /** Where a recipe at a path is to look for an absolute path. */
  readonly inputPath: (recipe: string, path: string) => string;
  readonly checkReach: OutputsOptions["checkReach"];
  readonly refusedTexts: RefusedTexts;
  readonly findOffers: FindOffers;
  /** This node's name in its mesh, for advice. */
  readonly ownName: () => string;
  readonly terms: CallerTerms | undefined;
}

/** A node's library, cache and engine. The engine starts with the first run. */
export class Computing {
  readonly outputs: Outputs;
  readonly pipes: Pipes;
  readonly jobs: ServedJobs;
  readonly views: Views;
  readonly #library: Library;
  readonly #missing: MissingModules;
  readonly #cache: ResultCache;
  /** While there is a mount. */
  events: OutputEvents | undefined;
  #engine: WasmEngine | undefined;

  constructor(readonly options: ComputingOptions) {
    const { home, modules, files, granted, root, isBeyond, peers, terms, outputOf, checkInput, inputPath } =
      options;
    this.#library = new Library(
      modules,
      new Grants(join(home, "grants.json")),
      (path) => new FileStamp(path),
      builtInFolder,
    );
    this.#missing = new MissingModules(modules, options.findOffers);
    const results = join(home, "cache", "results");
    const room = new RoomBudget(() => existsSync(results) ? roomAt(results) : undefined);
    this.#cache = new ResultCache(results, {
      takeRoom: (bytes) => room.takeSpare(bytes) ? undefined : diskFull(results),
    });
    const compute = new Compute({
      library: this.#library,
      cache: this.#cache,
      remote: new RemoteRuns(peers, this.#cache, terms),
      granted,
      walk: async (path, call) => await walk(granted, root, path, call),
      runner: () => this.#start(),
    });
    this.outputs = new Outputs({
      compute,
      files,
      root: () => root,
      isBeyond,
      peers,
      isOverQuota: (user) => terms?.refusal(user) !== undefined,
      outputOf,
      targetOf: options.targetOf,
      hasMounts: options.hasMounts,
      watch: () => new NamespaceWatch(options.namespace),
      checkInput,
      outputName,
      timesFile: join(home, "cache", "times"),
      inputPath,
      checkReach: options.checkReach,
      whoHas: async (output, name) =>
        await this.#missing.refusal(output, name) ?? moduleRefusal(output, name, options.ownName()),
      whoHides: (recipe, folder) => inputRefusal(recipe, folder, options.ownName()),
    });
    this.jobs = new ServedJobs(this.outputs);
    const takeRoom = (bytes: number) => this.#cache.takeRoom(bytes);
    this.pipes = new Pipes(this.outputs, join(home, "cache"), takeRoom);
    const refused = new RefusedFolder(this.outputs, `/x/${REFUSED_NAME}`, options.refusedTexts);
    this.views = new Views(this.outputs, refused, join(home, "cache"), takeRoom, options.holderOf);
  }

  reportTo(mounted: Mounted | undefined): void {
    this.events?.[Symbol.dispose]();
    this.events = mounted && new OutputEvents(this.outputs, mounted);
  }

  #start(): MaybePromise<WasmEngine> {
    return this.#engine ?? this.#load();
  }

  async #load(): Promise<WasmEngine> {
    const { SeedSecret, WasmEngine } = await import("../../translators/engine/mod.ts");
    const { home, terms } = this.options;
    return this.#engine ??= new WasmEngine({
      folder: join(home, "cache", "compiled"),
      terms,
      seedSecret: new SeedSecret(home),
    });
  }

  async module(name: string): Promise<Module> {
    return await this.#library.get(name);
  }

  /** The text of one of the files that stand beside a module's own. */
  async text(
    name: string,
    file: "status" | "status.json" | "stats" | "stats.json" | "log",
    { user }: RequestContext,
  ): Promise<string> {
    const health = this.#library.health(name);
    switch (file) {
      case "status":
        return words(await this.#status(name));
      case "status.json":
        return jsonText(await this.#status(name));
      case "stats":
        return words({ ...health.stats });
      case "stats.json":
        return jsonText(health.stats);
      case "log":
        return escapeLines(health.logFor(user));
    }
  }

  async #status(name: string): Promise<Record<string, unknown>> {
    const { hash, size, manifest, grants } = await this.#library.get(name);
    const { version, description, input, output, parameters, limits, capabilities } = manifest;
    return {
      state: this.#library.health(name).status,
      version,
      description,
      hash,
      size,
      requests: capabilities,
      grants,
      limits,
      input,
      ...(output === undefined ? {} : { output }),
      parameters,
    };
  }

  /** `allow NAME [HASH]`, `revoke NAME`: what the module requests, all of it or nothing. `fetch NAME HASH`: from another node. */
  async command(line: string, { user, signal }: RequestContext): Promise<void> {
    if (user.standing !== "owner") {
      throw new NineError("EPERM", "Only the node's owner may grant permissions to modules, or fetch them");
    }
    const [verb, name, hash, ...more] = splitWords(line);
    if (verb === "fetch" && hash !== undefined && more.length === 0) {
      return await this.#missing.fetch(name, hash, signal);
    }
    if ((verb !== "allow" && verb !== "revoke") || name === undefined || more.length > 0) {
      throw new NineError(
        "EINVAL",
        `${JSON.stringify(line)}: write allow NAME [HASH], revoke NAME or fetch NAME HASH`,
      );
    }
    const module = await this.#library.get(name);
    if (hash !== undefined && hash !== module.hash) {
      throw new NineError(
        "ESTALE",
        `${name} has changed: its hash is ${module.hash}, not ${hash}; inspect it again`,
      );
    }
    this.#library.grants.set(module.hash, verb === "allow" ? module.manifest.capabilities : []);
  }

  async close(): Promise<void> {
    this.reportTo(undefined);
    this.outputs.trees.close();
    this.outputs.proofs.close();
    await this.#engine?.close();
    await this.outputs.times.save();
    await this.#cache.close();
  }
}

async function walk(server: Server, root: object, path: string, call: RequestContext): Promise<object> {
  let node = root;
  for (const name of path.split("/").filter((name) => name !== "")) {
    node = await server.walk(node, name, call);
  }
  return node;
}

function words(values: Record<string, unknown>): string {
  const lines = Object.entries(values).map(([key, value]) =>
    `${key} ${typeof value === "string" ? quoteWord(value) : JSON.stringify(value)}\n`
  );
  return escapeLines(lines.join(""));
}
