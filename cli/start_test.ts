/** What short commands must not load. `./lux9 task bench start` measures their start. */
import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { served } from "../9p/client/testing/served.ts";
import { formatAddress, Tree } from "../9p/mod.ts";
import { mem } from "../servers/mem/mod.ts";

const ROOT = new URL("..", import.meta.url).href;

/** A module of ours takes about 0.3 ms to load. */
const MODULES_MAX = 108;

const FORBIDDEN: readonly (readonly [RegExp, string])[] = [
  [/^commander$/, "it takes 60 ms: plain_call.ts parses the usual command lines"],
  [/^node:(fs|process|child_process|crypto|url)/, "each takes 10 to 35 ms: use Deno's own functions"],
  [/^node:/, "the first node: module takes 10 ms: os/mod.ts has exists, joinPath and resolvePath"],
  [/^(?!node:)(?!.*\.ts$)/, "a package takes 5 to 100 ms: load it where it is used"],
  [
    /^9p\/(mod|server\/(engine|session|connection)|client\/(mod|copy\/copy))\.ts/,
    "it brings the server or copying: import 9p/client_only.ts",
  ],
  [
    /^(state|mesh|translators|namespace|policies|services|lib\/yaml)\//,
    "that is the node's work, and hundreds of modules",
  ],
  [
    /^(servers\/\w+|node\/home)\/mod\.ts$/,
    "it brings a server: see SIDE_DOORS in tools/import_rules.ts",
  ],
  [/^faces\//, "only an error or an option needs it: load it there, with import()"],
];

/** Deno loads these at their first use, in 5 to 20 ms each. The preloaded script reports a use on the standard error. */
const LAZY_GLOBALS = ["process", "Buffer", "setTimeout", "clearTimeout", "setInterval", "clearInterval"];
const trapsFor = (names: readonly string[]) => `for (const name of ${JSON.stringify(names)}) {
  Object.defineProperty(globalThis, name, { get() { console.error(new Error(name + " is slow to load").stack); Deno.exit(1); } });
}`;

/** The modules of ours that ran, by V8's coverage. */
async function modulesOf(args: readonly string[]): Promise<string[]> {
  const folder = await Deno.makeTempDir();
  try {
    await Deno.writeTextFile(`${folder}/traps.js`, trapsFor(LAZY_GLOBALS));
    const { success, stderr } = await new Deno.Command(Deno.execPath(), {
      args: [
        "run",
        "-A",
        "--no-code-cache",
        `--preload=${folder}/traps.js`,
        `--coverage=${folder}/coverage`,
        fileURLToPath(`${ROOT}cli/main.ts`),
        ...args,
      ],
    }).output();
    assert.ok(success, new TextDecoder().decode(stderr));
    return Array.from(
      Deno.readDirSync(`${folder}/coverage`),
      ({ name }): string => JSON.parse(Deno.readTextFileSync(`${folder}/coverage/${name}`)).url,
    )
      .filter((url) => url.startsWith(ROOT) && url.endsWith(".ts")).map((url) => url.slice(ROOT.length));
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
}

/** Coverage leaves out packages and `node:` modules. */
function foreignImports(module: string): string[] {
  const source = Deno.readTextFileSync(new URL(module, ROOT));
  return [...source.matchAll(/^(?:import|export) (?!type )(?:[^;"]* from )?"([^."][^"]*)";/gm)].map((
    [, name],
  ) => name);
}

Deno.test("cat and ls load only the 9P client", async () => {
  await using there = await served(mem());
  await using tree = await Tree.dial(there.address);
  await tree.writeFile("/file", "text");
  for (const command of [["cat"], ["ls", "-l"]]) {
    const modules = await modulesOf([...command, "--addr", formatAddress(there.address), "/file"]);
    assert.ok(modules.includes("9p/client/tree.ts"), "the coverage names the modules");
    const faults = modules.flatMap((module) =>
      [module, ...foreignImports(module)].flatMap((name) => {
        const [, reason] = FORBIDDEN.find(([pattern]) => pattern.test(name)) ?? [];
        return reason ? [`${name}${name === module ? "" : ` (in ${module})`}: ${reason}`] : [];
      })
    );
    assert.deepEqual(faults, [], `lux9 ${command[0]} must not load:\n${faults.join("\n")}`);
    assert.ok(
      modules.length <= MODULES_MAX,
      `lux9 ${command[0]} loads ${modules.length} modules: ${modules}`,
    );
  }
});

Deno.test("put and get of a large file check for space without a module of Node", async () => {
  await using there = await served(mem());
  const file = await Deno.makeTempFile();
  await Deno.writeFile(file, new Uint8Array(5_000_000).fill(1));
  for (const command of [["put", file, "/file"], ["get", "/file", file]]) {
    const modules = await modulesOf([...command, "--addr", formatAddress(there.address)])
      .finally(() => Deno.remove(file));
    assert.ok(modules.includes("cli/copy/space/transfer_space.ts"), "the coverage names the modules");
    assert.deepEqual(modules.flatMap(foreignImports), []);
  }
});

Deno.test("put and get of one file load no package, no module of Node and no engine", async () => {
  await using there = await served(mem());
  const file = await Deno.makeTempFile();
  try {
    for (const command of [["put", file, "/file"], ["get", "/file", file]]) {
      const modules = await modulesOf([...command, "--addr", formatAddress(there.address)]);
      assert.ok(modules.includes("cli/copy/transfer.ts"), "the coverage names the modules");
      assert.deepEqual(modules.flatMap(foreignImports), []);
      assert.ok(!modules.includes("9p/mod.ts"), "import 9p/client_only.ts or 9p/interface/mod.ts");
    }
  } finally {
    await Deno.remove(file);
  }
});
