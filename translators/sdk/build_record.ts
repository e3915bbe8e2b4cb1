/** Tells whether a folder's module was built from its present sources. */
import { createHash } from "node:crypto";
import { basename, dirname, join, relative, resolve } from "node:path";
import { z } from "zod";
import { NineError } from "../../os/mod.ts";
import { scriptSources } from "./script_sources.ts";
import { hashOf, namesIn, stampsBelow, statOf } from "./source_watch.ts";

const RECORD_FILE = ".built.json";
const RECORD = z.object({
  module: z.string(),
  sources: z.record(z.string(), z.string()),
  /** The further files and folders that the bundler or the compiler has read. */
  inputs: z.record(z.string(), z.string()).default({}),
  /** When the sources had these hashes. */
  hashedMs: z.number().default(0),
});
const RECORD_BYTES_MAX = 64 * 1024 * 1024;
const CODE =
  /\.([cm]?[jt]sx?|[ch](pp|xx)?|cc|s|rs|go|zig|wat|swift|nim|py|rb|sh|mk)$|(^|\/)(build\.json|deno\.jsonc?|Cargo\.toml|go\.mod|Makefile|requirements\.txt)$/;
/** The path of an import, `#include "table.inc"`, `path = "../crate"`, `//go:embed words.txt`, `replace a => ../a` */
const MENTION = /["']([^"'\n\0]{1,255})(?=["'])|(?:go:embed |=> (?=\.\.))(\S+)/g;
/** The files that hold a compiler's command line. */
const COMMANDS = /\.(sh|mk)$|(^|\/)(build\.json|Makefile)$/;
/** A word of a command line, without an option such as `-I` or `--include=` before it. */
const WORD = /(?:-[IL]|-isystem|-iquote)?([^\s"'=:;,()[\]]+)/g;
/** The folder in which a command works. The word is quoted in a list of arguments, and may be in a shell's line. */
const WORKING_FOLDER = /(?:\bcd|[\s"]-C)[\s",'\\]+([^\s"'\\;&|)]+)/g;
const INCLUDE = /^\s*#\s*(?:include|embed)\s*[<"]([^>"\n\0]{1,255})/gm;
const LOCKS = ["deno.lock", "Cargo.lock"];
/** A script's build reads these too. Its module has the types of the manifest's parameters. */
const SETTINGS = ["manifest.yaml", "package.json", "tsconfig.json"];
const NO_SOURCE = /\.wasm$|(^|\/)lux9\.d\.ts$/;
const SCANNED_BYTES_MAX = 4 * 1024 * 1024;
const SOURCES_MAX = 10_000;
/** A checkout or a copy writes the module and its sources in any order. */
const COPY_MS = 500;
/** The kernel takes the times of files from a clock that lags by up to one tick. */
const CLOCK_TICK_MS = 20;

type Sources = Record<string, string>;

/** The hash of each source by its path from the folder: the code in it, and the files that code names. Samples and notes are none. */
export async function sourcesOf(folder: string): Promise<Sources> {
  const top = await Deno.realPath(folder);
  const codeBelow = async (dir: string) => [...(await stampsBelow(dir, new Map(), CODE)).keys()];
  const paths = new Set([...await codeBelow(top), ...LOCKS.map((name) => join(top, name))]);
  const sources = new Map<string, string>();
  const searched = new Set<string>();
  const included = new Set<string>();
  const headers = new Set<string>();
  // A folder of a command line and the name in an #include are found in any order.
  const addHeader = (parent: string, name: string) => {
    const header = resolve(parent, name);
    headers.add(header);
    paths.add(header);
  };
  const search = (parent: string) => {
    if (searched.has(parent)) return;
    searched.add(parent);
    for (const name of included) addHeader(parent, name);
  };
  const include = (name: string) => {
    if (included.has(name)) return;
    included.add(name);
    for (const parent of searched) addHeader(parent, name);
  };
  // A command does not say which of a folder's sources it reads. A folder above the project may hold anything.
  const addCodeIn = async (dir: string) => {
    if (join(top, "/").startsWith(join(dir, "/")) || !statOf(dir)?.isDirectory) return;
    for (const one of await codeBelow(dir)) paths.add(one);
  };
  for (const path of paths) {
    const info = statOf(path);
    if (!info?.isFile || NO_SOURCE.test(path)) continue;
    if (sources.size >= SOURCES_MAX) {
      throw new NineError(
        "E2BIG",
        `${folder} has more than ${SOURCES_MAX} sources, so their changes cannot be followed`,
      );
    }
    sources.set(relative(top, path), await contentsOf(path));
    if (!(CODE.test(path) || headers.has(path)) || info.size > SCANNED_BYTES_MAX) continue;
    const text = await Deno.readTextFile(path).catch(() => "");
    const script = path === join(top, "build.json") ? /"script"\s*:\s*"([^"]+)"/.exec(text)?.[1] : undefined;
    for (const name of script ? SETTINGS : []) paths.add(join(top, name));
    for (const one of script ? await scriptSources(join(top, script)) : []) paths.add(one);
    for (const [, name] of text.matchAll(INCLUDE)) {
      addHeader(dirname(path), name);
      include(name);
    }
    const commands = COMMANDS.test(path) && !script ? text : "";
    for (const [, dir] of commands.matchAll(WORKING_FOLDER)) await addCodeIn(resolve(top, dir));
    for (const [, word] of commands.matchAll(WORD)) {
      const named = resolve(top, word);
      if (word.startsWith("-l")) include(`lib${word.slice(2)}.a`);
      else if (statOf(named)?.isDirectory) search(named);
      else if (word.startsWith("../") && CODE.test(word)) {
        paths.add(named);
        await addCodeIn(dirname(named));
      }
    }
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

/**
 * `read` are the real paths that the build has read. With the state from `before` the build, a save during it counts as a
 * change. The build itself writes the lock files.
 */
export async function recordBuild(
  folder: string,
  read?: readonly string[],
  before?: { startedMs: number; sources: Sources },
): Promise<void> {
  const top = await Deno.realPath(folder);
  const unlocked = Object.entries(before?.sources ?? {}).filter(([path]) => !LOCKS.includes(path));
  const sources = { ...await sourcesOf(folder), ...Object.fromEntries(unlocked) };
  const inputs: Sources = {};
  for (const path of new Set(read)) {
    const name = relative(top, path);
    if (Object.hasOwn(sources, name) || name === "") continue;
    const hash = await contentsOf(path);
    const savedMs = statOf(path)?.mtime?.getTime() ?? 0;
    const isSavedDuring = before && savedMs > before.startedMs && savedMs <= Date.now();
    inputs[name] = isSavedDuring && !LOCKS.includes(basename(path)) ? "saved during the build" : hash;
  }
  await Deno.writeTextFile(
    join(folder, RECORD_FILE),
    JSON.stringify({
      module: await moduleHash(folder),
      sources,
      inputs,
      hashedMs: before?.startedMs ?? Date.now(),
    }),
  );
}

/** A source that has changed since module.wasm was built. Contents decide, or times if another tool has built it. */
export async function changedSource(folder: string): Promise<string | undefined> {
  const record = await recordOf(folder);
  if (record) return (await changesSince(record, folder))[0];
  return Object.keys(await sourcesOf(folder))
    .find((path) => changedMs(folder, path) > changedMs(folder, "module.wasm") + COPY_MS);
}

/** Why module.wasm must be built again. Undefined if it is current. */
export async function whyStale(folder: string): Promise<string | undefined> {
  const changed = await changedSource(folder);
  if (changed === undefined) return undefined;
  const record = await recordOf(folder);
  // Records stored by 0.5.0 or older have no time, and fewer kinds of sources.
  return record?.hashedMs === 0 && !Object.hasOwn(record.sources, changed)
    ? `An earlier version of Lux9 made the last build, and did not record ${join(folder, changed)}`
    : `${join(folder, changed)} has changed since the last build`;
}

/** Whether the stored record of the build is from Lux9 0.5.0 or older. */
export async function isOldBuild(folder: string): Promise<boolean> {
  return (await recordOf(folder))?.hashedMs === 0;
}

/** A source that has changed since the last build, but has a time before it, as after `mv` or `rsync -a`. */
export async function backdatedSource(folder: string): Promise<string | undefined> {
  const record = statOf(join(folder, "module.wasm")) && await recordOf(folder);
  if (!record) return undefined;
  return (await changesSince(record, folder)).find((path) =>
    (Object.hasOwn(record.sources, path) || Object.hasOwn(record.inputs, path)) &&
    !LOCKS.includes(basename(path)) &&
    statOf(`${folder}/${path}`)?.isFile && changedMs(folder, path) < record.hashedMs - CLOCK_TICK_MS
  );
}

/** Undefined unless the record is that of the present module. */
async function recordOf(folder: string): Promise<z.infer<typeof RECORD> | undefined> {
  const file = join(folder, RECORD_FILE);
  const record = (statOf(file)?.size ?? 0) > RECORD_BYTES_MAX
    ? undefined
    : await Deno.readTextFile(file).then((text) => RECORD.parse(JSON.parse(text))).catch(() => undefined);
  return record?.module === await moduleHash(folder) ? record : undefined;
}

async function changesSince({ sources, inputs }: z.infer<typeof RECORD>, folder: string): Promise<string[]> {
  const now = await sourcesOf(folder);
  const changed = Object.keys({ ...now, ...sources }).filter((path) => now[path] !== sources[path]);
  for (const [path, hash] of Object.entries(inputs)) {
    if (await contentsOf(`${folder}/${path}`) !== hash) changed.push(path);
  }
  return changed;
}

/** A hash of a file's bytes, or of the names in a folder. */
async function contentsOf(path: string): Promise<string> {
  const info = statOf(path);
  if (info?.isDirectory) return createHash("sha256").update((await namesIn(path)).join("/")).digest("hex");
  return info?.isFile ? await hashOf(path, `${info.size} ${info.mtime?.getTime()}`) : "missing";
}

function changedMs(folder: string, path: string): number {
  return statOf(`${folder}/${path}`)?.mtime?.getTime() ?? 0;
}

async function moduleHash(folder: string): Promise<string> {
  return createHash("sha256").update(await Deno.readFile(join(folder, "module.wasm"))).digest("hex");
}
