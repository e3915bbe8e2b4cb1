/** Decides what the sandbox's root contains, as arguments of bubblewrap. */
import { dirname } from "node:path";
import { isWithin, joinPath } from "../../os/mod.ts";
import { refuseTarget } from "./bind.ts";

export interface Mount {
  /** A real path, as bubblewrap sees it. */
  readonly source: string;
  readonly target: string;
  readonly isDirectory: boolean;
  readonly readOnly: boolean;
  /** It is a folder of the machine, so it may contain symlinks and hidden folders. */
  readonly isOfMachine?: boolean;
}

export interface Layout {
  /** An unpacked image that replaces the machine's programs. */
  readonly image?: string;
  readonly mounts: readonly Mount[];
  /** Real paths of folders that no mount may show. */
  readonly hidden: readonly string[];
  /** An empty folder to cover them with. */
  readonly empty: string;
  readonly alias?: Alias;
}

/** A symlink that is made if its place is free. */
interface Alias {
  readonly path: string;
  readonly target: string;
  /** The mounts that start empty, so that they may hold it. */
  readonly scratch: readonly Mount[];
}

const PROGRAMS = ["/usr", "/bin", "/sbin", "/lib", "/lib32", "/lib64", "/nix/store", "/gnu/store"];
/** The parts of /etc that programs need to start. The rest may hold secrets, which root's program could read. */
const SETTINGS = new RegExp(
  "^(alternatives|ld\\.so\\..*|localtime|timezone|os-release|debian_version|locale\\.alias|nsswitch\\.conf|host\\.conf|" +
    "gai\\.conf|protocols|services|mime\\.types|magic|terminfo|inputrc|fonts|ca-certificates|crypto-policies|" +
    "java.*|python3.*|perl|maven|texmf|R|vim)$",
);
const CERTIFICATES = [
  "ssl/certs",
  "ssl/cert.pem",
  "ssl/openssl.cnf",
  "pki/ca-trust",
  "pki/tls/certs",
  "pki/tls/cert.pem",
];
/** An image's own are empty, or left from its build. */
const OF_KERNEL = ["/proc", "/dev", "/sys"];
/** Every sandbox has mounts below these. Images of Fedora's bootc and of OpenWrt have a symlink there, which a folder replaces. */
const ALWAYS_FOLDERS = ["/home", "/var"];

/** Throws EINVAL for a target that lies behind a symlink or a file. */
export async function layoutArguments({ image, mounts, hidden, empty, alias }: Layout): Promise<string[]> {
  const shown = image === undefined
    ? [...await showAll("", PROGRAMS, mounts), ...await settings(mounts)]
    : await showAll(
      image,
      (await childrenOf(image, "/")).filter((path) => !OF_KERNEL.includes(path)),
      mounts,
    );
  const all = [...shown.filter((one) => "source" in one), ...mounts].sort((a, b) =>
    a.target.length - b.target.length
  );
  const holderOf = (target: string, self?: Mount) =>
    all.findLast((one) => one !== self && isWithin(target, one.target));
  for (const mount of mounts) await checkWay(holderOf(mount.target, mount), mount.target);
  const covers = all.filter(({ isOfMachine }) => isOfMachine).flatMap((mount) =>
    hidden.filter((path) => isWithin(path, mount.source))
      .map((path) => joinPath(mount.target, path.slice(mount.source.length)))
      .filter((target) => holderOf(target) === mount)
  );
  return [
    ...["--proc", "/proc", "--dev", "/dev"],
    ...shown.flatMap((one) => "source" in one ? [] : one),
    ...all.flatMap(({ source, target, readOnly }) => [readOnly ? "--ro-bind" : "--bind", source, target]),
    ...covers.flatMap((target) => ["--ro-bind", empty, target]),
    ...alias && image === undefined && isFree(alias, mounts) ? ["--symlink", alias.target, alias.path] : [],
    // A write outside the binds fails, rather than being lost unnoticed.
    ...["--remount-ro", "/dev", "--remount-ro", "/"],
  ];
}

