/** What it costs to find the inputs of `each`, in calls to a tree in memory. No translator runs. */
import assert from "node:assert/strict";
import { basename, dirname } from "node:path";
import { type FileServer, namesOf, O, type RequestContext, S } from "../../../9p/mod.ts";
import { outputName, withOutputs } from "../../../servers/computed/mod.ts";
import { mem } from "../../../servers/mem/mod.ts";
import { Builds } from "../builds.ts";
import type { Compute } from "../compute.ts";
import { type Output, Outputs } from "../mod.ts";
import { Asking } from "../asking.ts";
import type { EachDirectory } from "./each_directory.ts";
import { EachInputs } from "./each_inputs.ts";

class Project {
  calls = 0;
  hasMounts = false;
  isRacy = false;
  readonly builds = new Builds();
  readonly call: RequestContext = {
    user: { name: "owner", groups: new Set(), standing: "owner" },
    session: {},
    signal: new AbortController().signal,
  };
  readonly #tree = mem() as unknown as FileServer<object, unknown>;
  readonly #root = this.#tree.attach("", this.call) as object;
  readonly #with = withOutputs(this.#tree, {
    isUnion: () => false,
    make: (recipe) => this.#outputs.ofRecipe(recipe),
  });
  readonly #outputs: Outputs;

  /** With `isWatched`, it claims that nothing ever changes. */
  constructor(isWatched = false) {
    const { server } = this.#with;
    const files: typeof server = {
      ...server,
      walk: (...args) => (this.calls++, server.walk(...args)),
      // Old times need no wait for the clock's next tick.
      getattr: async (...args) => {
        this.calls++;
        const attr = await server.getattr(...args);
        const sec = Math.floor(Date.now() / 1000) + 3600;
        return { ...attr, ctimeSec: this.isRacy ? sec : 1, mtimeSec: this.isRacy ? sec : 1, ctimeNsec: 1 };
      },
      list: async (...args) => {
        const entries = await server.list!(...args);
        this.calls += entries.length;
        return entries;
      },
    };
    const manifest = {};
    const library = { get: () => ({ manifest, grants: [] }) };
    this.#outputs = new Outputs({
      compute: { builds: this.builds, library, cache: {} } as unknown as Compute,
      files,
      root: () => this.#root,
      isBeyond: () => false,
      outputOf: (node) => this.#with.outputOf(node) as Output | undefined,
      outputName,
      hasMounts: () => this.hasMounts,
      watch: isWatched
        ? () => ({ add: () => true, hasChanged: () => false, [Symbol.dispose]() {} })
        : undefined,
    });
  }

  async #folder(path: string): Promise<object> {
    let dir = this.#root;
    for (const name of namesOf(path)) {
      const made = () => this.#tree.make!(dir, name, { mode: S.IFDIR | 0o755, uid: "owner" }, this.call);
      dir = await Promise.try(() => this.#tree.walk(dir, name, this.call)).catch(made);
    }
    return dir;
  }

  async write(path: string, text = ""): Promise<void> {
    const what = { mode: S.IFREG | 0o644, uid: "owner" };
    const dir = await this.#folder(dirname(path));
    const { node, handle } = await this.#tree.create!(dir, basename(path), what, O.WRONLY, this.call);
    await this.#tree.write!(node, handle, 0, new TextEncoder().encode(text), this.call);
    await this.#tree.close?.(node, handle, this.call);
  }

  async link(path: string, target: string): Promise<void> {
    const what = { mode: S.IFLNK | 0o777, uid: "owner", target };
    await this.#tree.make!(await this.#folder(dirname(path)), basename(path), what, this.call);
  }

  /** Those of /out.fn, for a new request. */
  async inputs(): Promise<EachInputs> {
    const node = await this.#with.server.walk(this.#root, "out", this.call);
    const directory = this.#with.outputOf(node) as EachDirectory;
    return await EachInputs.of(directory.file, directory.requestFor(Asking.first(), this.call, true));
  }

  async names(): Promise<string[]> {
    return [...(await (await this.inputs()).list([])).keys()].sort();
  }

  /** Visits every output as `cp -r` does, and returns their number. */
  async visit(path: string[] = []): Promise<number> {
    let count = 0;
    for (const name of (await (await this.inputs()).list(path)).keys()) {
      const below = [...path, name];
      if (await (await this.inputs()).typeOf(below) === "directory") count += await this.visit(below);
      else if (await (await this.inputs()).inputOf(below)) count++;
    }
    return count;
  }
}

const FORMS = [
  { each: "t/*", as: "{stem}.html", perFolder: 0, isInPass: false },
  { each: "t/*.md", as: "html/{stem}.html", perFolder: 0, isInPass: false },
  { each: "t/**/*.md", as: "en/v1/{dir}/{stem}.html", perFolder: 5, isInPass: false },
  { each: "t/**/*", as: "{dir}/{stem}/index.html", perFolder: 1000, isInPass: false },
  { each: "t/**/*.md", as: "{stem}.html", perFolder: 5, isInPass: true },
  { each: "t/**/*.md", as: "{stem}.htm", perFolder: 1, isInPass: false, isWatched: true },
  { each: "t/**/*.md", as: "{stem}/{dir}-index.html", perFolder: 5, isInPass: true },
];

for (const { each, as, perFolder, isInPass, isWatched } of FORMS) {
  Deno.test(`EachInputs: ten times the inputs cost at most twelve times as much, for ${each} as ${as}`, async () => {
    async function costOf(count: number): Promise<number> {
      const project = new Project(isWatched);
      await project.write("/out.fn", `each: ${each}\nas: "${as}"\npipe: head\n`);
      for (let i = 0; i < count; i++) {
        await project.write(`/t/${perFolder === 0 ? "" : `${Math.floor(i / perFolder)}/`}p${i}.md`);
      }
      if (isInPass) project.builds.beginPass(project.call);
      assert.equal(await project.visit(), count);
      return project.calls;
    }
    const small = await costOf(10);
    const large = await costOf(100);
    assert.ok(large <= 12 * small, `${small} calls for 10 inputs, and ${large} for 100`);
  });
}

Deno.test("EachInputs: the index hides no change", async () => {
  const project = new Project();
  await project.write("/out.fn", 'each: t/**/*.md\nas: "{stem}.html"\npipe: head\n');
  await project.write("/t/one/a.md");
  await project.link("/t/one/linked.md", "../../target");
  assert.deepEqual(await project.names(), ["a.html"]);
  await project.write("/target");
  assert.deepEqual(await project.names(), ["a.html", "linked.html"], "a link's target has come");
  await project.write("/t/one/two/a.md");
  await assert.rejects((await project.inputs()).inputOf(["a.html"]), /gives both/);

  project.builds.beginPass(project.call);
  await project.names();
  await project.write("/t/b.md");
  project.builds.beginPass(project.call, true);
  assert.ok((await project.names()).includes("b.html"), "the next pass has the new input");
});

Deno.test("EachInputs: lists a folder again whose attributes prove nothing", async () => {
  for (const doubt of ["hasMounts", "isRacy"] as const) {
    const project = new Project();
    project[doubt] = true;
    await project.write("/out.fn", "each: t/*\npipe: head\n");
    for (let i = 0; i < 50; i++) await project.write(`/t/${i}`);
    await project.names();
    project.calls = 0;
    await project.names();
    assert.ok(project.calls > 50, doubt);
  }
});
