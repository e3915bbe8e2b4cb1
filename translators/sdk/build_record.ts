/** Tells whether a folder's module was built from its present sources. */
import { createHash } from "node:crypto";
import { dirname, join, relative, resolve } from "node:path";
import { z } from "zod";
import { scriptSources } from "./script_sources.ts";
import { hashOf, stampsBelow, statOf } from "./source_watch.ts";

const RECORD_FILE = ".built.json";
const RECORD = z.object({ module: z.string(), sources: z.record(z.string(), z.string()) });
const CODE =
  /\.([cm]?[jt]sx?|[ch](pp|xx)?|cc|s|rs|go|zig|wat|swift|nim|py|rb|sh|mk)$|(^|\/)(build\.json|deno\.jsonc?|Cargo\.toml|go\.mod|Makefile|requirements\.txt)$/;
/** The path of an import, `#include "table.inc"`, `path = "../crate"`, `//go:embed words.txt`, `replace a => ../a` */
const MENTION = /["']([^"'\n\0]{1,255})(?=["'])|(?:go:embed |=> (?=\.\.))(\S+)/g;
const LOCKS = ["deno.lock", "Cargo.lock"];
/** A script's build reads these too. Its module has the types of the manifest's parameters. */
const SETTINGS = ["manifest.yaml", "package.json", "tsconfig.json"];
const NO_SOURCE = /\.wasm$|(^|\/)lux9\.d\.ts$/;
const SCANNED_BYTES_MAX = 4 * 1024 * 1024;
const SOURCES_MAX = 10_000;
/** A checkout or a copy writes the module and its sources in any order. */
const COPY_MS = 500;

type Sources = Record<string, string>;

/** The hash of each source by its path from the folder: the code in it, and the files that code names. Samples and notes are none. */
export async function sourcesOf(folder: string): Promise<Sources> {
  const top = await Deno.realPath(folder);
  const codeBelow = async (dir: string) => [...(await stampsBelow(dir, new Map(), CODE)).keys()];
  const paths = new Set([...await codeBelow(top), ...LOCKS.map((name) => join(top, name))]);
  const sources = new Map<string, string>();
  for (const path of paths) {
    const info = statOf(path);
    if (!info?.isFile || NO_SOURCE.test(path) || sources.size >= SOURCES_MAX) continue;
    sources.set(relative(top, path), await hashOf(path, `${info.size} ${info.mtime?.getTime()}`));
    if (!CODE.test(path) || info.size > SCANNED_BYTES_MAX) continue;
    const text = await Deno.readTextFile(path).catch(() => "");
    const script = path === join(top, "build.json") ? /"script"\s*:\s*"([^"]+)"/.exec(text)?.[1] : undefined;
    for (const name of script ? SETTINGS : []) paths.add(join(top, name));
    for (const one of script?.endsWith(".py") ? await scriptSources(join(top, script)) : []) paths.add(one);
    for (const [, quoted, bare] of text.matchAll(MENTION)) {
      const name = quoted ?? bare;
      const named = resolve(dirname(path), name);
      if (/^(\.\.\/)+[^.]/.test(name) && /\.(toml|mod|jsonc?)$/.test(path) && statOf(named)?.isDirectory) {
        for (const one of await codeBelow(named)) paths.add(one);
      } else if (name.startsWith("/") ? CODE.test(name) : name.includes(".")) paths.add(named);
    }
  }
  return Object.fromEntries(sources);
}

/** With the sources from `before` the build, a save during it counts as a change. The build itself writes the lock files. */
export async function recordBuild(folder: string, before: Sources = {}): Promise<void> {
  const unlocked = Object.entries(before).filter(([path]) => !LOCKS.includes(path));
  const sources = { ...await sourcesOf(folder), ...Object.fromEntries(unlocked) };
  await Deno.writeTextFile(
    join(folder, RECORD_FILE),
    JSON.stringify({ module: await moduleHash(folder), sources }),
  );
}

/** A source that has changed since module.wasm was built. Contents decide, or times if another tool has built it. */
export async function changedSource(folder: string): Promise<string | undefined> {
  const now = await sourcesOf(folder);
  const file = join(folder, RECORD_FILE);
  const record = (statOf(file)?.size ?? 0) > SCANNED_BYTES_MAX
    ? undefined
    : await Deno.readTextFile(file).then((text) => RECORD.parse(JSON.parse(text))).catch(() => undefined);
  if (record?.module === await moduleHash(folder)) {
    return Object.keys({ ...now, ...record.sources }).find((path) => now[path] !== record.sources[path]);
  }
  const changedMs = (path: string) => statOf(`${folder}/${path}`)?.mtime?.getTime() ?? 0;
  return Object.keys(now).find((path) => changedMs(path) > changedMs("module.wasm") + COPY_MS);
}

async function moduleHash(folder: string): Promise<string> {
  return createHash("sha256").update(await Deno.readFile(join(folder, "module.wasm"))).digest("hex");
}
