import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { isMeasuring, measure } from "../../machine/mod.ts";
import { FD, type Load } from "../../sdk/control/mod.ts";
import { denoCommand, linkPackages, lockedFolders, makeCache, readImports } from "../../sdk/launch/mod.ts";
import type { Claim } from "../../servers/remote/mod.ts";
import { type ConfinedOptions, type Grants, landlockAbi } from "../../lib/supervisor/confine/mod.ts";
import { codeIndex, type WantedServer } from "../../node/config/mod.ts";
import { type DeviceWatch, driverLaunch } from "./devices/driver_launch.ts";
import { keepLinking, languageOf, linkData, pathIn, programOf } from "./programs/mod.ts";
import { AUTOMERGE_BYTES_MAX, documentPackages } from "./built_in_packages.ts";
import { claimOf, isPlainStore } from "./claims.ts";
import { foldersOf, readSecrets, secretsFolder } from "./server_home.ts";
import type { ServerLog } from "./server_log.ts";
import { type Version, versionOf } from "./versions.ts";
import type { DeviceEntry } from "./devices/settings.ts";
import type { ServiceContext } from "../../node/service/declaration.ts";

/** All that an instance needs to start. */
export interface Launch {
  readonly process: Omit<ConfinedOptions, "descriptors">;
  /** Absent for a program that speaks 9P on its standard input and output. */
  readonly load?: Load;
  readonly attach: Claim & { readonly aname?: string };
  /** It gets `FD.sockets`. */
  readonly handsOver?: boolean;
  /** The digest of the copy that runs. */
  readonly version?: string;
  /** Of a driver whose device can be unplugged. */
  readonly watch?: DeviceWatch;
  /** Keeps the links from a program's copy to its data up to date, until the process has ended. */
  followData?(ended: Promise<unknown>): Promise<void>;
  /** Pins a copy that was made for this start. Until one works, each start takes the source anew, so a fix is picked up. */
  onReady?(): Promise<void>;
}

