/** The Rust modules: one workspace, translators/gallery/Cargo.toml. */
import { existsSync, readdirSync } from "node:fs";
import { dirname, join } from "node:path";
import { RUST_TARGET } from "../../translators/sdk/mod.ts";
import { zig } from "./c.ts";
import { buildLibjq, noticesOfLibjq } from "./libjq.ts";
import { licenceTexts, type Linked, textOf } from "../../cli/machine/notices/licences.ts";
import { type Place, requireTools, run } from "./place.ts";

/** Every engine that Lux9 is used with has 128-bit vectors: memchr and zlib-rs are several times faster with them. */
const FEATURES = "-Ctarget-feature=+simd128";

/** The static library that js.c links. */
export const JS_LEGACY = "js_legacy";

/** Each module is built alone: Cargo would otherwise give its packages the features that other modules ask for. */
export async function buildRust(name: string, place: Place): Promise<string> {
  await requireTools("rust", place.gallery);
  const target = join(place.work, "cargo-target");
  await run(["cargo", "fetch", "--quiet", "--locked", "--target", RUST_TARGET], place.gallery);
  const { packages } = await metadata(place.gallery);
  const own = packages.find((one) => isOwn(one, place) && one.name === name)?.metadata;
  const profile = own?.profile ?? "release";
  const compilesC = (await packagesOf(name, "normal,build", place)).some((one) => one.startsWith("cc v"));
  const flags = [FEATURES, ...await remaps(packages, place)];
  await run(
    ["cargo", "build", "--quiet", "--profile", profile, "--locked", ...selection(name, place)],
    place.gallery,
    {
      ...compilesC ? await zigForCrates(profile, place) : {},
      ...own?.cflags ? { CFLAGS_wasm32_wasip1: own.cflags } : {},
      ...name === "jq" ? { LIBJQ_FOLDER: await buildLibjq(place) } : {},
      CARGO_TARGET_DIR: target,
      // Takes precedence over all other places for flags.
      CARGO_ENCODED_RUSTFLAGS: flags.join("\x1f"),
      RUSTC_WRAPPER: "",
      CARGO_INCREMENTAL: "0",
    },
  );
  return join(target, RUST_TARGET, profile, name === JS_LEGACY ? `lib${name}.a` : `${name}.wasm`);
}

/** By its folder, since a module may have the name of a crate that it uses. */
function selection(name: string, { gallery }: Place): string[] {
  return [
    "--manifest-path",
    join(gallery, name === JS_LEGACY ? "js/legacy" : name, "Cargo.toml"),
    "--target",
    RUST_TARGET,
  ];
}

function isOwn({ manifest_path }: Package, { gallery }: Place): boolean {
  return manifest_path.startsWith(gallery);
}

/** The packages that a module needs when it is built alone, as `NAME vVERSION`. */
async function packagesOf(name: string, edges: string, place: Place): Promise<string[]> {
  const command = [
    "cargo",
    "tree",
    "--locked",
    "--prefix=none",
    `--edges=${edges}`,
    ...selection(name, place),
  ];
  const tree = await run(command, place.gallery, { CARGO_ENCODED_RUSTFLAGS: FEATURES });
  return tree.match(/^\S+ v\S+/gm) ?? [];
}

/** Makes the crate `cc` compile with the pinned Zig. Its own flags name a target that Zig does not know. */
async function zigForCrates(profile: string, place: Place): Promise<Record<string, string>> {
  const environment = await zig(place);
  const program = join(environment.PYTHONPATH, "ziglang/zig");
  const tools: Record<string, string> = {};
  for (const [variable, tool] of [["CC", "cc -target wasm32-wasi -O2 -g0"], ["AR", "ar"]]) {
    const script = join(place.work, `zig-${variable.toLowerCase()}`);
    await Deno.writeTextFile(script, `#!/bin/sh\nexec "$ZIG" ${tool} "$@"\n`, { mode: 0o755 });
    tools[`${variable}_wasm32_wasip1`] = script;
  }
  if (profile === "small") tools.CFLAGS_wasm32_wasip1 = "-Os";
  return { ...environment, ...tools, ZIG: program, CRATE_CC_NO_DEFAULTS: "1" };
}