/** Bubblewrap follows symlinks on the way to the alias, so that way may cross only folders that it has made itself. */
function isFree({ path, scratch }: Alias, mounts: readonly Mount[]): boolean {
  if (!/^\/[^\0]{1,1023}$/.test(path) || joinPath(path) !== path) return false;
  const bound = mounts.filter((mount) => !scratch.includes(mount)).map(({ target }) => target);
  const taken = [...PROGRAMS, ...OF_KERNEL, "/etc", ...bound];
  return !taken.some((other) => isWithin(path, other) || isWithin(other, path)) &&
    !scratch.some(({ target }) => isWithin(target, path));
}

/** A mount, or the arguments that make a directory or a symlink. */
type Shown = Mount | string[];

async function showAll(root: string, paths: readonly string[], mounts: readonly Mount[]): Promise<Shown[]> {
  return (await Promise.all(paths.map((path) => show(root, path, mounts)))).flat();
}

/** Shows a path of `root` read-only. A folder that lacks a mount point is rebuilt from its entries, so that one can be made. */
async function show(root: string, path: string, mounts: readonly Mount[]): Promise<Shown[]> {
  if (mounts.some(({ target }) => isWithin(path, target))) return [];
  const info = await Deno.lstat(root + path).catch(() => undefined);
  if (info === undefined) return [];
  const below = mounts.filter(({ target }) => isWithin(target, path));
  if (below.length > 0 && !info.isDirectory) {
    if (info.isSymlink && ALWAYS_FOLDERS.includes(path)) return [["--dir", path]];
    refuseTarget(below[0].target, `${path} is a ${info.isSymlink ? "symlink" : "file"} in the sandbox`);
  }
  if (info.isSymlink) return [["--symlink", await Deno.readLink(root + path), path]];
  const outermost = below.filter((mount) =>
    !below.some((one) => one !== mount && isWithin(mount.target, one.target))
  );
  if ((await Promise.all(outermost.map((mount) => hasMountPoint(root, mount)))).every(Boolean)) {
    return [{
      source: root + path,
      target: path,
      isDirectory: info.isDirectory,
      readOnly: true,
      isOfMachine: true,
    }];
  }
  return [["--dir", path], ...await showAll(root, await childrenOf(root, path), mounts)];
}

async function hasMountPoint(root: string, { target, isDirectory }: Mount): Promise<boolean> {
  const path = root + target;
  return await Deno.realPath(path).catch(() => "") === path &&
    (await Deno.stat(path)).isDirectory === isDirectory;
}

/** Symlinks among these lead to places that the sandbox lacks, so they are followed. */
async function settings(mounts: readonly Mount[]): Promise<Shown[]> {
  const names = (await Array.fromAsync(Deno.readDir("/etc"), ({ name }) => name)).filter((name) =>
    SETTINGS.test(name)
  );
  const shown = await Promise.all([...names, ...CERTIFICATES].map(async (name): Promise<Shown[]> => {
    const target = `/etc/${name}`;
    if (mounts.some((mount) => isWithin(target, mount.target) || isWithin(mount.target, target))) return [];
    const source = await Deno.realPath(target).catch(() => undefined);
    return source === undefined ? [] : [["--ro-bind", source, target]];
  }));
  return shown.flat();
}

/** Bubblewrap before 0.12 follows a symlink on the way to a target, also out of the sandbox, and makes folders there. */
async function checkWay(holder: Mount | undefined, target: string): Promise<void> {
  if (!holder?.isOfMachine) return;
  for (let path = target; path !== holder.target; path = dirname(path)) {
    const info = await Deno.lstat(holder.source + path.slice(holder.target.length)).catch(() => undefined);
    if (info?.isSymlink) refuseTarget(target, `${path} is a symlink in the sandbox`);
  }
}

function childrenOf(root: string, path: string): Promise<string[]> {
  return Array.fromAsync(Deno.readDir(root + path), ({ name }) => joinPath(path, name));
}
