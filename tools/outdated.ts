/** `./lux9 task outdated` lists the pins that have newer releases. It needs git, npm, pip and cargo, and changes nothing. */
import { pinned } from "../cli/pins.ts";
import { PROGRAM_ROOT } from "../os/mod.ts";
import { run } from "./gallery/place.ts";
import { cratesIn, packagesIn, type Pin, report } from "./outdated/pins.ts";

const SOURCES: Readonly<Record<string, () => Promise<Pin[]>>> = {
  "Programs": programs,
  "npm packages": packages,
  "Crates of the gallery": crates,
};

for (const [heading, find] of Object.entries(SOURCES)) {
  try {
    console.log(report(heading, await find()));
  } catch (thrown) {
    console.error(`${heading}: not checked: ${(thrown as Error).message}`);
    Deno.exitCode = 1;
  }
}

/** Each is looked up where the launcher takes it from. */
async function programs(): Promise<Pin[]> {
  const deno = await run(["npm", "view", "deno", "version"], PROGRAM_ROOT);
  const wheels = await run(["python3", "-m", "pip", "index", "versions", "wasmtime"], PROGRAM_ROOT);
  const wasmtime = /^wasmtime \((.+)\)$/m.exec(wheels)?.[1];
  if (wasmtime === undefined) throw new Error(`pip names no version of wasmtime: ${wheels}`);
  return [
    { name: "deno", version: pinned("DENO_VERSION"), newest: deno.trim() },
    { name: "wasmtime", version: pinned("WASMTIME_VERSION"), newest: wasmtime },
  ];
}

/** `deno outdated` reads one project, so this makes one with the packages of each deno.json and of the polyfills. */
async function packages(): Promise<Pin[]> {
  const read = async (path: string) => JSON.parse(await Deno.readTextFile(`${PROGRAM_ROOT}/${path}`));
  const specifiers = new Set(Object.keys((await read("translators/sdk/script/polyfills.lock")).specifiers));
  const paths = await run(["git", "ls-files", "deno.json", "*/deno.json"], PROGRAM_ROOT);
  for (const path of paths.trim().split("\n")) {
    for (const one of Object.values<string>((await read(path)).imports ?? {})) {
      if (one.startsWith("npm:")) specifiers.add(one);
    }
  }
  await using stack = new AsyncDisposableStack();
  const folder = stack.adopt(await Deno.makeTempDir(), (path) => Deno.remove(path, { recursive: true }));
  const imports = Object.fromEntries([...specifiers].map((one, i) => [`p${i}`, one]));
  await Deno.writeTextFile(`${folder}/deno.json`, JSON.stringify({ imports, lock: false }));
  const environment = { NO_COLOR: "1", DENO_DIR: `${folder}/cache` };
  return packagesIn(await run([Deno.execPath(), "outdated", "--latest"], folder, environment));
}

async function crates(): Promise<Pin[]> {
  const cwd = `${PROGRAM_ROOT}/translators/gallery`;
  const metadata: { packages: { dependencies: { name: string }[] }[] } = JSON.parse(
    await run(["cargo", "metadata", "--format-version=1", "--no-deps"], cwd),
  );
  const direct = new Set(metadata.packages.flatMap((one) => one.dependencies).map(({ name }) => name));
  // Cargo prints its plan to the standard error.
  const plan = await run(["sh", "-c", "cargo update --dry-run --verbose --color=never 2>&1"], cwd);
  return cratesIn(plan).filter(({ name }) => direct.has(name));
}
