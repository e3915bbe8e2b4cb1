/**
 * A version of a server is a copy of its code in the home, in `versions/DIGEST`. So restarts and rollbacks run the code that
 * was added, whatever happens to its source. A pin, `versions/KEY.json`, leads from an entry of lux9.yaml to its copy.
 */
import { createHash } from "node:crypto";
import { readdir, rm } from "node:fs/promises";
import { basename, join, relative, resolve } from "node:path";
import { errnoOf, exists, NineError, replaceFile } from "../../os/mod.ts";
import { copyCode } from "../../sdk/launch/mod.ts";
import { readMounts } from "../../servers/host/mod.ts";
import { codeIndex, Generations, type WantedServer } from "../../node/config/mod.ts";
import { withUserFolder } from "../../node/users/mod.ts";
import { foldersOf } from "./server_home.ts";
import { packageFolder, pinIn } from "../../node/config/schema/package_pins.ts";

export interface Version {
  readonly digest: string;
  /** The copy, and the module or program in it. */
  readonly folder: string;
  readonly main: string;
  /** Makes the entry run this copy from now on. Absent if it does already. */
  pin?(): Promise<void>;
}

interface Pin {
  /** As in the entry. It differs from `digest` if the copy was made on another machine than the entry. */
  readonly version?: string;
  readonly digest: string;
  /** Relative to the copy. */
  readonly main: string;
}

const KEPT_VERSIONS = 10;
const DIGEST_LENGTH = 16;
const PROGRAM_BYTES_MAX = 512 * 1024 * 1024;
/** Programs here are kept up to date by the machine's packages, and often need files beside them. */
const INSTALLED = /^\/(usr|s?bin|opt|nix|gnu|snap)\/|\/s?bin\/[^/]+$/;

/** Copies an entry's code as it is now, on the owner's word. Returns its `version`; undefined where there is nothing to copy. */
export async function keepVersion(
  home: string,
  name: string,
  entry: WantedServer,
): Promise<string | undefined> {
  const source = sourceFile(home, entry);
  if (source === undefined) return undefined;
  const { digest, main } = await copy(home, name, entry, source);
  await writePin(home, name, { ...entry, version: digest }, digest, main);
  // A failure only leaves old copies in place.
  await prune(home, name).catch(() => {});
  return digest;
}

/** The copy that an entry runs. If the home has none, as on a new machine, it is made from the source. */
export async function versionOf(
  home: string,
  name: string,
  entry: WantedServer,
): Promise<Version | undefined> {
  const source = sourceFile(home, entry);
  // Code that is not copied cannot be approved either.
  for (const word of entry.exec?.filter((_, i, all) => !source || i !== codeIndex(all)) ?? []) {
    if (!word.startsWith("/") || !await isInLux9Mount(word) || !(await Deno.stat(word)).isFile) continue;
    throw new NineError(
      "EPERM",
      `${word} is in a mount of Lux9, where others may change it: run a copy of it`,
    );
  }
  if (source === undefined) return undefined;
  const pinned = await readPin(home, name, entry);
  if (pinned) return pinned;
  const { digest, folder, main } = await copy(home, name, entry, source);
  if (digest !== entry.version) {
    const top = resolve(await Deno.realPath(source), ...relative(folder, main).split("/").map(() => ".."));
    for (
      const file of [
        source,
        ...(await readdir(folder, { recursive: true })).map((one) => join(top, one)),
      ]
    ) {
      if (!await isInLux9Mount(file)) continue;
      throw new NineError(
        "EPERM",
        `${file} is in a mount of Lux9, where others may change it, and this code was not approved here: ` +
          `read it, then write version: "${digest}" into the server's entry and run lux9 apply`,
      );
    }
  }
  return { digest, folder, main, pin: () => writePin(home, name, entry, digest, main) };
}

/** Throws if the entry has neither a copy nor a source. */
export async function checkCode(home: string, name: string, entry: WantedServer): Promise<void> {
  const source = sourceFile(home, entry);
  if (source !== undefined && !await readPin(home, name, entry)) await sizeOf(source);
}

/** The digest of the copy that an entry would run instead of its source, if its `version` does not say so. */
export async function unnamedCopy(
  home: string,
  name: string,
  entry: WantedServer,
): Promise<string | undefined> {
  const digest = (await readPin(home, name, entry))?.digest;
  return digest === entry.version ? undefined : digest;
}

/** Makes an entry that does not name its copy take its source anew, after that copy has failed. */
export async function unpin(home: string, name: string, entry: WantedServer): Promise<void> {
  if (await unnamedCopy(home, name, entry)) await rm(pinFile(home, name, entry), { force: true });
}

/** Whether the entry's source can be read now. */
export function hasSource(home: string, entry: WantedServer): boolean {
  const source = sourceFile(home, entry);
  return source !== undefined && exists(source);
}

