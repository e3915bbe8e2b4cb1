/** Decides which paths a server may be given. */
import { isIP } from "node:net";
import { dirname, resolve } from "node:path";
import { isWithin, NineError, PROGRAM_ROOT, reasonOf } from "../../../os/mod.ts";
import { parseAddress } from "./address.ts";
import type { PathRule } from "./landlock.ts";
import { existingRules, pathRule } from "./paths.ts";
import type { Grants } from "./schema.ts";

/** A server that could write here would run its code outside of its fences. */
// deno-fmt-ignore
const SYSTEM = [
  "/etc", "/boot", "/usr/bin", "/usr/sbin", "/usr/lib", "/usr/lib64", "/usr/libexec", "/usr/local/bin",
  "/usr/local/sbin", "/usr/local/lib", "/bin", "/sbin", "/lib", "/lib64", "/var/spool/cron", "/run/systemd",
];
/** The kernel follows no more. */
const SYMLINKS_MAX = 40;

/**
 * Resolves the granted paths, which are absolute. Throws the reason if a grant is missing, or would undo the isolation.
 * `ownNames` are the node's names at the top of its home. Without them, nothing in the home can be granted.
 */
export async function checkGrants(
  grants: Grants | undefined,
  home: string,
  ownNames?: readonly string[],
): Promise<PathRule[]> {
  for (const address of grants?.listen ?? []) {
    if (!isIP(parseAddress(address)?.host ?? "")) {
      refuse(address, "a server listens on an IP address, such as 127.0.0.1 or 0.0.0.0");
    }
  }
  const resolved = (paths: readonly string[] | undefined, use: PathRule["use"]) =>
    (paths ?? []).map((path) => pathRule(path, use).catch((thrown) => refuse(path, reasonOf(thrown))));
  const rules = await Promise.all([
    ...resolved(grants?.read, "read"),
    ...resolved(grants?.write, "write"),
    ...resolved(grants?.devices, "device"),
  ]);
  const disks = await Promise.all([
    ...resolved(grants?.readDisks, "read"),
    ...resolved(grants?.writeDisks, "device"),
  ]);
  for (const { path, named } of disks) {
    if (!(await Deno.stat(path)).isBlockDevice) refuse(named, "it is no disk");
  }
  if (rules.length === 0 || grants?.unconfined) return [...rules, ...disks];
  // A first `lux9 up` checks its configuration before there is a home.
  const realHome = await Deno.realPath(home).catch(() => resolve(home));
  await checkRules(rules, realHome);
  for (const rule of rules) {
    const reason = isOfNode(rule, realHome, ownNames)
      ? `it is one of the node's own files in its data directory ${home}`
      : rule.use === "device"
      ? await deviceDanger(rule.path)
      : kernelDanger(rule) ?? (rule.use === "write" ? await writeDanger(rule.path, home) : undefined);
    if (reason !== undefined) refuse(rule.named, reason);
  }
  return [...rules, ...disks];
}

/** The checks that hold for a server's code and state folder as well as for its grants. */
export async function checkRules(rules: readonly PathRule[], realHome: string): Promise<void> {
  const writable = rules.filter(({ use }) => use === "write").map(({ path }) => path);
  await Promise.all(rules.map(async ({ named, path }) => {
    if (isWithin(realHome, path)) {
      refuse(
        named,
        `it contains the node's data directory ${realHome}, with its keys. Use a folder beside the data directory`,
      );
    }
    if (named === path) return;
    const link = (await symlinksOn(named)).find((link) => writable.some((folder) => isWithin(link, folder)));
    if (link !== undefined) {
      refuse(
        named,
        `it leads through the symlink ${link}, which the server could point anywhere. Name ${path}`,
      );
    }
  }));
}

function isOfNode({ path, isFolder }: PathRule, realHome: string, ownNames?: readonly string[]): boolean {
  if (!isWithin(path, realHome)) return false;
  const [top, ...below] = path.slice(realHome.length + 1).split("/");
  // After a rollback, the home may have a later release's files, and its folders NAME.d.
  return !ownNames || ownNames.includes(top) || top.endsWith(".d") || below.length === 0 && !isFolder;
}

function kernelDanger({ path, use }: PathRule): string | undefined {
  if (isWithin(path, "/dev") && !path.startsWith("/dev/shm/")) {
    return "devices are granted one by one, in `devices`";
  }
  if (/^\/proc($|\/\d)/.test(path)) return "it shows other processes";
  if (use === "write" && /^\/(proc|sys)($|\/)/.test(path) && !path.startsWith("/sys/devices/")) {
    return "it controls the kernel. Of /proc and /sys, only a device's folder in /sys/devices can be written";
  }
}

async function writeDanger(path: string, home: string): Promise<string | undefined> {
  const overlaps = (other: string) => isWithin(path, other) || isWithin(other, path);
  const system = SYSTEM.find(overlaps);
  if (system !== undefined) return `the system runs or obeys the files of ${system}`;
  const user = Deno.env.get("HOME");
  const [own, users] = await Promise.all([
    existingRules(
      [PROGRAM_ROOT, Deno.execPath(), Deno.env.get("DENO_DIR") ?? PROGRAM_ROOT, `${home}/lux9.yaml`],
      "read",
    ),
    existingRules(
      user ? [`${user}/.ssh`, `${user}/.config/systemd`, `${user}/.profile`, `${user}/.bashrc`] : [],
      "read",
    ),
  ]);
  const ofNode = own.find((rule) => overlaps(rule.path));
  if (ofNode !== undefined) return `the node runs or obeys ${ofNode.path}`;
  const ofUser = users.find((rule) => overlaps(rule.path));
  if (ofUser !== undefined) return `${ofUser.path} decides what runs as you`;
}

async function deviceDanger(path: string): Promise<string | undefined> {
  const { isCharDevice, isBlockDevice, rdev } = await Deno.stat(path);
  if (isBlockDevice) return "a disk holds files that were not granted";
  if (!isCharDevice) return "it is no device. Folders and files are granted in `read` or `write`";
  // /dev/mem, /dev/kmem and /dev/port: major 1 with the minors 1, 2 and 4.
  if ([0x101, 0x102, 0x104].includes(rdev!)) return "it is the machine's memory";
}

/** Where the symlinks are that resolving a path follows. */
async function symlinksOn(path: string): Promise<string[]> {
  const links: string[] = [];
  const names = path.split("/");
  for (let at = "/"; names.length > 0 && links.length <= SYMLINKS_MAX;) {
    at = resolve(at, names.shift()!);
    const target = await Deno.readLink(at).catch(() => undefined);
    if (target === undefined) continue;
    links.push(at);
    names.unshift(...target.split("/"));
    at = target.startsWith("/") ? "/" : dirname(at);
  }
  return links;
}

function refuse(grant: string, reason: string): never {
  throw new NineError("EPERM", `Cannot give a server ${grant}: ${reason}`);
}