/** Finds an entry's code and secrets, and makes its folders. */
export async function launchOf(
  name: string,
  entry: WantedServer,
  { home, users: { owner, principals }, owned, declared }: ServiceContext,
  log: ServerLog,
): Promise<Launch> {
  const folders = foldersOf(home, name);
  const { state } = folders;
  const secretNames = entry.grants?.secrets ?? [];
  const [version, secrets] = await Promise.all([
    versionOf(home, name, entry),
    readSecrets(home, secretNames),
    Deno.mkdir(state, { recursive: true, mode: 0o700 }),
  ]);
  const [locked, importMap] = version && entry.module
    ? await Promise.all([lockedFolders(version.folder, folders.locked), readImports(version.folder)])
    : [];
  const { cache, packages } = locked ?? folders;
  log.hide(Object.values(secrets));
  if (version?.pin && entry.version !== undefined && entry.version !== version.digest) {
    log.add(
      "lux9",
      `this data directory has no copy of version ${entry.version}: the source is now ${version.digest}`,
    );
  }
  const driver = entry.builtin?.startsWith("dev/")
    ? await driverLaunch(entry.options as DeviceEntry)
    : undefined;
  const grants = { ...machineGrants(entry, home), ...driver?.grants };
  const attach = { ...claimOf(owner, entry, principals), aname: entry.aname };
  const process = {
    name,
    home,
    ownNames: declared.home,
    stateFolder: state,
    limits: entry.limits,
    grants,
    withoutLandlock: entry.withoutLandlock,
  };
  const launch = { attach, version: version?.digest, onReady: version?.pin, watch: driver?.watch };
  if (entry.exec) {
    // A script behind flags that runs in place is an argument like any other.
    const at = version || codeIndex(entry.exec) === 1 ? codeIndex(entry.exec) : 0;
    const command = entry.exec.map((word, i) =>
      i === at && version ? version.main : i <= at && word.includes("/") ? pathIn(home, word) : word
    );
    // systemd uses this variable for credentials, so many programs know it.
    const env = secretNames.length > 0 ? { CREDENTIALS_DIRECTORY: secretsFolder(home) } : undefined;
    const code = secretNames.map((secret) => join(secretsFolder(home), secret));
    if (at > 0 && command[at].includes("/")) code.push(command[at]);
    if (version) code.push(version.folder);
    const { others = [], followData } = version ? await prepareProgram(home, entry, version) : {};
    if (isMeasuring()) {
      const programs = command.slice(0, at + 1).filter((word) => word.startsWith("/"));
      await measure({ kind: "server", name, words: command, code: [...programs, ...others], cache });
    }
    return { ...launch, followData, process: { ...process, command, env, code } };
  }
  if (locked) await linkPackages(locked);
  if (isMeasuring()) {
    await measure(
      version
        ? {
          kind: "server",
          name,
          words: [version.main],
          code: [version.main, version.folder, join(cache, "npm")],
          cache,
        }
        : { kind: "built-in", name, words: [entry.builtin ?? name], code: [], cache },
    );
  }
  // Measuring empties the cache.
  await makeCache(cache);
  const isHost = entry.builtin === "host";
  const handsOver = entry.part === "/net";
  const isTrusted = isHost || handsOver || driver !== undefined || grants.unconfined === true;
  // Deno refuses SQLite's VACUUM and native addons unless it allows everything. The kernel confines the module as it does any program.
  const allowsAll = isTrusted || version !== undefined && landlockAbi() > 0;
  const builtIn = entry.builtin === "documents" ? documentPackages() : undefined;
  const own = version ? [version.folder, packages] : builtIn?.folders ?? [];
  const { words, env, runtime } = denoCommand(cache, {
    read: [...own, ...await withRealPaths(grants.read ?? [])],
    write: await withRealPaths([state, ...grants.write ?? [], ...grants.devices ?? []]),
    net: grants.network || grants.unconfined ? ["*:*"] : [...grants.connect ?? [], ...grants.listen ?? []],
    allowsAll,
    wasmBytesMax: builtIn && AUTOMERGE_BYTES_MAX,
  }, {
    importMap: builtIn ? { imports: builtIn.imports, scopes: {} } : importMap,
    lockFile: locked?.lockFile,
  });
  const gid = principals.gid(owned.gid);
  return {
    ...launch,
    handsOver,
    process: { ...process, command: words, env, code: [...runtime, ...own], cacheFolder: cache },
    load: {
      kind: "load",
      name,
      // Deno opens no SQLite database through a symlink.
      stateFolder: await Deno.realPath(state),
      secrets,
      keepsFfi: isTrusted,
      allowsAll,
      module: version
        ? pathToFileURL(version.main).href
        : entry.main ?? import.meta.resolve(`../../servers/${entry.builtin}/main.ts`),
      options: isHost
        ? { folder: grants.write![0] }
        : { ...entry.options, ...driver?.options, ...handsOver && { handOverFd: FD.sockets } },
      owner: {
        name: attach.uname,
        uid: attach.nUname,
        group: isPlainStore(entry) ? `gid:${gid}` : owned.gid,
        gid,
      },
    },
  };
}

/** Links a program's copy to the data that it is granted now. `others` are the files of the copy other than the program. */
async function prepareProgram(
  home: string,
  entry: WantedServer,
  { folder, main, original }: Version,
): Promise<{ others?: string[] } & Pick<Launch, "followData">> {
  if (original === undefined) return {};
  const { interpreter, read, write } = programOf(home, entry, main);
  const granted = [...read, ...write];
  const language = await languageOf(main, interpreter);
  const files = await linkData(folder, original, granted, language);
  return {
    others: files.filter((file) => file !== main).sort(),
    followData: (ended) => keepLinking(folder, original, granted, language, ended),
  };
}

/** The grants that the kernel enforces, with absolute paths. */
export function machineGrants({ grants = {} }: WantedServer, home: string): Grants {
  const { tree: _tree, secrets: _secrets, ...rest } = grants;
  const paths = (list: readonly string[] | undefined) => list?.map((path) => pathIn(home, path));
  return { ...rest, read: paths(rest.read), write: paths(rest.write), devices: paths(rest.devices) };
}

/** Deno compares paths as text, and a server may resolve a symlink before it opens a file. */
async function withRealPaths(paths: readonly string[]): Promise<string[]> {
  const real = await Promise.all(paths.map((path) => Deno.realPath(path).catch(() => path)));
  return [...new Set([...paths, ...real])];
}
