import { posix } from "node:path";
import { within } from "../../lib/async/pause.ts";
import { ignoreErrno, isWithin } from "../../os/mod.ts";

/** path_resolution(7) */
const LINKS_MAX = 40;
/** The links in these folders lead elsewhere for each process. */
const PER_PROCESS = ["/proc", "/dev"];

/**
 * What an absolute path of this machine is for the user `uid`, at the end of all its links. `system`: an executable file that
 * everybody may read and the user cannot change, or a name below /usr that is missing and that the user cannot make.
 * `executable`: any other executable regular file. `nothing`: a path whose first name is missing, and the user cannot make it.
 */
export async function programAt(
  path: string,
  uid: number,
): Promise<"system" | "executable" | "nothing" | undefined> {
  const isFixed = ({ uid: owner, mode }: Deno.FileInfo) => uid !== 0 && owner !== uid && !(mode! & 0o022);
  const names = path.split("/");
  let at = "/";
  let info = await Deno.lstat(at);
  let isPublic = true;
  for (let links = 0; names.length > 0;) {
    if (!info.isDirectory) return undefined;
    isPublic &&= (info.mode! & 0o001) !== 0;
    const next = posix.resolve(at, names.shift()!);
    if (PER_PROCESS.includes(next)) return undefined;
    // Null: the path cannot be looked at, for whatever reason.
    const found = await ignoreErrno(["ENOENT"], Deno.lstat(next)).catch(() => null);
    if (found === null) return undefined;
    if (found === undefined) {
      if (!isPublic || !isFixed(info) || names.includes("..")) return undefined;
      if (isWithin(at, "/usr")) return "system";
      return at === "/" && links === 0 ? "nothing" : undefined;
    }
    if (!found.isSymlink) {
      at = next;
      info = found;
      continue;
    }
    const target = ++links > LINKS_MAX ? undefined : await readLinkOnce(next);
    if (target === undefined) return undefined;
    names.unshift(...target.split("/"));
    if (target.startsWith("/")) info = await Deno.lstat(at = "/");
  }
  if (!info.isFile || !(info.mode! & 0o111)) return undefined;
  return isPublic && (info.mode! & 0o005) === 0o005 && isFixed(info) ? "system" : "executable";
}

const reading = new Map<string, Promise<string | undefined>>();
const READ_MS_MAX = 2000;

/**
 * A link in a mount of this node is judged by this function again, and may lead back to itself. So requests for one link share
 * a read, which takes only one of Deno's threads, and give up after a while. An unreadable link leads to no program.
 */
async function readLinkOnce(path: string): Promise<string | undefined> {
  const read = reading.getOrInsertComputed(
    path,
    () => Deno.readLink(path).catch(() => undefined).finally(() => reading.delete(path)),
  );
  return await within(READ_MS_MAX, read);
}
