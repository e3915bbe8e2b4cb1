/** The module js: QuickJS-ng, whose source the crate rquickjs-sys carries, with translators/gallery/js. */
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { noticesOfC, zig } from "./c.ts";
import { librariesText, noticesOfLibraries } from "./js_libraries.ts";
import { licenceTexts, type Linked, textOf } from "../../cli/machine/notices/licences.ts";
import { type Place, run } from "./place.ts";
import { patched } from "./quickjs_patches.ts";
import { buildRust, JS_LEGACY, noticesOfRust } from "./rust.ts";
import { snapshot } from "./snapshot.ts";

const CRATE = {
  version: "0.15.0",
  sha256: "a0204d8d85764c3e52c58764a91cfcd962d4f3eeb7cba6f37f570e86d4c3a940",
};
const VERSION = "0.18.0";
const UNITS = ["quickjs", "dtoa", "libregexp", "libunicode"];
/** In linear memory. It decides how deep calls can nest: see STACK_BYTES_MAX in js.c. */
const STACK_BYTES = 1664 * 1024;
const FLAGS = [
  "-target",
  "wasm32-wasi",
  "-O2",
  "-g0",
  "-D_GNU_SOURCE",
  "-D_WASI_EMULATED_PROCESS_CLOCKS",
  "-D_WASI_EMULATED_SIGNAL",
];

export async function buildQuickJs(name: string, place: Place): Promise<string> {
  const environment = await zig(place);
  const folder = await unpacked(place);
  const source = join(place.gallery, name);
  // Relative paths only, so that no other comes into the module.
  const cc = (...args: string[]) =>
    run(["python3", "-m", "ziglang", "cc", ...FLAGS, ...args], folder, environment);
  await run(
    [Deno.execPath(), "bundle", "--no-config", "--format=iife", "--minify", "--keep-names"]
      .concat("-o", join(folder, "runtime.js"), "runtime/main.ts"),
    source,
    { DENO_DIR: join(place.work, "deno-dir") },
  );
  await Deno.copyFile(join(source, "js.c"), join(folder, "js.c"));
  await Deno.writeTextFile(join(folder, "libraries.js"), await librariesText(place));
  for (const unit of UNITS) {
    const text = patched(unit, await Deno.readTextFile(join(folder, `${unit}.c`)));
    // Compiling takes half a minute, and most changes are to the JavaScript.
    const stamp = join(folder, `${unit}.built`);
    const inputs = [environment.PYTHONPATH, ...FLAGS, text].join(" ");
    if (await Deno.readTextFile(stamp).catch(() => "") === inputs) continue;
    await Deno.writeTextFile(join(folder, `${unit}.patched.c`), text);
    await cc("-w", "-c", `${unit}.patched.c`, "-o", `${unit}.o`);
    await Deno.writeTextFile(stamp, inputs);
  }
  await Deno.copyFile(await buildRust(JS_LEGACY, place), join(folder, "legacy.a"));
  await cc(
    "-std=gnu23",
    "-Wall",
    "-Werror",
    "-s",
    "-mexec-model=reactor",
    "-o",
    "cold.wasm",
    `-DSTACK_BYTES=${STACK_BYTES}`,
    `-Wl,-z,stack-size=${STACK_BYTES}`,
    // For Python scripts: see translators/engine/guest/legacy_text.ts.
    "-Wl,--export=decode_legacy",
    "js.c",
    ...UNITS.map((unit) => `${unit}.o`),
    "legacy.a",
  );
  const module = join(place.work, `${name}.wasm`);
  const cold = await Deno.readFile(join(folder, "cold.wasm"));
  await Deno.writeFile(module, snapshot(cold, "prepare"));
  return module;
}

export async function noticesOfQuickJs(name: string, place: Place): Promise<readonly Linked[]> {
  const texts = await licenceTexts(await unpacked(place), "MIT", []);
  return [
    { name: "QuickJS-ng", version: VERSION, licence: "MIT", texts },
    {
      name: "text_in_base in js.c, adapted from DoubleToRadixCString of",
      version: "V8",
      licence: "BSD-3-Clause",
      texts: [textOf("BSD-3-Clause", ["2014, the V8 project authors"])],
    },
    ...await noticesOfLibraries(place),
    ...await noticesOfRust(JS_LEGACY, place),
    ...await noticesOfC(name, place),
  ];
}

/** Cargo fetches the crate, for a package that exists only to depend on it. */
async function unpacked({ work }: Place): Promise<string> {
  const folder = join(work, `quickjs-${VERSION}`);
  if (existsSync(folder)) return folder;
  const temporary = await Deno.makeTempDir({ dir: work });
  try {
    await Deno.writeTextFile(
      join(temporary, "Cargo.toml"),
      `[package]\nname = "fetch"\nedition = "2021"\n[lib]\npath = "none.rs"\n[workspace]\n` +
        `[dependencies]\nrquickjs-sys = "=${CRATE.version}"\n`,
    );
    const { packages }: { packages: { name: string; manifest_path: string }[] } = JSON.parse(
      await run(["cargo", "metadata", "--format-version=1"], temporary),
    );
    if (!(await Deno.readTextFile(join(temporary, "Cargo.lock"))).includes(CRATE.sha256)) {
      throw new Error(`The crate rquickjs-sys ${CRATE.version} does not have the sha256 ${CRATE.sha256}`);
    }
    const crate = dirname(packages.find(({ name }) => name === "rquickjs-sys")!.manifest_path);
    await run(["cp", "-R", join(crate, "quickjs"), "."], temporary);
    await Deno.rename(join(temporary, "quickjs"), folder);
  } finally {
    await Deno.remove(temporary, { recursive: true });
  }
  return folder;
}