/** Removes the copies that are old, and that no configuration and no history of swaps names, so that every rollback finds its code. */
async function prune(home: string, name: string): Promise<void> {
  const { versions, history } = foldersOf(home, name);
  const names = await readdir(versions).catch(() => []);
  const pins = await Promise.all(
    names.filter((one) => one.endsWith(".json")).map(async (one) => {
      const file = join(versions, one);
      const [text, { mtime }] = await Promise.all([Deno.readTextFile(file), Deno.stat(file)]);
      return { file, timeMs: Number(mtime), ...JSON.parse(text) as Pin };
    }),
  );
  const old = pins.sort((a, b) => b.timeMs - a.timeMs).slice(KEPT_VERSIONS);
  if (old.length === 0) return;
  const generations = new Generations(home);
  const files = [
    join(home, "lux9.yaml"),
    ...generations.index.generations.map(({ number }) => generations.fileOf(number)),
  ];
  const named = await Promise.all(files.map((file) => Deno.readTextFile(file)));
  named.push(await Deno.readTextFile(history).catch(() => ""));
  const unused = old.filter(({ version }) =>
    version !== undefined && !named.some((text) => text.includes(version))
  );
  for (const { file, digest } of unused) {
    await rm(file, { force: true });
    if (pins.some((pin) => pin.digest === digest && !unused.includes(pin))) continue;
    await rm(join(versions, digest), { recursive: true, force: true });
  }
}

/** The module, or a program or script. One that is installed, or in a folder that the server may read, runs in place. */
export function sourceFile(home: string, { module, exec, grants }: WantedServer): string | undefined {
  const pathOf = (text: string) => resolve(home, withUserFolder(text));
  if (module !== undefined) return pathOf(module);
  const word = exec?.[codeIndex(exec)];
  if (word === undefined || !word.includes("/")) return undefined;
  const path = pathOf(word);
  const isInPlace = INSTALLED.test(path) ||
    grants?.read?.some((folder) => path.startsWith(`${pathOf(folder)}/`));
  return isInPlace ? undefined : path;
}

async function copy(home: string, name: string, { module }: WantedServer, source: string): Promise<Version> {
  const folders = foldersOf(home, name);
  await Deno.mkdir(folders.versions, { recursive: true, mode: 0o700 });
  const draft = await Deno.makeTempDir({ dir: folders.versions, prefix: "draft-" });
  try {
    const pin = pinIn(module);
    const within = pin && resolve(home, packageFolder(pin));
    const code = module ? await copyCode(source, draft, folders, within) : await copyProgram(source, draft);
    const digest = code.digest.slice(0, DIGEST_LENGTH);
    const folder = join(folders.versions, digest);
    await Deno.rename(draft, folder).catch((thrown) => Deno.stat(folder).catch(() => Promise.reject(thrown)));
    return { digest, folder, main: join(folder, relative(draft, code.module)) };
  } finally {
    await Deno.remove(draft, { recursive: true }).catch(() => {});
  }
}

async function copyProgram(source: string, into: string): Promise<{ module: string; digest: string }> {
  const size = await sizeOf(source);
  if (size > PROGRAM_BYTES_MAX) {
    throw new NineError(
      "EFBIG",
      `${source} has ${size} bytes; the limit is ${PROGRAM_BYTES_MAX}: install it`,
    );
  }
  const module = join(into, basename(source));
  const bytes = await Deno.readFile(source);
  await replaceFile(module, bytes);
  await Deno.chmod(module, 0o700);
  const contents = new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));
  return {
    module,
    digest: createHash("sha256").update(`${basename(source)}\0`).update(contents).digest("hex"),
  };
}

async function sizeOf(source: string): Promise<number> {
  const { isFile, size } = await Deno.stat(source).catch((thrown) => {
    throw new NineError(errnoOf(thrown), `Cannot read ${source} on the node's machine`);
  });
  if (!isFile) throw new NineError("EINVAL", `${source} is not a file`);
  return size;
}

/** By the source as it is written, so that a changed `module` never runs the old copy, and a home can be moved. */
function pinFile(home: string, name: string, { module, exec, version }: WantedServer): string {
  const key = createHash("sha256").update(JSON.stringify([module, exec?.[codeIndex(exec)], version])).digest(
    "hex",
  );
  return join(foldersOf(home, name).versions, `${key.slice(0, 32)}.json`);
}

function writePin(
  home: string,
  name: string,
  entry: WantedServer,
  digest: string,
  main: string,
): Promise<void> {
  const pin: Pin = {
    version: entry.version,
    digest,
    main: relative(join(foldersOf(home, name).versions, digest), main),
  };
  return replaceFile(pinFile(home, name, entry), JSON.stringify(pin));
}

async function readPin(home: string, name: string, entry: WantedServer): Promise<Version | undefined> {
  try {
    const { digest, main }: Pin = JSON.parse(await Deno.readTextFile(pinFile(home, name, entry)));
    const folder = join(foldersOf(home, name).versions, digest);
    await Deno.stat(join(folder, main));
    return { digest, folder, main: join(folder, main) };
  } catch {
    return undefined;
  }
}

async function isInLux9Mount(path: string): Promise<boolean> {
  const real = await Deno.realPath(path).catch(() => undefined);
  return real !== undefined &&
    readMounts().some((mount) => mount.type === "fuse.lux9" && real.startsWith(`${mount.path}/`));
}
