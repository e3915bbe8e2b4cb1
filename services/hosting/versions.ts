/**
 * A version of a server is a copy of its code in the home, in `versions/DIGEST`. So restarts and rollbacks run the code that
 * was added, whatever happens to its source. A pin, `versions/KEY.json`, leads from an entry of lux9.yaml to its copy.
 */
import { createHash } from "node:crypto";
import { readdir, rm } from "node:fs/promises";
import { dirname, join, relative, resolve } from "node:path";
import {
  Errno,
  errnoOf,
  exists,
  ignoreErrno,
  isWithin,
  NineError,
  reasonOf,
  replaceFile,
} from "../../os/mod.ts";
import { copyCode, lockedFolders } from "../../sdk/launch/mod.ts";
import { readMounts } from "../../servers/host/mod.ts";
import { codeIndex, Generations, type WantedServer } from "../../node/config/mod.ts";
import { canRunInPlace, changedLiveCode, copyProgram, programOf, sourceFile } from "./programs/mod.ts";
import { foldersOf } from "./server_home.ts";
import { packageFolder, pinIn } from "../../node/config/schema/package_pins.ts";

export interface Version {
  readonly digest: string;
  /** The copy, and the module or program in it. */
  readonly folder: string;
  readonly main: string;
  /** The folder that the copy was made from. Absent in a copy that Lux9 0.3.0 has stored. */
  readonly original?: string;
  /** Makes the entry run this copy from now on. Absent if it does already. */
  pin?(): Promise<void>;
}

interface Pin {
  /** As in the entry. It differs from `digest` if the copy was made on another machine than the entry. */
  readonly version?: string;
  readonly digest: string;
  /** Relative to the copy. */
  readonly main: string;
  /** Absent in the pins that Lux9 0.3.0 has stored, whose copies have only one file of a program. */
  readonly isWhole?: boolean;
}

const KEPT_VERSIONS = 10;
const DIGEST_LENGTH = 16;
const NAMED_FILES_MAX = 5;

