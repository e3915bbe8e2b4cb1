import { isWithin, joinPath, resolvePath, statIfThere } from "../../../os/mod.ts";
import { type Mounted, MOUNTINFO, readMounts } from "../../../servers/host/mounts/mount_table.ts";

/** The place of one of this machine's paths in a node's tree. */
export interface Meaning {
  readonly path: string;
  /** The mount point or folder of this machine that holds it. */
  readonly root: string;
  /** The server of a mount. */
  readonly addr?: string;
  readonly isOwnMount?: boolean;
}

interface Attached {
  readonly addr: string;
  readonly aname: string;
}

/** For a path in Lux9's own mount, 9pfuse or v9fs. Its end need not exist: a removed file has a history. */
export async function inMount(given: string, keepsLink = false): Promise<Meaning | undefined> {
  const [folder, ...rest] = splitAtRealFolder(given, keepsLink);
  const mount = readMounts().findLast(({ path }) => isWithin(folder, path));
  if (mount === undefined) return undefined;
  const { path: root, type, source } = mount;
  if (type === "fuse.lux9") {
    const { treePathOf }: typeof import("../../../faces/fuse/mod.ts") = await import(
      import.meta.resolve("../../../faces/fuse/mod.ts")
    );
    const path = treePathOf(folder);
    return path === undefined
      ? undefined
      : { path: joinPath(path, ...rest), root, addr: source, isOwnMount: true };
  }
  const attached = type === "9p"
    ? v9fsOf(mount, Deno.readTextFileSync(MOUNTINFO))
    : type === "fuse"
    ? ninePfuseAt(root)
    : undefined;
  return attached &&
    { path: joinPath("/", attached.aname, folder.slice(root.length), ...rest), root, addr: attached.addr };
}

/** The absolute path, without links among its folders. */
export function realPathOf(given: string, keepsLink = false): string {
  return joinPath(...splitAtRealFolder(given, keepsLink));
}

/** The real path of the nearest existing folder, and the names below it. */
function splitAtRealFolder(given: string, keepsLink: boolean): string[] {
  const rest: string[] = [];
  try {
    const names = resolvePath(given).split("/");
    if (keepsLink && isLink(given)) rest.push(names.pop()!);
    while (names.length > 1 && !statIfThere(joinPath("/", ...names))?.isDirectory) rest.unshift(names.pop()!);
    return [Deno.realPathSync(joinPath("/", ...names)), ...rest];
  } catch {
    // The working directory is removed, so only the shell knows its path.
    const path = given.startsWith("/") ? given : joinPath(Deno.env.get("PWD") ?? "/", given);
    return path !== given && path.startsWith("/") ? splitAtRealFolder(path, keepsLink) : ["/", given];
  }
}

function isLink(path: string): boolean {
  try {
    return !/\/\.?$/.test(path) && Deno.lstatSync(path).isSymlink;
  } catch {
    return false;
  }
}

/** The last field of a mount's line has its options. The fourth is the folder that a bind mount shows. */
export function v9fsOf(
  { id, source }: Pick<Mounted, "id" | "source">,
  mountinfo: string,
): Attached | undefined {
  const fields = mountinfo.split("\n").find((line) => line.startsWith(`${id} `))?.split(" ") ?? [];
  const { trans, port = "564", aname = "" } = Object.fromEntries(
    fields.slice(fields.indexOf("-") + 3).join(" ").split(",").map((option) => option.split(/=(.*)/)),
  );
  if (trans !== "unix" && trans !== "tcp") return undefined;
  return {
    addr: trans === "unix" ? `unix!${source}` : `tcp!${source}!${port}`,
    aname: joinPath("/", aname, fields[3].replaceAll("\\040", " ")),
  };
}

/** Only the command line tells: `9pfuse [-D] [-A timeout] [-a aname] address mountpoint`. Other users' processes could lie. */
export function ninePfuseAt(root: string): Attached | undefined {
  for (const { name: pid } of Deno.readDirSync("/proc")) {
    try {
      if (!/^\d+$/.test(pid) || Deno.statSync(`/proc/${pid}`).uid !== Deno.uid()) continue;
      const [program, ...words] = Deno.readTextFileSync(`/proc/${pid}/cmdline`).split("\0").slice(0, -1);
      if (!/(^|\/)9pfuse$/.test(program)) continue;
      const absolute = (path: string) =>
        path.startsWith("/") ? path : joinPath(Deno.readLinkSync(`/proc/${pid}/cwd`), path);
      const [address, folder] = words.splice(-2);
      if (absolute(folder) !== root && realPathOf(absolute(folder)) !== root) continue;
      const flag = words.findLastIndex((word) => /^-D*a/.test(word));
      const socket = address.replace(/^unix!/, "");
      return {
        addr: socket.includes("!") ? address : `unix!${absolute(socket)}`,
        aname: flag < 0 ? "" : words[flag].replace(/^-D*a/, "") || words[flag + 1],
      };
    } catch { /* The process has ended. */ }
  }
}