/** Panics name source files. These give the same names on every machine. */
async function remaps(packages: readonly Package[], place: Place): Promise<string[]> {
  const { gallery } = place;
  const sysroot = (await run(["rustc", "--print", "sysroot"], gallery)).trim();
  const commit = /^commit-hash: (.*)$/m.exec(await run(["rustc", "-vV"], gallery))?.[1];
  const folders = new Map([
    [gallery, "gallery"],
    // Where rust-src is installed, rustc finds the sources of the library there.
    [join(sysroot, "lib/rustlib/src/rust"), `/rustc/${commit}`],
  ]);
  // The registry's folder and not each package's: other flags make Cargo compile everything again.
  for (const one of packages) {
    if (!isOwn(one, place)) folders.set(dirname(dirname(one.manifest_path)), "crates");
  }
  return [...folders].map(([from, to]) => `--remap-path-prefix=${from}=${to}`);
}

interface Metadata {
  packages: Package[];
  resolve: { nodes: { id: string; deps: { pkg: string; dep_kinds: { kind: string | null }[] }[] }[] };
}

interface Package {
  id: string;
  name: string;
  version: string;
  license: string | null;
  authors: string[];
  manifest_path: string;
  /** `[package.metadata]`: a module may name a profile of the workspace other than `release`, and flags for its C code. */
  metadata: { profile?: string; cflags?: string } | null;
}

async function metadata(folder: string): Promise<Metadata> {
  const command = ["cargo", "metadata", "--format-version=1", "--locked", "--filter-platform", RUST_TARGET];
  // With the features, as some packages depend on others only where there are vectors.
  return JSON.parse(await run(command, folder, { CARGO_ENCODED_RUSTFLAGS: FEATURES }));
}

/** The packages whose code is in the module: no build scripts, no macros. */
export async function noticesOfRust(name: string, place: Place): Promise<readonly Linked[]> {
  const { packages, resolve } = await metadata(place.gallery);
  const used = await packagesOf(name, "normal,no-proc-macro", place);
  const found = new Map<string, Package>();
  const visit = (id: string) => {
    const one = packages.find((one) => one.id === id);
    if (!one || found.has(id) || !used.includes(`${one.name} v${one.version}`)) return;
    found.set(id, one);
    for (const { pkg, dep_kinds } of resolve.nodes.find((node) => node.id === id)?.deps ?? []) {
      if (dep_kinds.some(({ kind }) => kind === null)) visit(pkg);
    }
  };
  visit(packages.find((one) => isOwn(one, place) && one.name === name)?.id ?? "");
  const crates = [...found.values()].filter((one) => !isOwn(one, place));
  const linked = await Promise.all(crates.map(async (one) => ({
    name: one.name === "libsqlite3-sys" ? "SQLite (public domain), in libsqlite3-sys" : one.name,
    version: one.version,
    licence: one.license ?? "unknown",
    texts: [
      ...await licenceTexts(licenceFolder(one, packages), one.license ?? "", one.authors),
      ...await assetLicences(dirname(one.manifest_path)),
    ],
  })));
  return [...linked, ...name === "jq" ? await noticesOfLibjq(place) : [], await standardLibrary(place)];
}

/** alloc-stdlib is published without the licence of its repository, which alloc-no-stdlib has. */
function licenceFolder(one: Package, packages: readonly Package[]): string {
  const holder = one.name === "alloc-stdlib" ? packages.find(({ name }) => name === "alloc-no-stdlib") : one;
  return dirname((holder ?? one).manifest_path);
}

async function standardLibrary({ gallery }: Place): Promise<Linked> {
  const version = /^release: (.*)$/m.exec(await run(["rustc", "-vV"], gallery))?.[1] ?? "";
  return {
    name: "The Rust standard library, with wasi-libc, compiler-builtins, dlmalloc and hashbrown",
    version,
    licence: "MIT OR Apache-2.0 (wasi-libc: MIT; parts of it BSD-2-Clause and CC0-1.0)",
    texts: [textOf("MIT", ["The Rust Project contributors", "The musl and wasi-libc authors"])],
  };
}

/** The licences of fonts and tables that a package embeds from its folder assets/. */
async function assetLicences(folder: string): Promise<string[]> {
  const assets = join(folder, "assets");
  const names = existsSync(assets) ? readdirSync(assets).filter((name) => /licen[cs]e/i.test(name)) : [];
  return await Promise.all(names.sort().map((name) => Deno.readTextFile(join(assets, name))));
}