/** Copies an entry's code as it is now, on the owner's word. Returns its `version`; undefined if the code runs in place. */
export async function keepVersion(
  home: string,
  name: string,
  entry: WantedServer,
  warn?: (text: string) => void,
): Promise<string | undefined> {
  const source = sourceFile(home, entry);
  if (source === undefined) return undefined;
  const mayStay = canRunInPlace(home, entry, source);
  function stay(reason: string): undefined {
    warn?.(`${source} runs in place, so a swap has no way back to this code. ${reason}`);
  }
  // It may create files beside itself, which it could not do in a copy.
  if (mayStay && programOf(home, entry, source).write.some((folder) => isWithin(source, folder))) {
    return stay("It may write to its own folder: let it write only to a subfolder");
  }
  const gaps = new Set<string>();
  const copied = await copy(home, name, entry, source, (text) => gaps.add(text)).catch((thrown) => {
    if (!mayStay || errnoOf(thrown) !== Errno.EFBIG) throw thrown;
    return stay(reasonOf(thrown));
  });
  if (copied === undefined) return undefined;
  if (gaps.size > 0) {
    const rest = gaps.size > NAMED_FILES_MAX ? `. The same goes for ${gaps.size - NAMED_FILES_MAX} more` : "";
    warn?.([...gaps].slice(0, NAMED_FILES_MAX).join(". ") + rest);
  }
  const { digest, main } = copied;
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
  const pinned = await readPin(home, name, entry);
  const source = runsInPlace(home, entry, pinned) ? undefined : sourceFile(home, entry);
  // Code that is not copied cannot be approved either.
  for (const word of entry.exec?.filter((_, i, all) => !source || i !== codeIndex(all)) ?? []) {
    if (!word.startsWith("/") || !await isInLux9Mount(word) || !(await Deno.stat(word)).isFile) continue;
    throw new NineError(
      "EPERM",
      `${word} is in a mount of Lux9, where others may change it: run a copy of it`,
    );
  }
  if (source === undefined) return undefined;
  if (pinned) return pinned;
  if (entry.module) await checkNpmrc(name, source);
  const { digest, folder, main, original } = await copy(home, name, entry, source);
  if (digest !== entry.version) {
    const top = topOf(await Deno.realPath(source), relative(folder, main));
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
  return { digest, folder, main, original, pin: () => writePin(home, name, entry, digest, main) };
}

/** Whether the home has the copy that an entry runs. */
export async function hasCopy(home: string, name: string, entry: WantedServer): Promise<boolean> {
  const pinned = await readPin(home, name, entry);
  return pinned !== undefined && !runsInPlace(home, entry, pinned);
}

/** A warning for a rollback to this entry, if its copy may load code that has changed since. */
export async function liveCodeWarning(
  home: string,
  name: string,
  entry: WantedServer,
): Promise<string | undefined> {
  const pinned = entry.exec && await readPin(home, name, entry);
  const source = sourceFile(home, entry);
  if (!pinned || !source) return undefined;
  const files = await changedLiveCode(programOf(home, entry, source), {
    ...pinned,
    original: pinned.original ?? dirname(source),
  });
  if (files.length === 0) return undefined;
  const list = files.slice(0, NAMED_FILES_MAX).join(", ") +
    (files.length > NAMED_FILES_MAX ? " and more" : "");
  return `The rollback may be incomplete. This code has changed, and the server can load it from outside the node's copy: ${list}. ` +
    `If the server uses it, restore it and run lux9 server restart ${name}`;
}

function runsInPlace(home: string, entry: WantedServer, pinned: Version | undefined): boolean {
  const source = sourceFile(home, entry);
  if (source === undefined) return true;
  return canRunInPlace(home, entry, source) && (pinned ? pinned.original : entry.version) === undefined;
}

/** An .npmrc can send the node's variables to any host, and it is read before the code's digest is known. */
async function checkNpmrc(name: string, source: string): Promise<void> {
  for (let folder = dirname(source); folder !== "/"; folder = dirname(folder)) {
    if (!await isInLux9Mount(join(folder, ".npmrc"))) continue;
    throw new NineError(
      "EPERM",
      `${folder}/.npmrc is in a mount of Lux9, where others may change it: read it and the code, then run lux9 server swap ${name}`,
    );
  }
}

/** The folder below which `source` has the relative path `main`. */
function topOf(source: string, main: string): string {
  return resolve(source, ...main.split("/").map(() => ".."));
}

/** Throws if the entry has neither a copy nor a source. */
export async function checkCode(home: string, name: string, entry: WantedServer): Promise<void> {
  const source = sourceFile(home, entry);
  if (source !== undefined && !await readPin(home, name, entry)) await checkIsFile(source);
}

/** For going back to an earlier configuration. Throws if the entry's version is lost, so that other code would run in its place. */
export async function checkVersion(home: string, name: string, entry: WantedServer): Promise<void> {
  const found = entry.version && await versionOf(home, name, entry);
  if (!found || !found.pin || found.digest === entry.version) return;
  throw new NineError(
    "ENOENT",
    `The node has no copy of version ${entry.version}, and its source has changed: restore the source first`,
  );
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
  const { versions, history, locked } = foldersOf(home, name);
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
  if (unused.length > 0 && exists(locked)) await prunePackages(versions, locked);
}

/** Removes the npm packages that no copy locks any more. */
async function prunePackages(versions: string, locked: string): Promise<void> {
  const unused = new Set((await readdir(locked)).map((name) => join(locked, name)));
  for (const name of await readdir(versions)) {
    const folders = await ignoreErrno(["ENOTDIR"], lockedFolders(join(versions, name), locked));
    if (folders) unused.delete(folders.top);
  }
  for (const folder of unused) await rm(folder, { recursive: true, force: true });
}

async function copy(
  home: string,
  name: string,
  entry: WantedServer,
  source: string,
  warn?: (text: string) => void,
): Promise<Version> {
  const { module } = entry;
  if (!module) await checkIsFile(source);
  const folders = foldersOf(home, name);
  await Deno.mkdir(folders.versions, { recursive: true, mode: 0o700 });
  const draft = await Deno.makeTempDir({ dir: folders.versions, prefix: "draft-" });
  try {
    const pin = pinIn(module);
    const within = pin && resolve(home, packageFolder(pin));
    const code = module
      ? await copyCode(source, draft, folders, within)
      : await copyProgram(programOf(home, entry, source), draft, warn);
    const digest = code.digest.slice(0, DIGEST_LENGTH);
    const folder = join(folders.versions, digest);
    await Deno.rename(draft, folder).catch((thrown) => Deno.stat(folder).catch(() => Promise.reject(thrown)));
    const main = relative(draft, code.module);
    return { digest, folder, main: join(folder, main), original: topOf(source, main) };
  } finally {
    await Deno.remove(draft, { recursive: true }).catch(() => {});
  }
}

async function checkIsFile(source: string): Promise<void> {
  const { isFile } = await Deno.stat(source).catch((thrown) => {
    throw new NineError(errnoOf(thrown), `Cannot read ${source} on the node's machine`);
  });
  if (!isFile) throw new NineError("EINVAL", `${source} is not a file`);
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
    isWhole: true,
  };
  return replaceFile(pinFile(home, name, entry), JSON.stringify(pin));
}

async function readPin(home: string, name: string, entry: WantedServer): Promise<Version | undefined> {
  try {
    const { digest, main, isWhole }: Pin = JSON.parse(await Deno.readTextFile(pinFile(home, name, entry)));
    const folder = join(foldersOf(home, name).versions, digest);
    await Deno.stat(join(folder, main));
    const source = isWhole ? sourceFile(home, entry) : undefined;
    return { digest, folder, main: join(folder, main), original: source && topOf(source, main) };
  } catch {
    return undefined;
  }
}

async function isInLux9Mount(path: string): Promise<boolean> {
  const real = await Deno.realPath(path).catch(() => undefined);
  return real !== undefined &&
    readMounts().some((mount) => mount.type === "fuse.lux9" && real.startsWith(`${mount.path}/`));
}
