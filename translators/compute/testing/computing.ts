/** Recipes in memory, with the engine that runs them. */
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { type FileServer, O, type RequestContext, S } from "../../../9p/mod.ts";
import { outputName, withOutputs } from "../../../servers/computed/mod.ts";
import { FileStamp } from "../../../servers/host/mod.ts";
import { mem } from "../../../servers/mem/mod.ts";
import { WASMTIME } from "../../../tests/support/skip.ts";
import { until } from "../../../tests/support/slowness.ts";
import { type CacheOptions, ResultCache } from "../../cache/mod.ts";
import { theLibrary } from "../../engine/testing/fixture.ts";
import { WasmEngine } from "../../engine/mod.ts";
import { wasmOf } from "../../wasmtime/wat.ts";
import { Grants, Library } from "../../library/mod.ts";
import { Compute, type Opened, type Output, Outputs, type Peers } from "../mod.ts";

const GALLERY = fileURLToPath(new URL("../../gallery", import.meta.url));
const never = new AbortController().signal;

interface Options extends CacheOptions {
  readonly inputsMax?: number;
  readonly workersMax?: number;
  readonly peers?: Peers;
  /** Further modules as WAT, each with the rest of its manifest. */
  readonly modules?: Readonly<Record<string, readonly [wat: string, manifest: string]>>;
}

/** Counts down, a hundred millions in some 50 ms, and then does that. */
const burn = (millions: number, then = "") => `(module (memory (export "memory") 1)
    (func (export "_start") (local $n i64)
      (local.set $n (i64.const ${millions * 1_000_000}))
      (loop $l (local.set $n (i64.sub (local.get $n) (i64.const 1)))
        (br_if $l (i64.ne (local.get $n) (i64.const 0))))
      ${then}))`;

export function test(name: string, options: Options, body: (computing: Computing) => Promise<void>): void {
  const reason = WASMTIME.isThere() ? undefined : WASMTIME.reason;
  if (reason) console.log(`SKIP ${name}: ${reason}`);
  Deno.test({
    name,
    ignore: reason !== undefined,
    async fn() {
      await using computing = await Computing.start(options);
      await body(computing);
    },
  });
}

export class Computing {
  readonly #tree = mem() as unknown as FileServer<object, unknown>;
  readonly #with = withOutputs(this.#tree, {
    isUnion: () => false,
    make: (recipe) => this.outputs.ofRecipe(recipe),
  });
  readonly #engine: WasmEngine;
  readonly #cache: ResultCache;
  readonly library: Library;
  readonly outputs: Outputs;
  readonly results: string;

  static async start(options: Options): Promise<Computing> {
    return new Computing(await Deno.makeTempDir(), options);
  }

  constructor(readonly home: string, { inputsMax, workersMax, peers, modules: own = {}, ...cache }: Options) {
    const modules = join(home, "modules");
    for (const name of ["grep", "head", "sort", "wc"]) {
      this.#install(modules, name, Deno.readFileSync(join(GALLERY, name, "module.wasm")));
    }
    const endless = `(module (memory (export "memory") 1) (func (export "_start") (loop $l (br $l))))`;
    const { symbols } = theLibrary();
    this.#install(modules, "slow", wasmOf(symbols, endless), "limits: {time: 20s}\n");
    this.#install(modules, "burn", wasmOf(symbols, burn(200)), "");
    this.#install(modules, "trap", wasmOf(symbols, burn(1000, "unreachable")), "");
    for (const [name, [wat, manifest]] of Object.entries(own)) {
      this.#install(modules, name, wasmOf(symbols, wat), manifest);
    }
    this.library = new Library(modules, new Grants(join(home, "grants.json")), (path) => new FileStamp(path));
    this.results = join(home, "results");
    this.#cache = new ResultCache(this.results, cache);
    this.#engine = new WasmEngine({ folder: join(home, "compiled"), workersMax, trusts: () => true });
    const files = this.#with.server;
    const root = this.#root();
    const compute = new Compute({
      library: this.library,
      cache: this.#cache,
      granted: files,
      walk: () => Promise.reject(new Error("No module is granted anything here")),
      runner: () => this.#engine,
    });
    const outputOf = (node: object) => this.#with.outputOf(node) as Output | undefined;
    this.outputs = new Outputs({
      compute,
      files,
      root: () => root,
      isBeyond: () => false,
      outputOf,
      outputName,
      inputsMax,
      peers,
    });
  }

  #install(modules: string, name: string, wasm: Uint8Array, limits?: string): void {
    Deno.mkdirSync(join(modules, name), { recursive: true });
    Deno.writeFileSync(join(modules, name, "module.wasm"), wasm);
    const manifest = limits === undefined
      ? Deno.readTextFileSync(join(GALLERY, name, "manifest.yaml"))
      : `name: ${name}\n${limits}`;
    Deno.writeTextFileSync(join(modules, name, "manifest.yaml"), manifest);
  }

  #root(): object {
    return this.#tree.attach("", this.call()) as object;
  }

  call(signal = never, name = "owner"): RequestContext {
    return { user: { name, groups: new Set(), standing: "owner" }, signal };
  }

  async write(name: string, text: string): Promise<void> {
    const what = { mode: S.IFREG | 0o644, uid: "owner" };
    const { node, handle } = await this.#tree.create!(this.#root(), name, what, O.WRONLY, this.call());
    await this.#tree.write!(node, handle, 0, new TextEncoder().encode(text), this.call());
    await this.#tree.close?.(node, handle, this.call());
  }

  async output(name: string): Promise<Output> {
    const node = await this.#with.server.walk(this.#root(), name, this.call());
    return this.#with.outputOf(node) as Output;
  }

  async open(name: string, user?: string): Promise<Opened> {
    return await (await this.output(name)).open(this.call(never, user));
  }

  /** All of it; closes it. */
  async rest(opened: Opened): Promise<string> {
    try {
      const into = new Uint8Array(100_000);
      const decoder = new TextDecoder();
      let text = "";
      for (let at = 0;;) {
        const now = opened.read(at, into, this.call());
        const bytes = typeof now === "number" ? into.subarray(0, now) : await now;
        if (bytes.byteLength === 0) return text;
        text += decoder.decode(bytes);
        at += bytes.byteLength;
      }
    } finally {
      opened.close();
    }
  }

  async text(name: string, user?: string): Promise<string> {
    return await this.rest(await this.open(name, user));
  }

  runs(name: string): number {
    return this.library.health(name).stats.runs;
  }

  /** Resolves when no run is under way. It takes a moment to stop one; the slow module would go on for 20 s. */
  async idle(): Promise<void> {
    await until("the unwanted runs have ended", () => this.outputs.options.compute.running === 0, 2000);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#engine.close();
    await this.#cache.close();
    await Deno.remove(this.home, { recursive: true });
  }
}
