/**
 * 9P2000 has no symbolic links. So a walk to a link that leads to a regular file gives a fid of the target, and every
 * check of a read or write applies to the target. The fid also remembers the link, which is what it removes and renames.
 */
import { recover } from "../../../lib/async/maybe_promise.ts";
import { Errno, errnoOf, NineError } from "../../../os/mod.ts";
import { Qt, S, type U64 } from "../../qid.ts";
import { MOUNT_XATTR } from "../../xattrs.ts";
import { type Fid, isDirectory } from "../fid.ts";
import type { Attr, Change, MaybePromise } from "../file_server.ts";
import type { Request } from "../request.ts";
import type { Session } from "../session.ts";
import { checkName } from "./names.ts";

/** The most names that are looked up for one link, with those of further links. It also ends a loop. */
const STEPS_MAX = 128;
/** These errors mean that a link cannot be followed. Any other error may be temporary, as with an offline node, and fails the request. */
export const FINAL: ReadonlySet<number> = new Set([
  Errno.EACCES,
  Errno.EPERM,
  Errno.EINVAL,
  Errno.ENAMETOOLONG,
  Errno.ENOENT,
  Errno.ENOTDIR,
  Errno.ESTALE,
]);

/** Where a link leads. Without a `node` it is not followed, and `missing` is set if it ends at a name that is not there. */
export type Target =
  | { readonly node: unknown; readonly attr: Attr; readonly missing?: undefined }
  | { readonly node?: undefined; readonly attr?: undefined; readonly missing?: Name };

/** A name in the directory with that qid.path. */
export interface Name {
  readonly dir: U64;
  readonly name: string;
}

/** Whether the node is a link that the session's dialect cannot describe. */
export function isLink({ dialect, server }: Session, node: unknown): boolean {
  return dialect === "9P2000" && (server.qid(node).type & Qt.SYMLINK) !== 0;
}

/**
 * Follows a link name by name, with the rights of the request's user. It gives up at an absolute target, at a link to a folder,
 * and at any step that goes above `root` or into another mount of the tree.
 */
export async function follow(link: unknown, root: unknown, request: Request): Promise<Target> {
  const { server } = request.session;
  let missing: Name | undefined;
  try {
    const mount = await mountOf(link, request);
    let at = link;
    let names: string[] = [];
    for (let steps = 0; steps < STEPS_MAX; steps++) {
      if (names.length === 0 && server.qid(at).type & Qt.SYMLINK) {
        const text = await server.readlink?.(at, request);
        if (!text || text.startsWith("/") || at === root) return {};
        names = text.split("/", STEPS_MAX);
        at = server.parent(at);
      }
      const name = names.shift();
      if (name === undefined) {
        const attr = await server.getattr(at, undefined, request);
        return (attr.mode & S.IFMT) === S.IFREG ? { node: at, attr } : {};
      }
      if (!isDirectory(server.qid(at))) return {};
      if (name === "" || name === ".") continue;
      if (name === "..") {
        if (at === root || server.parent(at) === at) return {};
        at = server.parent(at);
      } else {
        checkName(name);
        missing = { dir: server.qid(at).path, name };
        at = await server.walk(at, name, request);
      }
      if (await mountOf(at, request) !== mount) return {};
    }
    return {};
  } catch (thrown) {
    if (!FINAL.has(errnoOf(thrown))) throw thrown;
    return errnoOf(thrown) === Errno.ENOENT && missing ? { missing } : {};
  }
}

/** Empty for a server that is no tree of mounts. */
async function mountOf(node: unknown, request: Request): Promise<string> {
  try {
    return new TextDecoder().decode(await request.session.server.getxattr?.(node, MOUNT_XATTR, request));
  } catch (thrown) {
    if (errnoOf(thrown) === Errno.ENODATA || errnoOf(thrown) === Errno.EOPNOTSUPP) return "";
    throw thrown;
  }
}

/** Makes a fid of a link's target stand for that link. The engine drops the link with the fid. */
export function noteLink({ server }: Session, fid: Fid, link: unknown): void {
  if (link === undefined) return;
  server.hold?.(link);
  fid.link = link;
}

/** Throws ESTALE if the link's name no longer leads to the fid's file. The kernel behind 9pfuse then looks the name up again. */
export async function checkLink({ link, node, root }: Fid, request: Request): Promise<void> {
  const { server } = request.session;
  const named = await orStale(() => server.walk(server.parent(link), server.name(link), request));
  const { attr } = await follow(named, root, request);
  if (attr?.qid.path !== server.qid(node).path) throw changed();
}

/**
 * Throws EPERM for a change other than a truncation. `chmod -R` and `tar` take a link for a file, and would change a target that
 * they leave alone on a disk. Linux sends a time along with a new length.
 */
export function checkChangeOfTarget(change: Change): void {
  const allowed = change.size === undefined ? [] : ["size", "mtime"];
  if (Object.keys(change).every((field) => allowed.includes(field))) return;
  throw new NineError(
    "EPERM",
    "This is a symbolic link, and 9P2000 cannot change a mode, owner or time through it: use the path of its target",
  );
}

/** Runs a request about a link's target. If the target has gone, the link has not, and `rm -f` must not skip it. */
export function orStale<T>(act: () => MaybePromise<T>): MaybePromise<T> {
  return recover(act, (thrown) => Promise.reject(errnoOf(thrown) === Errno.ENOENT ? changed() : thrown));
}

function changed(): NineError {
  return new NineError("ESTALE", "The symbolic link or its target has just changed: try again");
}

/** The target for a stat of 9P2000.u. It is empty if the server withholds it, so that the link can still be listed and removed. */
export function targetForStat({ server }: Session, link: unknown, request: Request): MaybePromise<string> {
  return recover(() => server.readlink?.(link, request) ?? "", (thrown) => {
    if (errnoOf(thrown) !== Errno.EPERM) throw thrown;
    return "";
  });
}
