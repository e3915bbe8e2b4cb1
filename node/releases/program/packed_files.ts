import { basename, dirname } from "node:path";
import { exists, NineError, PROGRAM_ROOT } from "../../../os/mod.ts";

const PATHS_MAX = 50_000;
const PACKAGES = ".lux9/deno-dir/npm";
/** Deno keeps a package in REGISTRY/NAME/VERSION. The registry of a mirror may have several folders. */
export const PACKAGE_FOLDER = /^\.lux9\/deno-dir\/npm\/.+?\/((?:@[^/]+\/)?[^/]+)\/(\d+\.\d+\.\d[^/]*)\//;
/** npm packs these whatever `files` says. */
const ALWAYS_PACKED = ["lux9", "package.json", "README.md"];

/** Only a bundle has all parts in its folder: npm and the launcher keep some elsewhere. */
export interface Installation {
  readonly folder: string;
  readonly deno: string;
  /** The folder `npm` of DENO_DIR. */
  readonly packages: string;
  /** The path of libwasmtime.so, in a folder that is named after its version. */
  readonly wasmtime?: string;
}

export function ownInstallation(): Installation {
  return {
    folder: PROGRAM_ROOT,
    deno: Deno.execPath(),
    packages: `${Deno.env.get("DENO_DIR") ?? `${PROGRAM_ROOT}/.lux9/deno-dir`}/npm`,
    wasmtime: Deno.env.get("LUX9_WASMTIME_INSTALLED"),
  };
}

/** For each path of a bundle, the installation's file that belongs there. */
export async function packedFiles(
  { folder, deno, packages, wasmtime }: Installation,
): Promise<Map<string, string>> {
  const json = async (name: string) => JSON.parse(await Deno.readTextFile(`${folder}/${name}`));
  const isPacked = packedBy([...(await json("package.json")).files, ...ALWAYS_PACKED]);
  // The versions of a package's peers follow its own.
  const locked = new Set(
    Object.keys((await json("deno.lock")).npm).map((id) => id.replace(/(@\d[^_]*)_.*/, "$1")),
  );
  const isLocked = (path: string) => {
    const [, name, version] = PACKAGE_FOLDER.exec(path) ?? [];
    return name === undefined || locked.has(`${name}@${version}`);
  };
  const files = new Map([[`.lux9/deno-${Deno.version.deno}/deno`, deno]]);
  async function add(source: string, prefix: string): Promise<void> {
    for (
      const path of await pathsBelow(source, (path) => isPacked(prefix + path) && isLocked(prefix + path))
    ) {
      files.set(prefix + path, `${source}/${path}`);
    }
  }
  await add(folder, "");
  await add(packages, `${PACKAGES}/`);
  if (wasmtime && exists(wasmtime)) await add(dirname(wasmtime), `.lux9/${basename(dirname(wasmtime))}/`);
  return files;
}

/** The relative paths of all entries but folders. `isTaken` gets a folder's path with a slash at its end. */
export async function pathsBelow(top: string, isTaken: (path: string) => boolean): Promise<string[]> {
  const paths: string[] = [];
  const folders = [""];
  for (const folder of folders) {
    for await (const { name, isDirectory } of Deno.readDir(`${top}/${folder}`)) {
      const path = folder + name + (isDirectory ? "/" : "");
      if (isTaken(path)) (isDirectory ? folders : paths).push(path);
    }
    if (paths.length + folders.length > PATHS_MAX) {
      throw new NineError("EFBIG", `${top} has more than ${PATHS_MAX} files, so it is no release`);
    }
  }
  return paths;
}

/** Whether `files` of package.json takes a path: the last pattern that matches it, or a folder above it, decides. */
export function packedBy(files: readonly string[]): (path: string) => boolean {
  const syntax: Readonly<Record<string, string>> = {
    "**/": "(?:.*/)?",
    "*": "[^/]*",
    "{": "(?:",
    ",": "|",
    "}": ")",
    ".": "\\.",
  };
  const rules = files.map((pattern) => {
    const source = pattern.replace(/^!/, "").replace(/\*\*\/|[*{,}.]/g, (token) => syntax[token]);
    return { takes: !pattern.startsWith("!"), regExp: new RegExp(`^${source}(?:(?<=/)|/|$)`) };
  });
  return (path) => rules.findLast(({ regExp }) => regExp.test(path))?.takes ?? false;
}
